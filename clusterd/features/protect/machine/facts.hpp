// What the user asks of `clusterctl protect`, and what it has observed on this machine.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/protect/machine/preparation_text.hpp"
#include "clusterd/wire/actions/applications.hpp"
#include "clusterd/wire/actions/containers.hpp"
#include "clusterd/wire/actions/parts.hpp"

#include <map>
#include <set>

namespace clusterd::applications {

using procedures::Texts;
using Names = std::set<std::string>;

// With this name, --without declines the <accounts>.
inline constexpr char accounts_entry[] = "accounts";
// An <expected-difference> that `protect` writes names its group in the attribute `values`, after this mark.
inline constexpr char group_mark[] = "group:";
inline bool holds_for_group(std::string const& values, std::string const& group) {
    return !values.starts_with(group_mark) || values == group_mark + group;
}
// A package has this name in options, findings and DescribeParts.
inline constexpr std::string_view package_prefix = "setting:package:";
// So has a certificate in a trust store. The store's name and a digest follow.
inline constexpr std::string_view certificate_prefix = "setting:trust:";
// A `protect` that has failed leaves this risk. A unit, a blank and the command follow.
inline constexpr std::string_view unfinished_prefix = "setting:unfinished:";
// The states of DescribeParts. A link's target follows, and a file's digest may.
inline constexpr char link_state[] = "link to ", directory_state[] = "directory", file_state[] = "file",
                      trusted_state[] = "trusted";

struct ProtectOptions {
    Texts units = {};
    std::string address = {}, group = {}, storage = {};
    std::string interface = {};     // Of a new address.
    Texts with = {}, without = {};  // Paths and units.
    bool yes = false, dry_run = false, no_test = false;
    Names remembered = {};    // These entries of `without` come from the configuration.
    Names unreplicated = {};  // These databases count as ordinary units.
    Texts written = {};       // Files that the application was seen to write earlier.
    Texts shared = {};        // The directories of the group's shares.
    Texts peers_homes = {};   // Those of the other node's administrators.
};

// Why a path is thought to be the application's, from the weakest reason to the strongest.
enum class Clue : std::uint8_t {
    suspected,   // Something that the application controls points there, or a profile says that state may be there.
    mentioned,   // In its configuration.
    used,        // It is open, or a program, an argument, a package's directory or an account's.
    configured,  // It is known to be configuration.
    written,     // It is open for writing, or declared as state.
};

struct PathFacts {
    Clue clue = Clue::mentioned;
    bool is_wanted = false;  // The user has named it.
    bool is_local = false;   // A profile leaves it out.
    bool is_directory = true;
    bool is_declared = false;       // Its unit says that it is state.
    bool is_hinted = false;         // A profile says that it may be state.
    bool is_mentioned = false;      // Its configuration or its code names it.
    bool is_home = false;           // It may log in the person who has this home.
    bool is_remote = false;         // It is on a network filesystem.
    std::string written_file = {};  // The application was seen to write this file, which is no log or temporary file.
    bool is_writable = false;       // The application's accounts can change something in it.
    bool has_local_files = true;    // Its packages alone would not restore it.
    std::int64_t entries = 1, bytes = 0;
    std::string other_user = {};                      // Another service that writes there.
    std::string obstacle = {};                        // To a <data>.
    FilesSpec files = {};                             // How `add service` would copy it.
    std::set<std::uint32_t> users = {}, groups = {};  // The owners of its files.
    bool is_of_container = false;
    bool is_volume = false;           // A container keeps state there, so the owners are only numbers.
    std::string volume = {};          // The engine's name for it.
    bool is_hearsay = false;          // An account of the application names it, but cannot read all of it.
    std::int64_t apparent_bytes = 0;  // With the holes in its files.
    std::set<std::pair<std::uint64_t, std::uint64_t>> linked_files = {};  // The devices and inodes of those with several names.
    std::string other_package = {};                                       // It keeps its own files there, on each node.
    bool has_unnamed_owner = false;                                       // A <files> cannot copy such a file.

