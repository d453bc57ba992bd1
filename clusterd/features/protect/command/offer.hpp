// `setup --service` and `add service` move only a unit. This finds out whether that is enough, and otherwise leads to `protect`.
#pragma once

#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/programs/clusterctl/text/dialog.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool::protect {

// What these units of this machine would leave behind in a move. It is empty if they cannot be observed.
std::vector<std::string> state_of_units(std::vector<std::string> const& units, Spec const& spec = {},
                                        std::string const& group = {});

// A sentence that names the state.
std::string state_sentence(std::vector<std::string> const& units, std::vector<std::string> const& state);
// The same, with the command that protects it.
std::string state_warning(std::vector<std::string> const& units, std::vector<std::string> const& state, std::string const& address);

// Says the sentence, and asks. There is no safe proposal, so it throws Stop if nobody is asked. `way` says how to protect.
bool accepts_protection(setup::Dialog const& dialog, std::string const& reason, std::string const& way);

// Returns the exit code if the user has chosen `protect`. Without `may_offer`, it only warns.
std::optional<int> offer_for_addition(Options const& options, editing::Addition const& addition, ApplyChoices const& choices,
                                      bool may_offer, bool dry_run);

}  // namespace clusterd::tool::protect
