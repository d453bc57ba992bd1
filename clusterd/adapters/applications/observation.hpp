// Watches running units on this machine, and finds the rest of their application. It changes nothing, blocks, and throws Stop.
#pragma once

#include "clusterd/adapters/applications/facts.hpp"

namespace clusterd::applications {

// The real names of the running units. A unit that only starts others is replaced by them, and added to `wrappers`.
Texts running_units(Texts const& names, Texts& wrappers);

// `units` come from running_units().
Facts observe(Texts const& units, Wishes const& wishes, Spec const& spec);

// What the other node needs for these packages and for the accounts that own the paths or run the application.
procedures::Equipment equipment_for(Facts const& facts, Names const& packages, Texts const& paths);

// A program outside `units` that has a file open for writing in one of the directories, as a clause. Otherwise it is empty.
std::string other_writer_in(Texts const& directories, Names const& units);

}  // namespace clusterd::applications
