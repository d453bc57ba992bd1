// Adds an <accounts> to a group, or extends the one that it has. Pure.
#pragma once

#include "config/edit/edits.hpp"

namespace clusterd::editing {

// Without users and groups, a new element selects all ordinary accounts, and an existing one keeps its selection.
struct AccountsAddition {
    std::string group = {};
    std::vector<std::string> users = {}, groups = {}, except = {};
    std::string ids = {};
};

// `spec` is the parsed `xml`. A name that is selected leaves the exceptions, and the reverse.
Result<Edit> with_accounts(std::string const& xml, Spec const& spec, AccountsAddition const& addition);

}  // namespace clusterd::editing
