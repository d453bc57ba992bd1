#include "resources/commands/ocf_program.hpp"

#include "clusterd/platform/os/secret_file.hpp"
#include "config/attributes.hpp"
#include "resources/common/login_sessions.hpp"

#include <fmt/format.h>

#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <cstdlib>
#include <utility>

namespace clusterd {
namespace {

std::string ocf_code_in_words(int code) {
    switch (code) {
        case ocf_exit::err_generic:
            return "a generic error (1)";
        case ocf_exit::err_args:
            return "invalid parameters (2)";
        case ocf_exit::err_unimplemented:
            return "that the action is not implemented (3)";
        case ocf_exit::err_perm:
            return "insufficient permissions (4)";
        case ocf_exit::err_installed:
            return "an error: required software is not installed on this node (5)";
        case ocf_exit::err_configured:
            return "a configuration error (6)";
        case ocf_exit::not_running:
            return "that the service is not running (7)";
        case ocf_exit::failed_promoted:
            return "a failure in the promoted role (9)";
        default:
            return code > ocf_exit::failed_promoted ? fmt::format("exit code {}", code) : "an unexpected exit code";
    }
}

std::string ocf_root() {
    char const* const root = std::getenv("CLUSTERD_OCF_ROOT");  // Tests bring their own agents.
    return root != nullptr ? root : "/usr/lib/ocf";
}

bool ocf_action_may_start_server(std::string_view action) {
    return action == "start" || action == "promote" || action == "demote" || action == "notify";
}

}  // namespace

int ocf_exit::code_of(OneShotResult const& result) {
    return result.end == OneShotResult::End::exited && WIFEXITED(result.wait_status) ? WEXITSTATUS(result.wait_status) : none;
}

OcfProgram::OcfProgram(ResourceSpec resource) : resource_(std::move(resource)) {
    std::string agent = Attributes(resource_.attributes).text("agent");
    if (agent.starts_with("ocf:")) agent.erase(0, 4);
    std::size_t const colon = std::min(agent.find(':'), agent.size());
    provider_ = agent.substr(0, colon);
    type_ = agent.substr(std::min(colon + 1, agent.size()));
    path_ = ocf_root() + "/resource.d/" + provider_ + "/" + type_;
}

std::string OcfProgram::installation_problem() const {
    if (access(path_.c_str(), F_OK) != 0)
        return say(fmt::format("{} isn't installed on this node (the standard agents are in the package resource-agents)", path_));
    if (access(path_.c_str(), X_OK) != 0) return say(fmt::format("{0} is not executable on this node; run: chmod +x {0}", path_));
    return {};
}

Result<CommandSettings> OcfProgram::settings(std::string_view action, int level, Instant deadline, Duration every) const {
    CommandSettings made;
    made.env = {"OCF_ROOT=" + ocf_root(),
                "OCF_RA_VERSION_MAJOR=1",
                "OCF_RA_VERSION_MINOR=1",
                "OCF_RESOURCE_INSTANCE=" + resource_.name,
                "OCF_RESOURCE_PROVIDER=" + provider_,
                "OCF_RESOURCE_TYPE=" + type_,
                "HA_RSCTMP=/run/resource-agents",
                "HA_LOGFACILITY=none"};  // Our messages show the agent's output, so syslog does not need it.
    if (ocf_action_may_start_server(action)) made.env.emplace_back(no_login_session);
    if (level > 0) made.env.push_back(fmt::format("OCF_CHECK_LEVEL={}", level));
    if (deadline != forever) made.env.push_back(fmt::format("OCF_RESKEY_CRM_meta_timeout={}", ms_left(deadline)));
    made.env.push_back(fmt::format("OCF_RESKEY_CRM_meta_interval={}", to_ms(every)));
    for (auto const& [name, value] : resource_.attributes) {
        if (name.starts_with("param:")) made.env.push_back("OCF_RESKEY_" + name.substr(6) + "=" + value);
        if (!name.starts_with("param-file:")) continue;
        auto const secret = read_secret_file(value);
        if (!secret && action == "stop") continue;  // A missing secret must not prevent a stop.
        if (!secret) return Error{secret.error()};
        made.env.push_back("OCF_RESKEY_" + name.substr(11) + "=" + secret->substr(0, secret->find_first_of("\r\n")));
    }
    return made;
}

std::string OcfProgram::say(std::string const& what) const {
    return fmt::format("ocf {} ({}:{}): {}", resource_.name, provider_, type_, what);
}

std::string OcfProgram::what_happened(std::string_view action, OneShotResult const& result) const {
    int const code = ocf_exit::code_of(result);
    std::string outcome;
    switch (result.end) {
        case OneShotResult::End::exited:
            outcome = code == ocf_exit::none ? exit_in_words(result.wait_status) : "reported " + ocf_code_in_words(code);
            break;
        case OneShotResult::End::too_late:
            outcome = "timed out and was killed";
            break;
        case OneShotResult::End::cancelled:
            outcome = "was cancelled";
            break;
        case OneShotResult::End::not_run:
            return say(fmt::format("the {} action can't be run: {}", action, result.error));
    }
    return say(fmt::format("the {} action {}{}{}", action, outcome, result.output.empty() ? "" : ": ", result.output));
}

OcfMetadata OcfProgram::metadata_in(OneShotResult const& result) {
    std::size_t const begin = result.output.find("<?xml");  // The agent's log lines come first.
    auto const parsed = parse_ocf_metadata(result.succeeded() && begin != std::string::npos ? result.output.substr(begin) : "");
    return parsed ? *parsed : OcfMetadata{};
}

}  // namespace clusterd
