// Collects the clues about an application's paths, and examines the trees. A path in a tree is a clue about the whole tree.
#pragma once

#include "clusterd/features/protect/machine/account_rights.hpp"
#include "clusterd/features/protect/machine/facts.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/ways.hpp"

namespace clusterd::applications {

bool is_on_network_filesystem(std::string const& path);

// What the examination has to know about the rest of the application.
struct Ownership {
    std::set<std::uint32_t> users = {};   // Those of its processes.
    bool has_root_unit = false;           // All processes of one of its units are root's.
    Names changed_files = {};             // Of its packages.
    std::set<std::uint32_t> groups = {};  // Those that its units name.

    // The accounts other than root that can change the file.
    std::vector<ServiceAccount> authors_of(std::string const& file) const;
};

class FoundPaths {
public:
    // Trees at or below `skipped` are not examined, and paths there are no clue about the tree around them.
    FoundPaths(Facts& facts, Texts skipped, Texts protected_places)
        : paths_(facts.paths),
          named_(facts.named),
          settings_files_(facts.settings_files),
          skipped_(std::move(skipped)),
          protected_(std::move(protected_places)) {}

    // Enters each step of the way into Facts::named, and takes nothing. All other functions do that too.
    Way note(std::string const& path, bool is_used, std::string const& stays = {});
    // Both return null if the path is missing or belongs to the machine. A tree that one of the clue's `authors` cannot read is
    // only suspected.
    PathFacts* add_exactly(std::string const& path, Clue clue);
    PathFacts* add(std::string const& path, Clue clue, std::vector<ServiceAccount> authors = {});

    void add_future(std::string const& path);  // A setting will create this part of the configuration.
    void add_written(std::string const& file);
    // Takes the paths and ports in a file of settings or code.
    void add_mentions(std::string_view text, std::vector<ServiceAccount> const& authors = {}, bool is_settings = true);
    void add_commands(std::string_view script) { commands_.merge(commands_in(script)); }
    // Examines the trees that are new or have a stronger clue, and those that their files lead to.
    void examine(Ownership const& ownership);
    // Puts the parts in the place of their tree, and examines them.
    void divide(std::string const& tree, std::map<std::string, Clue> const& parts, Ownership const& ownership);

    Names const& settings_files() const { return settings_files_; }
    Names const& mentioned() const { return mentioned_; }
    std::set<int> const& mentioned_ports() const { return ports_; }
    // The packages of the directories in /usr/share that were added. A web application is such a package.
    Names const& shared_packages() const { return shared_packages_; }
    bool mentions_host() const { return mentions_host_; }
    bool mentions_database(std::string const& type) const { return databases_.contains(type); }
    bool is_skipped(std::string const& path) const;
    // The programs that its own scripts run.
    Names const& commands() const { return commands_; }

private:
    std::string software_root(std::string const& path, Clue& clue);
    void examine_one(std::string const& path, PathFacts& found, Ownership const& ownership);
    void read_texts(Names const& files, Ownership const& ownership);
    bool is_hearsay(std::string const& tree, Clue clue, std::vector<ServiceAccount> const& authors);
    void add_named_setting(std::string const& path, std::vector<ServiceAccount> const& authors);
    void add_link(std::string const& link);
    std::string const& package_of_directory(std::string const& directory);

    std::map<std::string, PathFacts>& paths_;
    std::map<std::string, NamedPath>& named_;
    Names& settings_files_;
    Texts skipped_, protected_;
    Names databases_, mentioned_, shared_packages_, commands_, read_;
    std::set<int> ports_;
    bool mentions_host_ = false;
    std::map<std::string, std::string> packages_of_directories_;
    std::set<std::pair<std::string, Clue>> examined_;
    std::map<std::pair<std::uint32_t, std::string>, bool> readable_;  // By user and tree.
};

// As application_root(), but a person's home directory is shared by several applications.
std::string root_of_path(std::string const& path);

}  // namespace clusterd::applications
