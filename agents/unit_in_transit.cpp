#include "agents/unit_in_transit.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/wire/unit_rules.hpp"
#include "config/attributes.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration transit_question_timeout = std::chrono::seconds(1);

// systemd answers nobody while it reloads, as it does in a package's upgrade.
bool may_be_in_transit(std::string const& unit) {
    auto const bus = SystemdManager::connect(boot_now() + transit_question_timeout);
    if (!bus) return true;
    auto const state = (*bus)->state(unit);
    if (!state) return true;
    return state->runs() ? state->job && state->job_type != "reload" : state->active != "failed";
}

}  // namespace

UnitInTransit::UnitInTransit(HealthSpec const& check, ResourceSpec const& resource, Duration patience) : patience_(patience) {
    if (read_unit_rules(check.attributes)) unit_ = Attributes(resource.attributes).text("unit");
}

CheckOutcome UnitInTransit::review(CheckOutcome outcome) {
    Instant const now = boot_now();
    if (outcome.result == Health::ok) excused_since_ = forever;
    if (outcome.result != Health::failed || unit_.empty() || excused_since_ <= now - patience_) return outcome;
    if (!may_be_in_transit(unit_)) return outcome;
    excused_since_ = std::min(excused_since_, now);
    return {Health::unknown, "systemd may be stopping or starting " + unit_ + " (" + outcome.message + ")"};
}

}  // namespace clusterd
