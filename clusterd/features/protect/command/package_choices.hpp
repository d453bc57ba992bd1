// Where a dependency has alternatives, apt takes the first. This finds the ones that the application's node has in their place.
#pragma once

#include "clusterd/features/protect/command/survey.hpp"
#include "clusterd/platform/machine/packages/vendors.hpp"

namespace clusterd::tool::protect {

// The installed packages that meet a dependency of `wanted`, at any depth, for which apt would take one of the `strangers`. With
// `guesses`, it adds those that provide a virtual package, because only apt knows which provider it would take. Pure.
Names chosen_alternatives(Texts wanted, std::map<std::string, machine::PackageVersion> const& installed, Names const& strangers,
                          bool guesses);

// Adds them to the other node's equipment, as long as its preview then has fewer packages that this node lacks.
void follow_own_choices(procedures::MachinePair& pair, Protection& protection);

}  // namespace clusterd::tool::protect
