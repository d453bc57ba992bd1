// What the duty "accounts" and its job tell each other, and what the job stores. pack() and unpack() encode them.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

// One <accounts> element.
struct AccountSelection {
    std::string group = {}, resource = {};
    Texts users = {}, groups = {}, except = {};  // Shell patterns.
    bool needs_equal_ids = true;
    bool has_named_copies = false;  // The standby has copied files, which a change of an ID would leave without their owner.
    Texts mounts = {};              // The group's filesystems, which keep the record too.
    bool is_owned = false;          // This node owns the group.
    bool operator==(AccountSelection const&) const = default;
};
using AccountSelections = std::vector<AccountSelection>;

struct AccountsOrder {
    std::int64_t id = 0;
    std::string state_directory = {}, node = {}, peer = {};
    AccountSelections selections = {};
    std::string record = {};  // The peer's, if it is news.
};

// Why this node does not have an account as it is recorded.
struct AccountProblem {
    enum class Weight : std::uint8_t { note, differs, missing };
    Weight weight = Weight::note;
    std::string group = {}, resource = {};
    std::string message = {}, next = {};
    bool operator==(AccountProblem const&) const = default;
};

// The job sends one after each order, and after each change of the local accounts.
struct AccountsReport {
    std::int64_t id = 0;      // Of the last order that has been carried out.
    std::string record = {};  // It is empty if it has not changed.
    std::vector<AccountProblem> problems = {};
    Texts events = {};
};

// The file accounts.json in the state directory. The members are explained in features/data/machine/accounts/recording.hpp.
struct StoredAccounts {
    std::int64_t format = 1;
    std::string record = {}, seen = {}, standing = {}, agreed = {}, own = {};  // Each has the form of a record.
    AccountSelections selections = {};
    std::vector<std::int64_t> written = {}, backed_up = {};
};

}  // namespace clusterd::procedures
