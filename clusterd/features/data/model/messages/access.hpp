// What the duty "access", its job, the peer and clusterctl tell each other. pack() and unpack() encode them.
#pragma once

#include "clusterd/features/data/model/messages/accounts.hpp"

#include <optional>

namespace clusterd::procedures {

// A directory above a <data> or a <files>.
struct ParentRights {
    std::string path = {}, user = {}, group = {};
    std::uint32_t mode = 0;
    std::string acl = {}, default_acl = {};  // As files::Metadata reads them.
};

// What decides access on one node, and is not part of the files that follow.
struct AccessFacts {
    std::vector<ParentRights> parents = {};  // A directory comes before those in it.
    Texts memberships = {};                  // Of the ordinary users, as "USER:GROUP".
    Texts users = {};
    Texts owning_groups = {};  // Those of the paths and their parents.
    Texts mount_options = {};  // For each path, the restrictions of the mount that holds its parent.
};

struct AccessPath {
    std::string path = {};
    bool is_data = false;
    bool follows = true;         // The peer's parents are the model for this node's.
    bool lacks_options = false;  // It is a configured <data> without that attribute.
};

// `watch` only ever narrows the rights of a directory that exists, `adopt` makes them equal, and `preview` changes nothing.
enum class AccessStep : std::uint8_t { watch, preview, adopt };

struct AccessOrder {
    AccessStep step = AccessStep::watch;
    std::vector<AccessPath> paths = {};
    std::string node = {}, peer = {};
    Texts known_paths = {};  // Those of the active configuration.
    AccountSelections selections = {};
    std::string share_users = {};           // The attributes `valid-users`.
    std::optional<AccessFacts> peers = {};  // Without them, the job only reports its own facts.
};

struct AccessProblem {
    std::string message = {}, next = {};
    bool is_of_account = false;
};

struct AccessReport {
    AccessFacts facts = {};
    std::vector<AccessProblem> problems = {};
    Texts changes = {};
    Texts watched = {};  // A change of these paths calls for another look.
    std::uint32_t stamp = 0;
};

// What both nodes know about one user of the permanent console. Each number is the time of the newest such change, in ms, or 0.
struct ConsoleStanding {
    std::string user = {};
    std::int64_t revoked = 0, suspended = 0, resumed = 0;
    bool operator==(ConsoleStanding const&) const = default;
};
using ConsoleStandings = std::vector<ConsoleStanding>;

// The file console-users.json in the state directory.
struct StoredConsoleUsers {
    ConsoleStandings standings = {};  // This node has carried them out.
    Texts holders = {};               // The local accounts that had a role at the last look.
    Texts closed = {};                // Those of them that were locked or expired.
    Texts former = {};                // The users who have lost a role here.
};

struct ConsoleUsersOrder {
    std::string state_directory = {};
    ConsoleStandings peers = {};
};

struct ConsoleUsersReport {
    ConsoleStandings standings = {};
    std::string error = {};
    Texts events = {};
    Texts watched = {};
    std::uint32_t stamp = 0;
};

}  // namespace clusterd::procedures
