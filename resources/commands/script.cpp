// Start, stop and status commands. See script.hpp.
#include "resources/commands/script.hpp"

#include "config/text/words.hpp"
#include "config/attributes.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/common/status_watch.hpp"

#include <fmt/format.h>

#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <chrono>
#include <memory>

namespace clusterd {
namespace {

constexpr Duration status_at_least = std::chrono::seconds(10);  // that a status run in between may take

class Script final : public Driver {
public:
    Script(ResourceSpec resource, DriverContext context)
        : resource_(std::move(resource)),
          context_(std::move(context)),
          attributes_(resource_.attributes),
          every_(attributes_.duration("status-every", std::chrono::seconds(10))),
          watch_(context_.guard, context_.events, context_.changed) {}

    DriverOutcome probe(Instant deadline) override {
        watch_.end();
        OneShot shot(context_.guard, context_.events);
        DriverOutcome const outcome = status(shot, before_deadline(deadline));
        if (outcome.state == ResourceState::online) watch();
        if (outcome.state == ResourceState::offline) drop_empty_cgroup(context_.guard, resource_.name);
        return outcome;
    }

    DriverOutcome start(Instant deadline) override {
        watch_.end();
        OneShotResult const result = run("start", before_deadline(deadline));
        if (result.end != OneShotResult::End::not_run && !never_ran(result)) may_be_running_ = true;
        if (result.succeeded()) {
            watch();
            return {ResourceState::online, {}, true};
        }
        bool const lasting = result.end == OneShotResult::End::not_run && (lasting_start_error(result.error) || settings_failed_);
        return {ResourceState::failed, what_happened("start", result), !lasting};
    }

    DriverOutcome stop(Instant deadline) override {
        watch_.end();
        OneShotResult const result = run("stop", before_deadline(deadline));
        if (never_ran(result)) return end_all();
        if (!result.succeeded()) {
            ResourceState const state = result.end == OneShotResult::End::exited ? ResourceState::failed : ResourceState::unknown;
            return {state, what_happened("stop", result), true};
        }
        may_be_running_ = false;
        return end_all();
    }

    // What runs in its cgroup is killed; whether that was all of it, only its own status can say.
    DriverOutcome kill(Instant deadline) override {
        watch_.end();
        DriverOutcome const gone = end_all();
        if (gone.state != ResourceState::offline) return gone;
        OneShot shot(context_.guard, context_.events);
        DriverOutcome now = status(shot, before_deadline(deadline));
        if (now.state == ResourceState::online)
            return {ResourceState::failed, say("the resource's processes were killed, but the status command still reports the resource as online. Stop the resource manually"), true};
        if (now.state == ResourceState::failed) now.state = ResourceState::unknown;
        return now;
    }

private:
    std::string say(std::string const& what) const { return fmt::format("script {}: {}", resource_.name, what); }

    OneShotResult run_with(OneShot& shot, char const* which, Instant deadline) {
        OneShotResult result;
        settings_failed_ = true;
        auto const argv = split_words(attributes_.text(which));
        if (!argv || argv->empty()) {
            result.error = argv ? "the command is empty" : argv.error();
            return result;
        }
        auto const settings = command_settings(resource_.name, resource_.attributes);
        if (!settings) {
            result.error = settings.error();
            return result;
        }
        settings_failed_ = false;
        return shot.run(resource_.name, which, *argv, *settings, deadline);
    }
    OneShotResult run(char const* which, Instant deadline) {
        OneShot shot(context_.guard, context_.events);
        return run_with(shot, which, deadline);
    }

    std::string what_happened(char const* which, OneShotResult const& result) const {
        std::string text;
        switch (result.end) {
            case OneShotResult::End::exited:
                text = fmt::format("the {} command {}", which, exit_in_words(result.wait_status));
                break;
            case OneShotResult::End::too_late:
                text = fmt::format("the {} command timed out and was killed; increase the attribute '{}-timeout'", which,
                                   std::string_view(which) == "stop" ? "offline" : "online");
                break;
            case OneShotResult::End::cancelled:
                text = fmt::format("the {} command was cancelled", which);
                break;
            case OneShotResult::End::not_run:
                return say(fmt::format("the {} command can't be run: {}", which, result.error));
        }
        return say(result.output.empty() ? text : text + ": " + result.output);
    }

    DriverOutcome status(OneShot& shot, Instant deadline) {
        OneShotResult const result = run_with(shot, "status", deadline);
        if (never_ran(result)) return {ResourceState::offline, {}, true};
        if (result.end != OneShotResult::End::exited) return {ResourceState::unknown, what_happened("status", result), true};
        int const code = WIFEXITED(result.wait_status) ? WEXITSTATUS(result.wait_status) : -1;
        if (code == 0) return {ResourceState::online, {}, true};
        if (code == 3 || code == 7) return {ResourceState::offline, {}, true};
        return {ResourceState::failed, what_happened("status", result), true};
    }

    // Neither this command nor the start command is installed on this node (they may lie on a filesystem that the other node has mounted), and
    // nothing suggests that the resource ever ran here.
    bool never_ran(OneShotResult const& result) const {
        auto const start = split_words(attributes_.text("start"));
        if (may_be_running_ || result.succeeded() || !start || start->empty()) return false;
        bool const not_installed = result.end == OneShotResult::End::not_run && lasting_start_error(result.error) && start->front().starts_with('/') && access(start->front().c_str(), X_OK) != 0;
        std::string const script = interpreted_script(*start);  // its interpreter runs, and fails
        if (!not_installed && !(result.end == OneShotResult::End::exited && !script.empty() && access(script.c_str(), F_OK) != 0)) return false;
        auto const processes = context_.guard.count(resource_.name);
        return processes && *processes == 0;
    }

    DriverOutcome end_all() {
        return end_processes(context_.guard, resource_.name, [this](std::string const& what) { return say(what); });
    }

    void watch() {
        may_be_running_ = true;
        watch_.begin({{every_, [this](OneShot& shot) {
                           DriverOutcome const outcome = status(shot, boot_now() + std::max(every_, status_at_least));
                           if (outcome.state != ResourceState::offline) return outcome;
                           return DriverOutcome{ResourceState::failed, say("the status command reports that the resource is offline"), true};
                       }}});
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    Attributes const attributes_;
    Duration const every_;
    bool settings_failed_ = false;  // the last command could not be run because of what the configuration says
    bool may_be_running_ = false;   // it was started or seen running, and has not been stopped since
    StatusWatch watch_;
};

}  // namespace

DriverPtr make_script_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<Script>(resource, std::move(context));
}

}  // namespace clusterd
