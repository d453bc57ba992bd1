// Decides what follows an application's group. Pure.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

struct LeftBehind {
    std::string name, reason;
    std::string cause = {};                     // The reason without its advice about the command line, if it has any.
    bool can_add = false, can_dismiss = false;  // Whether --with and --without settle it.
    bool is_chosen = false;                     // The user has left it out, so status will not warn of it.
};

// A risk that --without settles. `how_to_add` continues the cause if --with does so too.
LeftBehind doubt_about(std::string const& name, std::string const& cause, std::string const& how_to_add = {});

enum class MailPlan : std::uint8_t {
    none,
    own_agent,   // The other node gets a mail transfer agent like this node's.
    forwarding,  // The agent moves with the group, and the standby hands its mail to it.
};

// It has only what is new.
struct Plan {
    std::string group = {};
    std::vector<UnitFacts> services = {};
    Texts timers = {};  // And the unit of the cron files.
    Texts cron_files = {};
    Texts databases = {};  // Their units.
    Texts data = {};
    std::vector<FilesSpec> files = {};
    Names packages = {};
    bool adds_accounts = false;
    std::string account_ids = {};       // The attribute of that <accounts>.
    Texts local = {};                   // Logs and caches.
    std::vector<LeftBehind> left = {};  // It may be state, so no test is run.
    Texts notes = {};
    std::vector<ContainerFacts> containers = {};
    Texts images = {};                                // Those that the other node lacks, for the screen.
    Texts renewed = {};                               // These managed containers are copied again.
    std::map<std::string, std::string> volumes = {};  // The data of containers, with the engine's name for it, if any.
    Names numbered = {};                              // The data whose files keep the IDs of their owners.
    std::vector<ServerSetting> settings = {};
    Texts synced = {};                                      // The filesystems of these paths get the mount option `sync`.
    std::map<std::string, std::string> mount_options = {};  // Of the data on a restricted mount.
    std::vector<procedures::NeededLink> links = {};         // The other node lacks them.
    std::map<std::string, std::string> unit_copies = {};    // Each of these links is replaced by a copy of its unit file.
    std::map<std::string, std::string> plain_notes = {};    // For each note that names an option, its text in a form.
    Texts staying = {};                                     // These services run only on this node, and go on doing so.
    Names on_both = {};                                     // The other node runs these services too, or will.
    MailPlan mail = MailPlan::none;
    std::map<std::string, std::string> mail_sources = {};  // By node, the address from which it forwards.

    void add_note(std::string const& start, std::string const& with_option, std::string const& in_form) {
        notes.push_back(start + with_option);
        plain_notes[notes.back()] = start + in_form;
    }
    bool restarts() const {
        return !containers.empty() || !services.empty() || !timers.empty() || !data.empty() || !synced.empty();
    }
    bool changes() const {
        return !renewed.empty() || restarts() || !databases.empty() || !files.empty() || !cron_files.empty() || !settings.empty() ||
               !links.empty() || mail != MailPlan::none;
    }
};

inline constexpr char sync_setting[] = "setting:sync";

enum class Treatment : std::uint8_t { none, local, doubt, files, data };

// What would suit the path, before the configuration and the user's options are considered.
Treatment treatment_of(std::string const& path, PathFacts const& facts);

// Of the entries of Facts::paths at or above the path, the innermost one with the strongest treatment. Otherwise null.
std::pair<std::string const, PathFacts> const* tree_around(Facts const& facts, std::string path);

// `group` need not exist yet.
Plan make_plan(Facts const& facts, ProtectOptions const& requested, Spec const& spec, std::string const& group);

// The application's data, if it needs the mount option `sync` and the user has not declined that.
Texts paths_to_sync(Facts const& facts, ProtectOptions const& requested);

// The directories of all filesystems, <data> and replicated databases.
Texts places_that_follow(Spec const& spec);

// The group with a <container> of this name or former unit, or the group of this name if it has a <container>. Otherwise null.
GroupSpec const* group_of_container(Spec const& spec, std::string const& name);

// The group that has the unit, or null.
GroupSpec const* group_of_unit(Spec const& spec, std::string const& unit);

}  // namespace clusterd::applications
