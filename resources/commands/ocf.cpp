// See ocf.hpp.
#include "resources/commands/ocf.hpp"

#include "config/resource_types/ocf_metadata.hpp"
#include "config/attributes.hpp"
#include "resources/commands/ocf_program.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/common/status_watch.hpp"
#include "resources/replication/ocf/promotable_driver.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

namespace clusterd {
namespace {

class Ocf final : public Driver {
public:
    Ocf(ResourceSpec resource, DriverContext context)
        : resource_(std::move(resource)), context_(std::move(context)), attributes_(resource_.attributes), program_(resource_), watch_(context_.guard, context_.events, context_.changed) {}

    DriverOutcome probe(Instant deadline) override {
        watch_.end();
        if (access(program_.path().c_str(), X_OK) != 0) return {ResourceState::offline, {}, true};  // what isn't installed doesn't run
        OneShot shot(context_.guard, context_.events);
        DriverOutcome const outcome = monitor(shot, 0, before_deadline(deadline));
        if (outcome.state == ResourceState::online) {
            watch(shot, deadline);
            return {ResourceState::online, {}, true};  // the message of a probe would outlast a degradation, so the watch reports that
        }
        if (outcome.state == ResourceState::offline) drop_empty_cgroup(context_.guard, resource_.name);
        return outcome;
    }

    DriverOutcome start(Instant deadline) override {
        watch_.end();
        if (std::string problem = program_.installation_problem(); !problem.empty()) return {ResourceState::failed, std::move(problem), false};
        OneShot shot(context_.guard, context_.events);
        OneShotResult const result = run(shot, "start", 0, before_deadline(deadline));
        if (!result.succeeded()) return {ResourceState::failed, program_.what_happened("start", result), !ocf_exit::lasting(ocf_exit::code_of(result)) && !settings_failed_};
        may_be_running_ = true;
        watch(shot, deadline);
        return {ResourceState::online, {}, true};
    }

    DriverOutcome stop(Instant deadline) override {
        watch_.end();
        if (access(program_.path().c_str(), X_OK) != 0) return end_all();
        OneShot shot(context_.guard, context_.events);
        OneShotResult const result = run(shot, "stop", 0, before_deadline(deadline));
        if (result.succeeded()) return stopped();
        return {result.end == OneShotResult::End::exited ? ResourceState::failed : ResourceState::unknown, program_.what_happened("stop", result), true};
    }

    // What runs in its cgroup is killed; then its own stop takes away what is no process, and its monitor says whether that was all.
    DriverOutcome kill(Instant deadline) override {
        watch_.end();
        DriverOutcome const gone = end_all();
        if (gone.state != ResourceState::offline || access(program_.path().c_str(), X_OK) != 0) return gone;
        OneShot shot(context_.guard, context_.events);
        if (run(shot, "stop", 0, before_deadline(deadline)).succeeded()) return stopped();
        DriverOutcome now = monitor(shot, 0, before_deadline(deadline));
        if (now.state == ResourceState::online) return {ResourceState::failed, say("the resource's processes were killed, but the monitor action still reports that the resource is running. Stop the resource manually"), true};
        if (now.state == ResourceState::failed) now.state = ResourceState::unknown;
        return now;
    }

private:
    std::string say(std::string const& what) const { return program_.say(what); }

    OneShotResult run(OneShot& shot, char const* action, int level, Instant deadline, Duration every = {}) {
        auto const with = program_.settings(action, level, deadline, every);
        settings_failed_ = !with;
        if (!with) {
            OneShotResult result;
            result.error = with.error();
            return result;
        }
        // A role that may run without a permit is status, for the guard; it is monitor that the agent is told.
        std::string const kind = std::string_view(action) == "monitor" ? "status" : action;
        return shot.run(resource_.name, kind, {program_.path(), action}, *with, deadline);
    }

