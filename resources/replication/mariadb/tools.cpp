#include "resources/replication/mariadb/tools.hpp"

#include "resources/replication/mariadb/file_access.hpp"

#include <sys/stat.h>
#include <algorithm>
#include <sstream>

namespace clusterd::mariadb {
namespace {

// The line of a tool's output that most probably names the cause of its failure.
std::string telling_line(std::string const& output) {
    constexpr std::size_t longest_line = 300;
    constexpr std::array signs{"ERROR", "Error", "error:", "Failed"};
    std::istringstream lines(output);
    std::string last;
    for (std::string line; std::getline(lines, line);) {
        if (!line.empty()) last = line.substr(0, longest_line);
        if (std::any_of(signs.begin(), signs.end(), [&](char const* sign) { return line.find(sign) != std::string::npos; })) break;
    }
    return last;
}

}  // namespace

Result<std::string> Tools::output_of(ToolCall const& call) {
    auto const path = find_program(call.program);
    if (!path) return path.failure();
    // mariadb-backup keeps the files of all tables open.
    std::string script = R"sh(ulimit -n "$(ulimit -H -n)"; exec "$@")sh";
    if (!call.input.empty()) script += R"( < "$0")";
    if (!call.output.empty()) script += R"( >> "$0")";
    std::string const file = call.input + call.output;
    std::vector<std::string> argv{"/bin/sh", "-c", script, file.empty() ? "sh" : file, *path};
    argv.insert(argv.end(), call.arguments.begin(), call.arguments.end());
    CommandSettings how{{}, settings_.user, call.directory};
    if (!call.password.empty()) how.env.push_back("MYSQL_PWD=" + call.password);
    OneShotResult const result = runner_.run(settings_.resource, "copy", std::move(argv), how, forever);
    if (result.succeeded()) return result.output;
    if (result.end == OneShotResult::End::not_run) return Error{"cannot run " + call.program + ": " + result.error};
    if (result.end != OneShotResult::End::exited) return Error{call.program + " was cancelled"};
    std::string const cause = telling_line(result.output);
    return Error{call.program + " " + exit_in_words(result.wait_status) + (cause.empty() ? "" : ": " + cause)};
}

Result<Done> Tools::run(ToolCall const& call) {
    if (auto const output = output_of(call); !output) return output.failure();
    return Done{};
}

std::future<Result<Done>> Tools::start(ToolCall const& call) {
    return std::async(std::launch::async, [this, call] { return run(call); });
}

Result<UniqueFd> Tools::open_pipe() const {
    return as_user(settings_.user, [path = pipe_path()] {
        fs::remove(path);
        UniqueFd ends(mkfifo(path.c_str(), 0600) == 0 ? open(path.c_str(), O_RDWR | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW) : -1);
        if (!ends) throw_errno(path);
        return ends;
    });
}

}  // namespace clusterd::mariadb
