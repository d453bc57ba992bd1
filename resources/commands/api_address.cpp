// The driver of <api-address>: the administrator's commands ask a provider to send an address's traffic to this node.
//
// The provider gives the address to one node at a time, so the resource is online only if this driver has assigned the address. A
// new driver, as after an emergency stop, reports offline and therefore never releases an address that the peer may have by then.
#include "config/attributes.hpp"
#include "config/text/words.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/common/status_watch.hpp"
#include "resources/driver.hpp"

#include <fmt/format.h>

#include <sys/wait.h>
#include <algorithm>
#include <atomic>
#include <thread>
#include <utility>

namespace clusterd {
namespace {

class ApiAddress final : public Driver {
public:
    ApiAddress(ResourceSpec resource, DriverContext context)
        : resource_(std::move(resource)),
          context_(std::move(context)),
          attributes_(resource_.attributes),
          watch_(context_.guard, context_.events, context_.changed) {}

    DriverOutcome probe(Instant /*deadline*/) override {
        return {is_assigned_ ? ResourceState::online : ResourceState::offline, {}, true};
    }

    DriverOutcome start(Instant deadline) override {
        watch_.end();
        is_assigned_ = false;
        Instant const until = before_deadline(deadline);
        OneShot shot(context_.guard, context_.events);
        OneShotResult const result = run(shot, "assign", "start", until);
        if (!result.succeeded()) {
            bool const lasting = result.end == OneShotResult::End::not_run && lasting_start_error(result.error);
            return {ResourceState::failed, describe("assign", result), !lasting};
        }
        may_release_ = true;
        if (has("status")) {
            if (std::string problem = await_address(shot, until); !problem.empty()) return {ResourceState::failed, problem, true};
            watch();
        }
        is_assigned_ = true;
        return {ResourceState::online, {}, true};
    }

    // A failed release does not hold up a move, because the peer's `assign` takes the address anyway.
    DriverOutcome stop(Instant deadline) override {
        watch_.end();
        std::string problem;
        if (may_release_ && has("release")) {
            Instant const until = std::min(before_deadline(deadline), boot_now() + longest_release);
            OneShot shot(context_.guard, context_.events);
            if (!has("status") || !is_elsewhere(run(shot, "status", "status", until))) {
                OneShotResult const result = run(shot, "release", "stop", until);
                if (!result.succeeded()) problem = describe("release", result);
            }
        }
        DriverOutcome outcome = kill(deadline);
        if (outcome.state == ResourceState::offline) outcome.message = problem;
        return outcome;
    }

    DriverOutcome kill(Instant /*deadline*/) override {
        watch_.end();
        is_assigned_ = false;
        may_release_ = false;
        return end_processes(context_.guard, resource_.name, [this](std::string const& what) { return say(what); });
    }

private:
    static constexpr Duration longest_release = std::chrono::seconds(30);
    static constexpr Duration longest_query = std::chrono::seconds(30);

    static bool is_elsewhere(OneShotResult const& status) {
        if (status.end != OneShotResult::End::exited || !WIFEXITED(status.wait_status)) return false;
        return WEXITSTATUS(status.wait_status) == 3 || WEXITSTATUS(status.wait_status) == 7;
    }

    bool has(char const* command) const { return resource_.attributes.contains(command); }
    std::string say(std::string const& what) const { return fmt::format("address {}: {}", attributes_.text("address"), what); }

    std::string describe(char const* command, OneShotResult const& result) const {
        std::string const how = result.end == OneShotResult::End::exited    ? exit_in_words(result.wait_status)
                                : result.end == OneShotResult::End::not_run ? "can't be run: " + result.error
                                                                            : "timed out and was killed";
        return say(fmt::format("the {} command {}{}{}", command, how, result.output.empty() ? "" : ": ", result.output));
    }

    OneShotResult run(OneShot& shot, char const* command, char const* role, Instant deadline) const {
        auto const argv = split_words(attributes_.text(command));
        auto settings = command_settings(resource_.name, resource_.attributes);
        if (!argv || !settings) {
            OneShotResult not_run;
            not_run.error = argv ? settings.error() : argv.error();
            return not_run;
        }
        settings->env.push_back("CLUSTERD_ADDRESS=" + attributes_.text("address"));
        settings->env.push_back("CLUSTERD_NODE=" + attributes_.text("node"));
        return shot.run(resource_.name, role, *argv, *settings, deadline);
    }

    // Many providers accept a request at once and move the address later. Returns the problem, or an empty text.
    std::string await_address(OneShot& shot, Instant until) const {
        for (Duration pause = std::chrono::milliseconds(100);; pause = std::min<Duration>(2 * pause, std::chrono::seconds(2))) {
            OneShotResult const result = run(shot, "status", "status", std::min(until, boot_now() + longest_query));
            if (result.succeeded()) return {};
            if (result.end == OneShotResult::End::not_run || boot_now() + 2 * pause >= until)
                return describe("status", result) + ", although the assign command succeeded";
            std::this_thread::sleep_for(pause);
        }
    }

    // An API that is down takes no address away, so a failed query is only shown.
    void watch() {
        auto const look = [this, shown = std::string()](OneShot& shot) mutable {
            OneShotResult const result = run(shot, "status", "status", boot_now() + longest_query);
            if (is_elsewhere(result)) {
                is_assigned_ = false;
                return DriverOutcome{ResourceState::failed, say("the provider no longer sends the address to this node"), true};
            }
            std::string const problem = result.succeeded() ? "" : describe("status", result);
            if (result.end != OneShotResult::End::cancelled && std::exchange(shown, problem).empty() != problem.empty())
                context_.changed({ResourceState::online, problem, true});
            return DriverOutcome{ResourceState::online, {}, true};
        };
        watch_.begin({{attributes_.duration("status-every", std::chrono::seconds(30)), look}});
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    Attributes const attributes_;
    std::atomic<bool> is_assigned_{false};
    bool may_release_ = false;
    StatusWatch watch_;
};

}  // namespace

DriverPtr make_api_address_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<ApiAddress>(resource, std::move(context));
}

}  // namespace clusterd