    // `every`: it is looked at so often; 0: it is asked whether it runs.
    DriverOutcome monitor(OneShot& shot, int level, Instant deadline, Duration every = {}) {
        bool const asked = every == Duration{0};
        OneShotResult const result = run(shot, "monitor", level, deadline, every);
        if (result.end != OneShotResult::End::exited) return {ResourceState::unknown, program_.what_happened("monitor", result), true};
        int const code = ocf_exit::code_of(result);
        bool const is_degraded = code == ocf_exit::degraded || code == ocf_exit::degraded_promoted;
        if (code == ocf_exit::success || code == ocf_exit::running_promoted || is_degraded) {
            may_be_running_ = true;
            std::string const message = fmt::format("the monitor action reported that the service is running but degraded ({}){}{}", code, result.output.empty() ? "" : ": ", result.output);
            return {ResourceState::online, is_degraded ? say(message) : "", true};
        }
        // Many agents validate their parameters first, and on the standby the files that those name are not mounted.
        if (asked && (code == ocf_exit::err_args || code == ocf_exit::err_configured) && never_ran()) return {ResourceState::offline, {}, true};
        if (asked && (code == ocf_exit::not_running || code == ocf_exit::err_installed)) return {ResourceState::offline, {}, true};
        return {ResourceState::failed, program_.what_happened("monitor", result), !ocf_exit::lasting(code)};
    }

    bool never_ran() const {
        auto const processes = context_.guard.count(resource_.name);
        return !may_be_running_ && processes && *processes == 0;
    }
    DriverOutcome stopped() {
        may_be_running_ = false;
        return end_all();
    }

    // One run of the recurring monitor. The watch reports failures, and this reports when the resource becomes degraded or recovers.
    DriverOutcome monitor_again(OneShot& shot, int level, Instant deadline, Duration every, bool& was_degraded) {
        DriverOutcome const outcome = monitor(shot, level, deadline, every);
        bool const is_degraded = !outcome.message.empty();
        if (outcome.state == ResourceState::online && std::exchange(was_degraded, is_degraded) != is_degraded) context_.changed(outcome);
        return outcome;
    }

    DriverOutcome end_all() {
        return end_processes(context_.guard, resource_.name, [this](std::string const& what) { return say(what); });
    }

    // What the agent suggests for its monitor. One that can't say suggests nothing.
    OcfMetadata const& suggested(OneShot& shot, Instant deadline) {
        if (!metadata_) {
            shot.keep(max_ocf_metadata);
            OneShotResult const result = run(shot, "meta-data", 0, before_deadline(deadline));
            shot.keep(4096);
            metadata_ = OcfProgram::metadata_in(result);
        }
        return *metadata_;
    }

    void watch(OneShot& shot, Instant deadline) {
        bool const all_given = !attributes_.text("monitor-timeout").empty() && !attributes_.text("monitor-every").empty();
        OcfMetadata const m = all_given ? OcfMetadata{} : suggested(shot, deadline);
        auto const or_else = [](Duration suggests, Duration otherwise) { return suggests > Duration{0} ? suggests : otherwise; };
        Duration const limit = attributes_.duration("monitor-timeout", or_else(m.monitor_timeout, std::chrono::seconds(20)));
        std::vector<StatusWatch::Look> looks;
        auto const add = [&](int level, Duration every) {
            looks.push_back({every, [this, level, limit, every, was_degraded = false](OneShot& look) mutable { return monitor_again(look, level, boot_now() + limit, every, was_degraded); }});
        };
        add(0, attributes_.duration("monitor-every", or_else(m.monitor_interval, std::chrono::seconds(10))));
        if (int const level = attributes_.number("check-level", 0); level > 0) add(level, attributes_.duration("check-every", std::chrono::minutes(1)));
        watch_.begin(std::move(looks));
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    Attributes const attributes_;
    OcfProgram const program_;
    std::optional<OcfMetadata> metadata_;
    bool settings_failed_ = false;  // a secret can't be read: trying again changes nothing
    std::atomic<bool> may_be_running_{false};  // it was started or seen running, and has not been stopped since
    StatusWatch watch_;
};

}  // namespace

DriverPtr make_ocf_driver(ResourceSpec const& resource, DriverContext context) {
    if (ocf_is_promotable(resource)) return make_promotable_ocf_driver(resource, std::move(context));
    return std::make_unique<Ocf>(resource, std::move(context));
}

}  // namespace clusterd
