#include "resources/commands/fence_device.hpp"

#include "clusterd/core/model/fence_kind.hpp"
#include "config/attributes.hpp"
#include "config/fence_agents.hpp"
#include "resources/commands/fence_agent.hpp"
#include "resources/common/one_shot.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "resources/common/status_watch.hpp"

#include <fmt/format.h>

#include <sys/wait.h>
#include <unistd.h>
#include <optional>
#include <thread>

namespace clusterd {
namespace {

constexpr Duration power_poll_interval = std::chrono::milliseconds(200);

bool status_says_off(OneShotResult const& result) {
    return result.end == OneShotResult::End::exited && WIFEXITED(result.wait_status) && WEXITSTATUS(result.wait_status) == 2;
}

class FenceDevice final : public Driver {
public:
    FenceDevice(ResourceSpec resource, DriverContext context) : resource_(std::move(resource)), context_(std::move(context)), attributes_(resource_.attributes) {
        std::string const agent = attributes_.text("agent");
        path_ = agent.starts_with('/') ? agent : "/usr/sbin/" + agent;
    }

    DriverOutcome start(Instant deadline) override {
        if (reports_early(deadline)) return switch_off_and_verify(deadline);
        OneShotResult const result = run("start", attributes_.text("action"), deadline);
        if (result.succeeded()) return {may_leave_node_running(deadline) ? ResourceState::offline : ResourceState::online, {}, true};
        return {ResourceState::failed, what_happened(attributes_.text("action"), result), true};
    }

    // `monitor` only reaches the device, while `status` also proves that the device knows the node's plug. `status` exits with 0 if the
    // node is on and with 2 if it is off. Either means that the device works.
    DriverOutcome probe(Instant deadline) override {
        std::set<std::string> const actions = supported_actions(deadline);
        if (std::string const wanted = attributes_.text("action"); !actions.empty() && !actions.contains(wanted))
            return {ResourceState::failed, fmt::format("{} does not support the action {}, so fencing would fail. Run 'clusterctl check' for advice", path_, wanted), true};
        std::string const action = actions.contains("status") ? "status" : "monitor";
        OneShotResult const result = run("status", action, deadline);
        bool const is_off = action == "status" && status_says_off(result);
        if (is_off && !cuts_only_storage(resource_) && !may_leave_node_running(deadline)) return {ResourceState::offline, fence_status_off, true};
        if (result.succeeded() && actions_ && cuts_only_storage(resource_)) return {ResourceState::online, {}, true};
        if (result.succeeded() || is_off) return {ResourceState::offline, {}, true};
        return {ResourceState::failed, what_happened(action, result), true};
    }

    // Powers the peer on for an operator, or unfences this node.
    DriverOutcome stop(Instant deadline) override {
        OneShotResult const result = run("stop", "on", deadline);
        if (result.succeeded()) return {ResourceState::offline, "on", true};
        return {ResourceState::failed, what_happened("on", result), true};
    }

private:
    // An agent without `off`, such as one for a reset line, has no other way to fence.
    bool reports_early(Instant deadline) {
        if (cuts_only_storage(resource_)) return false;
        // The regular check has usually read the metadata. A fencing does not wait for that of a home-made script.
        if (path_.starts_with("/usr/sbin/")) supported_actions(deadline);
        if (actions_ && !actions_->empty() && !actions_->contains("off")) return false;
        std::string method = attributes_.text("param:method");
        if (resource_.attributes.contains("param-file:method"))
            if (auto const text = read_secret_file(attributes_.text("param-file:method"))) method = text->substr(0, text->find('\n'));
        // fence_gce waits until its reset is complete, unless it is told not to.
        bool const default_waits = path_.ends_with("/fence_gce") && !resource_.attributes.contains("param:earlyexit");
        return fence_method_reports_early(path_, method.empty() && !default_waits ? default_method_ : method);
    }

