// What the user asks of `protect`, and the choices that the configuration remembers. Pure. Failures are thrown as Stop.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::tool::protect {

using namespace applications;

struct Request {
    ProtectOptions requested = {};
    std::string root_password_file = {}, root_password = {};
    Texts notes = {};                          // Why a database is not replicated.
    std::string replicate = {};                // "yes", "no", or empty for the usual choice.
    std::map<std::string, Texts> stored = {};  // The databases that stay on the group's storage by that choice, with their notes.
};

// Checks the names, and gives each the form that the plan uses.
ProtectOptions normalised_options(ProtectOptions requested);
// Follows "+NAME" or "-NAME". "=NAME" withdraws either.
ProtectOptions edited_options(ProtectOptions requested, std::string const& edit);

// The command without the word clusterctl.
std::string command_of(Request const& request);

// Adds what earlier runs have left out of ProtectOptions::group, except what the options name.
ProtectOptions with_remembered_choices(ProtectOptions requested, std::string const& xml);
// The configuration in which exactly `without` is left out of the group.
std::string remembering_choices(std::string const& xml, std::string const& group, Texts const& without);

// The group that has one of the units, or else a replicated server of the same kind.
GroupSpec const* group_of_application(Spec const& spec, Texts const& units);
// The virtual addresses of a group, or of all groups for an empty name, without their prefix lengths.
Texts virtual_addresses(Spec const& spec, std::string const& group);
std::string proposed_group_of(Texts const& units);

}  // namespace clusterd::tool::protect
