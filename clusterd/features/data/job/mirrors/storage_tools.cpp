#include "clusterd/features/data/job/mirrors/storage_tools.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "resources/common/inspection_tools.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::mirrors {

Result<std::string> try_tool(std::vector<std::string> const& argv) {
    std::vector<std::string> const environment{"PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin"};
    auto const done = os::run_child({.argv = argv, .program = find_program(argv[0]), .environment = environment},
                                    {.timeout = tool_timeout, .max_output = largest_inspected_text});
    if (!done) return Error{fmt::format("cannot run {}: {}", argv[0], done.error())};
    if (done->success()) return done->output;
    // drbdadm repeats a failed command line, and the message may appear in status.
    std::string output = done->output;
    for (std::size_t secret = 0; (secret = output.find("--shared-secret")) != std::string::npos;)
        output.erase(secret, output.find_first_of("'\n", secret) - secret);
    return Error{fmt::format("'{}' exited with status {}. {}", fmt::join(argv, " "), done->status.code,
                             fmt::join(split_lines(trim(output).substr(0, 600)), " "))};
}

void run_tool(std::vector<std::string> const& argv) {
    value_or_throw(try_tool(argv));
}

MirrorState state_of_mirror(std::string const& mirror) {
    auto const events = try_tool({"drbdsetup", "events2", "--now", "--statistics", mirror});
    return events ? read_mirror_state(*events) : MirrorState{};
}

}  // namespace clusterd::mirrors