    DriverOutcome switch_off_and_verify(Instant deadline) {
        OneShotResult const off = run("start", "off", deadline);
        if (!off.succeeded()) return {ResourceState::failed, what_happened("off", off), true};
        std::set<std::string> const actions = supported_actions(deadline);
        while (actions.empty() || actions.contains("status")) {
            OneShotResult const status = run("start", "status", deadline);
            if (status_says_off(status)) break;
            if (status.end != OneShotResult::End::exited || boot_now() + power_poll_interval >= before_deadline(deadline))
                return {ResourceState::failed, "the device did not confirm that the power is off" + (status.succeeded() ? "" : ": " + what_happened("status", status)), true};
            std::this_thread::sleep_for(power_poll_interval);
        }
        if (attributes_.text("action") == "off") return {may_leave_node_running(deadline) ? ResourceState::offline : ResourceState::online, {}, true};
        OneShotResult const on = run("start", "on", deadline);
        return {ResourceState::online, on.succeeded() ? "" : what_happened("on", on), true};
    }

    // Agents that disable a switch port or a reservation have no `reboot`, and their `off` leaves the node running.
    bool may_leave_node_running(Instant deadline) {
        if (cuts_only_storage(resource_) || attributes_.text("action") != "off") return false;
        std::set<std::string> const actions = supported_actions(deadline);
        return !actions.empty() && !actions.contains("reboot");
    }

    // Empty if the agent does not tell. The request is on the command line, and the input says `monitor`: a home-made script that reads only
    // its input may take an action that it does not know for an order to fence.
    std::set<std::string> supported_actions(Instant deadline) {
        if (actions_) return *actions_;
        Instant const now = boot_now();
        OneShotResult const result = execute("status", fence_agent_input({}, "monitor"), {"-o", "metadata"}, now + (deadline - now) / 2, max_fence_metadata);
        if (result.end != OneShotResult::End::exited || result.wait_status == W_EXITCODE(127, 0)) return {};  // asked again at the next check
        actions_ = fence_agent_actions(result.output);
        default_method_ = fence_agent_default_method(result.output);
        return *actions_;
    }

    OneShotResult run(char const* kind, std::string const& action, Instant deadline) {
        OneShotResult wrong;
        if (access(path_.c_str(), X_OK) != 0) {
            wrong.error = path_ + " is missing or not executable; install the package fence-agents on this node";
            return wrong;
        }
        std::string input;
        for (auto const& [name, value] : resource_.attributes) {
            if (name.starts_with("param:")) input += name.substr(6) + "=" + value + "\n";
            if (!name.starts_with("param-file:")) continue;
            auto const secret = read_secret_file(value);
            if (!secret) {
                wrong.error = secret.error();
                return wrong;
            }
            input += name.substr(11) + "=" + secret->substr(0, secret->find_first_of("\r\n")) + "\n";
        }
        return execute(kind, fence_agent_input(input, action), {}, before_deadline(deadline), 4096);
    }

    OneShotResult execute(char const* kind, std::string const& input, std::vector<std::string> const& arguments, Instant until, std::size_t output_kept) {
        CommandSettings settings;
        settings.env = {"CLUSTERD_FENCE_INPUT=" + input, "PATH=/usr/sbin:/usr/bin:/sbin:/bin"};
        OneShot shot(context_.guard, context_.events);
        shot.keep(output_kept);
        std::vector<std::string> argv{"/bin/sh", "-c", "printf %s \"$CLUSTERD_FENCE_INPUT\" | env -u CLUSTERD_FENCE_INPUT \"$0\" \"$@\"", path_};
        argv.insert(argv.end(), arguments.begin(), arguments.end());
        OneShotResult const result = shot.run(resource_.name, kind, std::move(argv), settings, until);
        drop_empty_cgroup(context_.guard, resource_.name);
        return result;
    }

    std::string what_happened(std::string const& action, OneShotResult const& r) const {
        std::string text;
        switch (r.end) {
            case OneShotResult::End::exited: text = fmt::format("the fence agent's action '{}' {}", action, exit_in_words(r.wait_status)); break;
            case OneShotResult::End::too_late: text = fmt::format("the fence agent's action '{}' timed out and was killed", action); break;
            case OneShotResult::End::cancelled: text = fmt::format("the fence agent's action '{}' was cancelled", action); break;
            case OneShotResult::End::not_run: return r.error;
        }
        return r.output.empty() ? text : text + ": " + r.output;
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    Attributes const attributes_;
    std::string path_;
    std::string default_method_;
    std::optional<std::set<std::string>> actions_;
};

}  // namespace

DriverPtr make_fence_device_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<FenceDevice>(resource, std::move(context));
}

}  // namespace clusterd
