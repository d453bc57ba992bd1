#include "clusterd/features/protect/command/offer.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/protect/command/protection.hpp"
#include "clusterd/features/protect/machine/processes.hpp"
#include "clusterd/features/protect/machine/state.hpp"
#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/wire/actions/additions.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>

namespace clusterd::tool::protect {
namespace {

bool can_observe() {
    return ::access("/run/systemd/system", F_OK) == 0 && machine::package_manager().can_install();
}

std::string protect_command(Texts const& units, std::string const& address) {
    return "clusterctl " + command_of({{.units = units, .address = address}});
}

// The group that `add service` would choose. It is empty if the command will refuse.
std::string group_of_addition(CheckedFile const& active, editing::Addition const& addition) {
    auto const edit = editing::with_addition(active.xml, active.spec, addition);
    return edit && edit->xml != active.xml ? edit->group : "";
}

}  // namespace

Texts state_of_units(Texts const& units, Spec const& spec, std::string const& group) {
    Texts state;
    if (units.empty() || !can_observe()) return state;
    procedures::failure_from([&] {
        for (LeftBehind const& each : state_left_behind(units, spec, group)) state.push_back(each.name);
    });
    return state;
}

std::string state_sentence(Texts const& units, Texts const& state) {
    return fmt::format("The state of {} in {} would not follow the group to the other node.", listed(units), listed(state));
}

std::string state_warning(Texts const& units, Texts const& state, std::string const& address) {
    return fmt::format("{} To protect it, run: {}", state_sentence(units, state), protect_command(units, address));
}

bool accepts_protection(setup::Dialog const& dialog, std::string const& reason, std::string const& way) {
    if (!dialog.asks())
        throw Stop{exit_refused, fmt::format("{}\nTo protect the whole application, {}\nTo move only the service, add --no-protect",
                                             reason, way)};
    dialog.say(
        reason +
        " 'clusterctl protect' takes the whole application, with its packages, data, files and jobs. It shows a plan first.");
    return dialog.ask_yes_or_no("Protect the whole application?");
}

std::optional<int> offer_for_addition(Options const& options, editing::Addition const& addition, ApplyChoices const& choices,
                                      bool may_offer, bool dry_run) {
    std::string const unit = editing::unit_name(addition.subject);
    if (!is_root_on_a_node(options) || !can_observe() || !unit.ends_with(".service") || unit.starts_with('-') ||
        properties_of(unit)["ActiveState"] != "active")
        return std::nullopt;
    std::optional<DaemonPair> pair(std::in_place, options, choices.yes);
    CheckedFile const active = parsed_configuration(pair->nodes[0]->configuration());
    std::string const group = group_of_addition(active, addition);
    if (group.empty()) return std::nullopt;
    bool peer_lacks_it = false;
    pair->attempt([&] { peer_lacks_it = !pair->nodes[1]->perform(procedures::InspectService{unit}).installed; });
    Texts const units{addition.subject};
    Texts state = state_of_units(units, active.spec, group);
    Names const left_out = with_remembered_choices({.group = group}, active.xml).remembered;
    std::erase_if(state, [&left_out](std::string const& name) {
        return std::ranges::any_of(left_out, [&name](std::string const& each) { return lies_within(name, each); });
    });
    if (state.empty() && !peer_lacks_it) return std::nullopt;
    std::string const lack = fmt::format("{} is not installed on {}.", unit, pair->nodes[1]->name);
    if (may_offer && pair->stores_journals() &&
        accepts_protection(pair->dialog, state.empty() ? lack : state_sentence(units, state),
                           "run: " + protect_command(units, addition.address))) {
        pair.reset();
        return run_protect(options,
                           {normalised_options({.units = units, .address = addition.address, .group = group, .dry_run = dry_run})});
    }
    std::string const warning = state.empty()
                                    ? fmt::format("{} To install it, run: {}", lack, protect_command(units, addition.address))
                                    : state_warning(units, state, addition.address);
    fmt::print(stderr, "clusterctl: warning: {}\n", printable(warning));
    return std::nullopt;
}

}  // namespace clusterd::tool::protect