    // It then counts as data even among the logs.
    bool is_data_by_profile() const { return is_hinted && clue == Clue::written; }
};

// One link on the way to a path that the application uses or names, or the end of that way.
struct NamedPath {
    bool is_used = false;       // Otherwise it is only named.
    std::string state = {};     // With a digest, unless the file follows or is as its package has it.
    std::string package = {};   // It is empty if the file has been edited.
    std::string version = {};   // Of that package.
    bool is_of_server = false;  // That package's service runs here, so its installation alone would not do.
    std::string stays = {};     // Why it is not the application's to take, as a clause.
};

struct UnitFacts {
    std::string name = {};
    std::vector<std::pair<std::string, int>> listeners = {};  // An empty address stands for all.
    int port = 0;                                             // From its profile.
    bool has_processes = true;
    Texts sockets = {};
    std::vector<int> udp_ports = {};  // It receives on them at the wildcard address.
    std::string reason = {};          // Why it belongs to the application, if the user has not named it.
    Texts needs = {};                 // The other units that it is a client of. They come earlier in Facts::units.
    Names bound_sockets = {};         // These of its sockets start and stop with it, so they are no resources.
    std::string linked_file = {};     // Its unit file, if systemd reaches that through a link.
    bool is_pulled_in = false;        // Another of the units requires or wants it.
    bool is_client = false;           // It uses one of the servers that move.
};

struct ContainerFacts {
    procedures::ContainerDefinition definition = {};
    std::vector<std::pair<std::string, int>> listeners = {};
    std::string image = {};
    std::int64_t image_bytes = 0;
    int stop_seconds = 0;
    bool is_managed = false;  // It is a <container> already.
};

struct JobFacts {
    std::string name = {};      // A timer, or a file of cron.
    std::string obstacle = {};  // Why it cannot follow the group.
    Texts files = {};           // Its unit files and scripts that no package has.
    std::string service = {};   // What a timer starts.
    std::string package = {};
    Names plugins = {};        // Further packages that extend that one.
    bool lacks_guard = false;  // A job of the cron file would run on any node.
};

// Another service of this machine.
struct ServerFacts {
    std::string unit = {};
    std::string database = {};  // Its type, if it can be replicated.
    bool is_used = false;       // Otherwise it is a database of which that is not known.
    std::string group = {};     // The cluster already runs it there.
    Texts packages = {};
    bool is_unrelated = false;  // Nothing of the application refers to this database.
};

// Another service of this machine that uses the application or its database, and does not move with it.
struct ClientFacts {
    std::string unit = {};
    std::string reason = {};  // A clause.
    std::string group = {};
    bool is_monitor = false;  // Each node has its own.
};

// Another service of this machine, for which the rest of the facts has no place.
struct BystanderFacts {
    std::string unit = {};
    std::string use = {};  // How the application relies on it, as a clause. Otherwise it is empty.
};

// This machine's mail transfer agent.
struct MailFacts {
    std::string kind = {}, name = {};
    std::string unit = {}, queue = {};  // A forwarder has neither, and an agent that is stopped has no unit.
    std::string route = {};             // See service_states.hpp.
    std::string obstacle = {};          // Why its settings would not work on the other node, as a clause.
    bool forwards = false;              // `sendmail` also works while the queue is sealed.
    bool is_fixed = false;              // clusterd cannot change its settings.
    std::string package = {};
    Names packages = {};  // With its plug-ins.
    Texts files = {};     // Its settings.
};

// What an <accounts> for all ordinary accounts would select now.
struct Followers {
    std::string ids = {};  // Its attribute.
    std::map<std::uint32_t, std::string> users = {}, groups = {};
    Texts left = {};  // Administrators, and the members of system groups that own some of the files.
};

// One that this machine trusts, and its distribution does not.
struct AddedCertificate {
    std::string name = {};
    std::string description = {}, remedy = {};  // Clauses.
};

// A directory of somebody else in one of the application's trees.
struct SiblingFacts {
    std::string path = {}, tree = {};
    std::string owner = {};  // Such as "the package roundcube".
    bool stays = false;      // The tree has been divided.
};

struct Facts {
    std::vector<UnitFacts> units = {};
    Texts wrappers = {};  // Units that only start one of the above.
    std::map<std::string, PathFacts> paths = {};
    std::vector<JobFacts> jobs = {};
    std::vector<ServerFacts> servers = {};
    Names packages = {};
    std::set<std::uint32_t> users = {};   // Those of its processes, except root.
    std::set<std::uint32_t> groups = {};  // Those that its units name.
    Names places = {};                    // Each node needs its own, such as a directory in /run.
    Names named_after_host = {};          // Directories of its data that it would not look for on the other node.
    std::string login_rules = {};         // Its file in /etc/pam.d, if there are people whom it may log in.
    std::map<std::uint32_t, std::string> people = {};
    std::optional<Followers> followers = {};  // Only a server that relies on Unix users has them.
    Texts advice = {};
    bool is_stateless = false;  // The profiles of all its units say so.
    std::int64_t started = 0;   // When the last of its units did, in seconds since 1970. It is 0 if that is unknown.
    std::vector<ContainerFacts> containers = {};                   // In the order of their start.
    std::vector<std::pair<std::string, std::string>> doubts = {};  // What may be state of a container, and why.
    std::vector<ServerSetting> settings = {};                      // Its servers lack these.
    bool needs_sync = false;                                       // The profile of one of its units says so.
    Names numbered = {};                                           // The files in these directories keep the IDs of their owners.
    Texts refusals = {};                                           // Why it cannot be protected as it is configured.
    std::vector<RenamePath> renames = {};
    std::map<std::string, NamedPath> named = {};
    std::vector<ClientFacts> clients = {};
    std::map<std::string, std::string> ssh_homes = {};  // Its accounts' homes that have ssh keys, with the accounts' names.
    Names settings_files = {};                          // What they name is in `named`.
    std::vector<AddedCertificate> certificates = {};
    std::vector<SiblingFacts> siblings = {};
    Names own_packages = {};  // Those of `packages` that the application is made of.
    Names steps = {};         // Its units pull these in, and only their files follow.
    std::vector<BystanderFacts> bystanders = {};
    std::optional<MailFacts> mail = {};
    bool sends_mail = false;  // It is seen or configured to do so through this machine.
};

}  // namespace clusterd::applications
