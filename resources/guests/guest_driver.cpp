// See guest_driver.hpp.
#include "resources/guests/guest_driver.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration guest_watch_interval = std::chrono::milliseconds(250);
constexpr Duration identify_timeout = std::chrono::seconds(10);
constexpr Duration time_to_kill_a_guest = std::chrono::seconds(6);

}  // namespace

GuestDriver::GuestDriver(ResourceSpec const& resource, DriverContext context, guard::ObjectKind kind, std::string exit_message)
    : ToolDriver(resource, std::move(context), resource.type + " " + resource.name),
      kind_(kind),
      exit_message_(std::move(exit_message)) {}

// A guest that is no longer configured may be started manually again.
GuestDriver::~GuestDriver() {
    unwatch();
    if (is_tracked_) [[maybe_unused]]
        auto const forgotten = track(guard::ObjectAction::forget);
}

bool GuestDriver::is_running() const {
    auto const status = track(guard::ObjectAction::query);
    return status && status->present && !status->banned;
}

// If the daemon does not respond, the guard still knows every guest that the cluster has started.
DriverOutcome GuestDriver::probe(Instant deadline) {
    unwatch();
    end_launch();  // An earlier agent host may have died during a launch.
    is_tracked_ = true;
    auto status = track(guard::ObjectAction::query);
    if (!status) return unknown(status.error());
    if (!status->supported) return offline();
    [[maybe_unused]] auto const confined =
        confine(std::min(deadline, boot_now() + identify_timeout));  // A start reports a failure.
    auto const identity = identify(std::min(deadline, boot_now() + identify_timeout));
    bool const exists = identity && !identity->empty();
    if (exists) [[maybe_unused]]
        auto const locked = lock(*identity, std::min(deadline, boot_now() + identify_timeout));
    status = exists ? track(guard::ObjectAction::found, kind_, *identity) : track(guard::ObjectAction::query);
    if (!status) return unknown(status.error());
    return status->present && !status->banned ? watch() : stay_offline();
}

DriverOutcome GuestDriver::start(Instant deadline) {
    unwatch();
    is_tracked_ = true;
    if (is_running()) return watch();
    if (auto const confined = confine(deadline); !confined) return failed(confined.error());
    auto const identity = create(deadline);
    if (!identity) return failed(identity.error());
    if (auto const locked = lock(*identity, deadline); !locked) return failed(locked.error());
    auto status = track(guard::ObjectAction::start, kind_, *identity);
    if (!status) return failed(status.error());
    if (auto const launched = status->present ? Result<Done>(Done{}) : launch(*identity, deadline); !launched) {
        offline();
        return failed(launched.error());
    }
    status = track(guard::ObjectAction::found, kind_, *identity);
    if (!status) return unknown(status.error());
    if (status->present && !status->banned) return watch();
    shut_down(boot_now(), deadline);  // It may run where the guard cannot see it.
    return failed("started, but clusterd finds no process. Probably " + exit_message_);
}

// The daemon may still complete a start whose command was killed, so the guard searches for such a guest every few milliseconds.
// `found` spares the guard that work if no daemon is involved, and the command has reported the failure itself.
Result<Done> GuestDriver::launch(std::string const& identity, Instant deadline) {
    OneShot shot = make_shot();
    ToolOutcome const outcome = attempt(shot, "start", prepare_launch(identity, deadline), deadline);
    end_launch();
    if (outcome.output) return Done{};
    if (outcome.has_finished && !starts_through_daemon()) {
        [[maybe_unused]] auto const reported = track(guard::ObjectAction::found, kind_, identity);
    }
    return outcome.output.failure();
}

DriverOutcome GuestDriver::stop(Instant deadline) {
    unwatch();
    Instant const latest = deadline - time_to_kill_a_guest;
    Instant const until = std::min(boot_now() + attributes().duration("stop-timeout", identify_timeout), latest);
    if (is_running()) shut_down(until, std::min(deadline, until + time_to_kill_a_guest / 2));
    return stay_offline();
}

DriverOutcome GuestDriver::kill(Instant /*deadline*/) {
    unwatch();
    return stay_offline();
}

DriverOutcome GuestDriver::stay_offline() {
    end_launch();
    DriverOutcome const outcome = offline();
    if (outcome.state == ResourceState::offline) watch_offline();
    return outcome;
}

DriverOutcome GuestDriver::watch() {
    return online(guest_watch_interval, [this](OneShot&) {
        auto const status = track(guard::ObjectAction::query);
        if (!status) return unknown(status.error());
        return status->present ? still_online() : failed(exit_message_);
    });
}

}  // namespace clusterd
