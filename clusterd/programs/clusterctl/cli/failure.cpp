// See failure.hpp.
#include "clusterd/programs/clusterctl/cli/failure.hpp"

#include "clusterd/wire/api.hpp"

#include <fmt/format.h>

#include <cstdio>

namespace clusterd::tool {
namespace {

std::string_view name_of_exit_code(int code) {
    switch (code) {
        case exit_usage:
            return "usage";
        case exit_no_daemon:
            return "no-daemon";
        case exit_timed_out:
            return "timed-out";
        case exit_refused:
            return "refused";
        case exit_interrupted:
            return "interrupted";
        default:
            return "failed";
    }
}

// The members of a JSON object followed by a comma, or nothing if it has none.
std::string leading_members(std::string const& object) {
    std::size_t const end = object.rfind('}');
    return !object.starts_with('{') || end == std::string::npos || end == 1 ? "" : object.substr(1, end - 1) + ",";
}

}  // namespace

int report_failure(Stop const& stop, bool json) {
    if (json) {
        std::string const reason = stop.reason_code.empty() ? "" : R"("reason_code":)" + json_text(stop.reason_code) + ",";
        std::string const object =
            fmt::format(R"({{{}"error":{},"code":"{}","exit_code":{},"problems":{}}})", leading_members(stop.result) + reason,
                        json_text(stop.message), name_of_exit_code(stop.code), stop.code, stop.problems);
        std::printf("%s\n", object.c_str());
    }
    std::fflush(stdout);
    std::fprintf(stderr, "clusterctl: %s\n", stop.message.c_str());
    return stop.code;
}

std::string problems_json(std::vector<Problem> const& problems, std::string const& file) {
    std::string list;
    for (Problem const& problem : problems) {
        list += fmt::format(R"({}{{"file":{},"line":{},"severity":"{}","message":{}}})", list.empty() ? "" : ",", json_text(file),
                            problem.line, problem.warning ? "warning" : "error", json_text(problem.message));
    }
    return "[" + list + "]";
}

}  // namespace clusterd::tool
