#include "resources/commands/unit_control.hpp"

#include "clusterd/core/model/warm.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/wire/unit_rules.hpp"
#include "config/attributes.hpp"
#include "resources/commands/pulled_steps.hpp"
#include "resources/commands/unit_patience.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>

namespace clusterd {
namespace {

UnitPolicy policy_of_unit(ResourceSpec const& resource) {
    auto const rules = read_unit_rules(resource.attributes);
    return {.holds = can_be_held(resource),
            .obeys = rules.has_value(),
            .keeps_restart = rules && rules->keeps_restart,
            .is_checked = !resource.health.empty()};
}

// RemainAfterExit= keeps a oneshot unit active after its run, so that the run is not mistaken for a failure and repeated.
std::string supervision_drop_in(UnitState const& state, std::string const& dependency, bool keeps_restart) {
    std::string text =
        "# Written by clusterd, which starts and stops this unit; removed when its configuration has the unit no longer.\n"
        "[Unit]\nIgnoreOnIsolate=yes\n" +
        dependency;
    if (!keeps_restart || !state.restarts) text += "StartLimitIntervalSec=0\n";
    if (!is_trigger_unit(state.id)) text += keeps_restart ? "[Service]\n" : "[Service]\nRestart=no\n";
    if (state.type == "oneshot") text += "RemainAfterExit=yes\n";
    return text;
}

}  // namespace

UnitControl::UnitControl(ResourceSpec const& resource, UnitCondition const& condition, ManualStop const& manual)
    : unit_(Attributes(resource.attributes).text("unit")),
      is_warm_(is_warm(resource)),
      condition_(condition),
      manual_(manual),
      policy_(policy_of_unit(resource)) {}

bool UnitControl::configure(ResourceSpec const& resource) {
    UnitPolicy const next = policy_of_unit(resource);
    UnitPolicy before = policy_.exchange(next);
    before.is_checked = next.is_checked;  // No drop-in depends on that.
    if (before != next) outdate();
    return before != next;
}

Result<UnitState> UnitControl::take(SystemdManager& bus, Renewal renewal) {
    std::lock_guard const lock(mutex_);
    bool changed = false;
    auto state = renew_once(bus, renewal, changed);
    // An earlier drop-in may have hidden the unit's own Restart=.
    if (state && policy().keeps_restart && std::exchange(changed, false)) state = renew_once(bus, renewal, changed);
    if (policy().obeys && state && state->load == "loaded" && os::is_kept_unit(state->id))
        coverage_ = state->restarts ? Coverage::kept_with_restart : Coverage::kept;
    else
        coverage_ = Coverage::none;
    return state;
}

Result<UnitState> UnitControl::take_for_start(SystemdManager& bus) {
    if (coverage_ == Coverage::none || are_outdated_) return take(bus);
    auto state = bus.state(unit_);
    return state && state->restarts && coverage_ != Coverage::kept_with_restart ? take(bus) : state;
}

Result<UnitState> UnitControl::renew_once(SystemdManager& bus, Renewal renewal, bool& changed) const {
    static std::atomic<int> writers{0};  // The drivers of this host that may be about to need a reload.
    ++writers;
    auto state = write_drop_ins(bus, renewal, changed);
    --writers;
    if (!changed) return state;
    // All units are probed at once after a boot, and systemd responds to nobody while it reloads. Waiting lets one reload serve
    // them all.
    for (int waits = 0; waits == 0 || (waits < 50 && writers > 0); ++waits)
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
    if (auto const reloaded = bus.reload(); !reloaded) return error_about_unit(reloaded.error());
    return state ? bus.state(unit_) : state;
}

// Sets `changed` if systemd has to reload, even if there is an error afterwards.
Result<UnitState> UnitControl::write_drop_ins(SystemdManager& bus, Renewal renewal, bool& changed) const {
    auto state = bus.state(unit_);
    if (!state || (renewal == Renewal::if_kept && state->load != "loaded")) return state;
    for (Result<bool> const& written :
         {policy().holds ? manual_.install(state->id) : Result<bool>(manual_.uninstall()), install_condition(bus, *state, renewal),
          confine_triggered(bus, *state, renewal), confine_steps(bus, *state, renewal), supervise(bus, *state)}) {
        changed = changed || (written ? *written : renewal == Renewal::always);
        if (!written) return error_about_unit(written.error());
    }
    return state;
}

Result<bool> UnitControl::install_condition(SystemdManager& bus, UnitState const& state, Renewal renewal) const {
    if (policy().obeys)
        return condition_.install_for_kept(state.id, state.restarts, !is_trigger_unit(state.id) && bus.has_own_root(unit_),
                                           renewal == Renewal::if_kept);
    if (auto released = condition_.release(state.id); !released) return released;
    return is_warm_ ? Result<bool>(condition_.uninstall(state.id)) : condition_.install(state.id);
}

Result<bool> UnitControl::confine_triggered(SystemdManager& bus, UnitState const& state, Renewal renewal) const {
    bool const only_if_kept = renewal == Renewal::if_kept;
    auto const triggered = triggered_by_it(bus, state);
    if (!triggered || (only_if_kept && !condition_.installed_text(triggered->id).empty())) return false;
    UniqueFd const lock = only_if_kept ? os::lock_kept_units() : UniqueFd();
    if (only_if_kept && !os::is_kept_unit(state.id)) return false;
    return is_warm_ ? Result<bool>(condition_.uninstall(triggered->id))
                    : condition_.confine_restarts(triggered->id, triggered->has_own_root);
}

Result<bool> UnitControl::confine_steps(SystemdManager& bus, UnitState const& state, Renewal renewal) const {
    if (!policy().obeys || state.load != "loaded" || is_trigger_unit(state.id)) return false;
    UniqueFd const lock = renewal == Renewal::if_kept ? os::lock_kept_units() : UniqueFd();
    if (renewal == Renewal::if_kept && !os::is_kept_unit(state.id)) return false;
    return confine_pulled_steps(bus, state.id, condition_);
}

Result<bool> UnitControl::supervise(SystemdManager& bus, UnitState const& state) const {
    UnitPolicy const rules = policy();
    std::string const path = drop_in();
    std::string const wanted = supervision_drop_in(state, rules.holds ? manual_.dependency() : "", rules.keeps_restart) +
                               (rules.obeys ? least_timeout_lines(bus, state, path) : "");
    std::ifstream const present(path);
    std::stringstream text;
    text << present.rdbuf();
    if (present && text.str() == wanted) return false;
    std::error_code failed;
    std::filesystem::create_directories(std::filesystem::path(path).parent_path(), failed);
    std::ofstream out(path, std::ios::trunc);
    out << wanted << std::flush;
    if (!failed && out) return true;
    return Error{
        fmt::format("{} can't be written: {}. Without this file, systemd would restart the unit outside the cluster's control",
                    path, std::strerror(errno))};
}

// systemd reads a file of this name last. Tests bring their own directory.
std::string UnitControl::drop_in() const {
    char const* const given = std::getenv("CLUSTERD_SYSTEMD_UNITS");
    return fmt::format("{}/{}.d/zzz-clusterd.conf", given != nullptr ? given : "/run/systemd/system", unit_);
}

void UnitControl::give_back() const {
    manual_.uninstall();
    if (unlink(drop_in().c_str()) != 0) return;
    rmdir(std::filesystem::path(drop_in()).parent_path().c_str());
    if (auto bus = SystemdManager::connect(boot_now() + std::chrono::seconds(5))) (void)(*bus)->reload();
}

std::optional<TriggeredUnit> UnitControl::triggered_by_it(SystemdManager& bus, UnitState const& state) const {
    if (!is_trigger_unit(unit_) || state.load != "loaded") return {};
    auto const found = find_triggered_unit(bus, state.id);
    if (!found || condition_.belongs_to_another_resource(found->id)) return {};
    return *found;
}

}  // namespace clusterd
