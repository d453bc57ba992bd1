#include "resources/replication/ocf/agent_actions.hpp"

#include "config/attributes.hpp"
#include "resources/common/state_file.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <algorithm>
#include <filesystem>
#include <utility>

namespace clusterd {
namespace {

constexpr std::size_t max_explanation = 600;
constexpr Duration agent_metadata_timeout = std::chrono::seconds(20);

// The different texts that follow `marker` in the lines of `output`.
std::string texts_after(std::string_view output, std::string_view marker) {
    std::string found;
    for (std::size_t at = output.find(marker); at != std::string_view::npos; at = output.find(marker, at)) {
        at += marker.size();
        std::string_view const text = output.substr(at, output.find('\n', at) - at);
        if (found.find(text) == std::string::npos) found.append(found.empty() ? "" : "; ").append(text);
    }
    return found;
}

std::vector<std::string> clone_environment(CrmNames const& names, std::string const& tool_directory) {
    std::vector<std::string> environment{
        "HA_SBIN_DIR=" + tool_directory,
        "PATH=" + tool_directory + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
        "HA_debug=0",
        "SHELL=/bin/bash",  // The agents' library runs Bash syntax with $SHELL.
        fmt::format("OCF_RESKEY_crm_feature_set={}", imitated_feature_set),
        "OCF_RESKEY_CRM_meta_on_node=" + names.node,
        fmt::format("OCF_RESKEY_CRM_meta_clone={}", names.node < names.peer ? 0 : 1),
    };
    for (auto [name, value] : clone_meta_attributes()) {
        std::replace(name.begin(), name.end(), '-', '_');
        environment.push_back(fmt::format("OCF_RESKEY_CRM_meta_{}={}", name, value));
    }
    return environment;
}

// The guard runs "status" and "stop" without a permit. Any other action may start the server.
std::string guard_kind_of(std::string_view action) {
    return std::string(action == "monitor" || action == "meta-data" ? "status" : action);
}

Duration first_given(std::initializer_list<Duration> candidates) {
    return *std::find_if(candidates.begin(), candidates.end(), [](Duration candidate) { return candidate > Duration{0}; });
}

}  // namespace

std::string explanation_in(std::string_view output) {
    std::string text = texts_after(output, "ocf-exit-reason:");
    if (text.empty()) text = texts_after(output, "ERROR: ");
    if (text.empty()) text = output.substr(output.rfind('\n') + 1);
    std::replace_if(text.begin(), text.end(), [](unsigned char c) { return c < ' '; }, ' ');
    return text.substr(0, max_explanation);
}

AgentActions::AgentActions(ResourceSpec const& resource, DriverContext context, AgentBoard& board)
    : resource_(resource),
      context_(std::move(context)),
      board_(board),
      program_(resource),
      tool_directory_(StateFile::usual_path("ocf", resource.name)) {}

AgentResult AgentActions::act(char const* action, OcfTransition const& transition, Instant deadline, Pointless pointless) {
    return explained({.action = action,
                      .deadline = deadline,
                      .environment = transition_environment(transition, board_.refresh().names),
                      .pointless = std::move(pointless)});
}

void AgentActions::notify(Notification const& notification, Instant deadline, Pointless pointless) {
    if (!metadata().actions.contains("notify")) return;
    auto environment = transition_environment(notification.transition, board_.refresh().names);
    environment.push_back("OCF_RESKEY_CRM_meta_notify_type=" + notification.type);
    environment.push_back("OCF_RESKEY_CRM_meta_notify_operation=" + notification.operation);
    run({.action = "notify", .deadline = deadline, .environment = std::move(environment), .pointless = std::move(pointless)});
}

AgentResult AgentActions::monitor(Duration every, Instant deadline, int level) {
    return explained({.action = "monitor", .deadline = deadline, .every = every, .level = level});
}

OcfMonitor AgentActions::monitor_timing(CopyRole role) {
    Attributes const given(resource_.attributes);
    OcfMetadata const& suggested = metadata();
    OcfMonitor const& for_role = role == CopyRole::primary ? suggested.promoted_monitor : suggested.unpromoted_monitor;
    Duration const interval = first_given({for_role.interval, suggested.monitor_interval, std::chrono::seconds(10)});
    Duration const timeout = first_given({for_role.timeout, suggested.monitor_timeout, std::chrono::seconds(20)});
    return {given.duration("monitor-every", interval), given.duration("monitor-timeout", timeout)};
}

// The action is repeated until it has succeeded once, because the notifications depend on its result.
OcfMetadata const& AgentActions::metadata() {
    static OcfMetadata const unknown;
    if (metadata_) return *metadata_;
    OneShotResult const result = run({.action = "meta-data", .deadline = boot_now() + agent_metadata_timeout});
    if (ocf_exit::code_of(result) == ocf_exit::none) return unknown;
    return metadata_.emplace(OcfProgram::metadata_in(result));
}

AgentResult AgentActions::explained(Call call) {
    if (std::string problem = program_.installation_problem(); !problem.empty())
        return {ocf_exit::err_installed, std::move(problem)};
    char const* const action = call.action;
    OneShotResult result = run(std::move(call));
    result.output = explanation_in(result.output);
    return {ocf_exit::code_of(result), program_.what_happened(action, result)};
}

OneShotResult AgentActions::run(Call call) {
    OneShotResult result;
    auto const tools = provide_tools();
    auto settings = program_.settings(call.action, call.level, call.deadline, call.every);
    if (!tools || !settings || ms_left(call.deadline) <= 0) {
        result.error = "no time is left";
        if (!settings) result.error = settings.error();
        if (!tools) result.error = tools.error();
        return result;
    }
    for (auto const& more : {clone_environment(board_.refresh().names, tool_directory_), call.environment})
        settings->env.insert(settings->env.end(), more.begin(), more.end());

    OneShot shot(context_.guard, context_.events);
    if (std::string_view(call.action) == "meta-data") shot.keep(max_ocf_metadata);
    std::unique_lock lock(running_mutex_);
    running_ = &shot;
    pointless_ = std::move(call.pointless);
    lock.unlock();
    result = shot.run(resource_.name, guard_kind_of(call.action), {program_.path(), call.action}, *settings, call.deadline);
    lock.lock();
    running_ = nullptr;
    pointless_ = {};
    return result;
}

Result<Done> AgentActions::provide_tools() {
    if (tools_) return Done{};
    if (tool_directory_.empty()) return Error{"CLUSTERD_RUN_DIR is not set"};
    mkdir("/run/resource-agents", 01755);  // The package resource-agents creates it only at boot.
    auto started = ToolServer::start(tool_directory_, board_, [this] { cancel_if_pointless(); });
    if (!started) return started.failure();
    tools_ = std::move(*started);
    return Done{};
}

void AgentActions::cancel() {
    std::lock_guard const lock(running_mutex_);
    if (running_ != nullptr) running_->cancel();
}

void AgentActions::cancel_if_pointless() {
    CrmCluster const cluster = board_.refresh();
    std::lock_guard const lock(running_mutex_);
    if (running_ != nullptr && pointless_ && pointless_(cluster)) running_->cancel();
}

}  // namespace clusterd
