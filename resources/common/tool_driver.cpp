// See tool_driver.hpp.
#include "resources/common/tool_driver.hpp"

#include "clusterd/core/model/text.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/tool_records.hpp"

#include <fmt/format.h>

#include <sys/wait.h>
#include <csignal>

namespace clusterd {
namespace {

constexpr std::size_t longest_quoted_output = 1000;
constexpr char const* guard_too_old =
    "the running clusterd is older than the installed version, and could not stop this resource when the permit to run resources "
    "expires; run 'systemctl reload clusterd' on this node";

std::string command_name(std::vector<std::string> argv) {
    while (argv.size() > 1 && (argv[0] == "env" || argv[0].starts_with('-'))) argv.erase(argv.begin());
    return argv.size() > 1 && !argv[1].starts_with('-') ? argv[0] + " " + argv[1] : argv[0];
}

// By convention, a program that catches a signal exits with 128 plus the signal's number.
bool ended_without_signal(int wait_status) {
    return WIFEXITED(wait_status) && WEXITSTATUS(wait_status) < 128;
}

// The end of the output, on one line.
std::string output_in_message(std::string_view output) {
    if (output.size() > longest_quoted_output) output.remove_prefix(output.size() - longest_quoted_output);
    std::string text;
    for (std::string_view const line : split_lines(output))
        if (!trim(line).empty()) text += (text.empty() ? "" : " ") + std::string(trim(line));
    return text;
}

}  // namespace

Result<std::string> inspect_with_tool(std::vector<std::string> argv, std::vector<std::string> environment) {
    std::string const command = command_name(argv);
    InspectionOutput result = run_for_inspection(std::move(argv), std::move(environment));
    if (result.exit_code == 0) return std::move(result.output);
    if (result.exit_code < 0) return Error{command + " could not be run, or did not finish in time"};
    return Error{fmt::format("{} exited with status {}: {}", command, result.exit_code, output_in_message(result.output))};
}

ToolDriver::ToolDriver(ResourceSpec resource, DriverContext context, std::string subject)
    : resource_(std::move(resource)),
      context_(std::move(context)),
      subject_(std::move(subject)),
      watch_(context_.guard, context_.events, context_.changed) {}

std::string ToolDriver::obstacle(Instant /*deadline*/) {
    auto const status = track(guard::ObjectAction::query);
    return status && !status->supported ? guard_too_old : "";
}

Result<std::string> ToolDriver::run(char const* kind, std::vector<std::string> argv, Instant deadline) const {
    OneShot shot = make_shot();
    return run_with(shot, kind, std::move(argv), deadline);
}

Result<std::string> ToolDriver::run_with(OneShot& shot, char const* kind, std::vector<std::string> argv, Instant deadline) const {
    return attempt(shot, kind, std::move(argv), deadline).output;
}

ToolDriver::ToolOutcome ToolDriver::attempt(OneShot& shot, char const* kind, std::vector<std::string> argv,
                                            Instant deadline) const {
    std::string const command = command_name(argv);
    shot.keep(largest_tool_output);
    OneShotResult result = shot.run(resource_.name, kind, std::move(argv), settings_, before_deadline(deadline));
    if (result.succeeded()) return {std::move(result.output), true};
    if (result.end == OneShotResult::End::not_run) return {Error{fmt::format("{} can't be run: {}", command, result.error)}, false};
    std::string const ending =
        result.end == OneShotResult::End::exited ? exit_in_words(result.wait_status) : "did not finish in time";
    return {Error{fmt::format("{} {}{}{}", command, ending, result.output.empty() ? "" : ": ", output_in_message(result.output))},
            result.end == OneShotResult::End::exited && ended_without_signal(result.wait_status)};
}

ToolRunner ToolDriver::status_tools(Instant deadline) const {
    return [this, deadline](std::vector<std::string> argv) { return run("status", std::move(argv), deadline); };
}

Result<guard::ObjectStatus> ToolDriver::track(guard::ObjectAction action, guard::ObjectKind kind, std::string const& name) const {
    auto status = context_.guard.track_object(resource_.name, action, kind, name);
    bool const needs_support = action == guard::ObjectAction::start || action == guard::ObjectAction::found;
    if (status && !status->supported && needs_support) return Error{guard_too_old};
    return status;
}

DriverOutcome ToolDriver::failed(std::string const& what, bool restart_here) const {
    return {ResourceState::failed, subject_ + ": " + what, restart_here};
}

DriverOutcome ToolDriver::unknown(std::string const& what) const {
    return {ResourceState::unknown, subject_ + ": " + what, true};
}

DriverOutcome ToolDriver::offline() const {
    if (auto const released = track(guard::ObjectAction::stopped); !released) return unknown(released.error());
    return end_processes(context_.guard, resource_.name, [this](std::string const& what) { return subject_ + ": " + what; });
}

DriverOutcome ToolDriver::online(Duration every, std::function<DriverOutcome(OneShot&)> look) {
    watch_.begin({{every, std::move(look)}});
    return still_online();
}

void ToolDriver::kill_leftover_tools() const {
    if (auto const running = context_.guard.count(resource_.name); !running || *running > 0) [[maybe_unused]]
        auto const left = context_.guard.kill_all(resource_.name);
}

}  // namespace clusterd
