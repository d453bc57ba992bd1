#include "clusterd/features/protect/machine/siblings.hpp"

#include "clusterd/features/protect/machine/mentions.hpp"
#include "clusterd/features/protect/machine/plan.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <pwd.h>
#include <algorithm>

namespace clusterd::applications {
namespace {

constexpr std::size_t most_divided_entries = 100;

struct stat status_of_entry(std::string const& path) {
    struct stat status{};
    if (::lstat(path.c_str(), &status) != 0) status = {};
    return status;
}

// A name such as /srv/shop already says that the tree is one application's.
bool is_common_place(std::string const& tree) {
    return tree.rfind('/') == 0 || matches_any({"/var/www", "/srv/www", "/srv/data", "/mnt/*", "/media/*"}, tree);
}

// An idle service has only its unit file. A job, such as a backup, may name the application's own directories.
std::string other_unit_naming(std::string const& directory, Names const& own_units) {
    for (std::string const& file : machine::paths_matching("/etc/systemd/system/*.service")) {
        std::string const text = machine::text_of_file(file), unit = file_name_of(file);
        if (own_units.contains(unit) || text.find("\nWantedBy=") == std::string::npos || text.find("oneshot") != std::string::npos)
            continue;
        if (std::ranges::any_of(paths_in(text), [&directory](std::string const& path) { return lies_within(path, directory); }))
            return unit;
    }
    return {};
}

// Who owns a directory says nothing if two applications share an account. The result has the paths that the other's settings name.
std::map<std::string, std::string> paths_of_namesakes(Facts const& facts, SiblingMarks const& marks) {
    std::map<std::string, std::string> units;
    for (std::string const& file : machine::paths_matching("/etc/systemd/system/*.target.wants/*.service")) {
        std::string const unit = file_name_of(file), text = machine::text_of_file(file);
        auto const runs_as = [&text](std::uint32_t id) {
            passwd const* const user = ::getpwuid(id);
            return user != nullptr && text.find(fmt::format("\nUser={}\n", user->pw_name)) != std::string::npos;
        };
        if (marks.units.contains(unit) || text.find("oneshot") != std::string::npos || std::ranges::none_of(facts.users, runs_as))
            continue;
        for (std::string const& path : mentions_of_unit(marks.inventory, unit).paths) units[path] = unit;
    }
    return units;
}

class TreeDivision {
public:
    TreeDivision(std::string tree, Facts const& facts, FoundPaths const& paths, SiblingMarks const& marks)
        : tree_(std::move(tree)), facts_(facts), paths_(paths), marks_(marks), namesakes_(paths_of_namesakes(facts, marks)) {
        bool const is_roots = status_of_entry(tree_).st_uid == 0;
        std::string const name = file_name_of(tree_), package = marks.inventory.packages.contains(name) ? name : package_of(tree_);
        is_lent_ = is_roots && lies_within(tree_, "/var/lib") && !package.empty() && !marks.packages.contains(package);
        // Apache's stock settings name /var/www.
        is_common_ = is_roots && (is_lent_ || is_common_place(tree_));
        if ((is_common_ || !namesakes_.empty()) && (!is_named_whole() || tree_ == "/var/www"))
            sort_entries(tree_, is_lent_ ? 2 : 1);
    }

    std::vector<SiblingFacts> const& siblings() const { return siblings_; }

    bool is_wanted() const {
        auto const is_left_out = [this](SiblingFacts const& each) { return std::ranges::count(marks_.without, each.path) > 0; };
        if (std::ranges::all_of(siblings_, is_left_out)) return true;
        Texts data;
        std::ranges::copy_if(own_, std::back_inserter(data), [this](std::string const& each) { return may_be_data(each); });
        return !is_named_whole() && data.size() == 1 && S_ISDIR(status_of_entry(data.front()).st_mode);
    }

    // The application's entries. The rest of another package's tree is that package's.
    std::map<std::string, Clue> parts() const {
        std::map<std::string, Clue> parts;
        for (std::string const& path : own_)
            if (is_touched(path))
                parts[path] = facts_.paths.at(tree_).clue;
            else if (!is_lent_ || may_be_data(path))
                parts[path] = Clue::used;
        return parts;
    }

private:
    bool is_named_whole() const { return paths_.mentioned().contains(tree_); }

    bool is_touched(std::string const& path) const {
        auto const below = facts_.named.lower_bound(path + "/");
        return facts_.named.contains(path) || (below != facts_.named.end() && lies_within(below->first, path));
    }

    bool may_be_data(std::string const& path) const {
        return is_touched(path) || facts_.users.contains(status_of_entry(path).st_uid);
    }

    std::string package_named(std::string const& name) const {
        auto const is_its_own = [&](std::string const& package) { return package.starts_with(name); };
        if (std::ranges::any_of(marks_.packages, is_its_own)) return {};
        for (auto const& [package, described] : marks_.inventory.packages)
            if (package == name || described.source == name) return "the package " + name;
        return {};
    }

    // The directory itself is among the application's paths, merely because its account owns it.
    std::string namesake_in(std::string const& directory) const {
        auto const is_inside = [&directory](std::string const& path) { return lies_within(path, directory); };
        auto const below = facts_.named.lower_bound(directory + "/");
        if (std::ranges::any_of(paths_.mentioned(), is_inside) || (below != facts_.named.end() && is_inside(below->first)))
            return {};
        auto const named = std::ranges::find_if(namesakes_, [&is_inside](auto const& entry) { return is_inside(entry.first); });
        return named == namesakes_.end() ? "" : named->second;
    }

    std::string owner_of_sibling(std::string const& path, std::set<uid_t> const& authors) const {
        struct stat const status = status_of_entry(path);
        if (!S_ISDIR(status.st_mode)) return {};
        if (std::string unit = namesake_in(path); !unit.empty()) return unit;
        if (!is_common_ || is_touched(path)) return {};
        if (is_lent_) return package_named(file_name_of(path));
        auto const may_write = [&](std::uint32_t user) { return ServiceAccount{user, facts_.groups}.can_change(path); };
        if (std::ranges::any_of(facts_.users, may_write)) return {};
        if (status.st_uid == 0 || authors.contains(status.st_uid)) return other_unit_naming(path, marks_.units);
        passwd const* const user = ::getpwuid(status.st_uid);
        return user != nullptr ? fmt::format("the account {}", user->pw_name) : "";
    }

    // Returns whether the directory has a sibling. Otherwise it adds nothing.
    bool sort_entries(std::string const& directory, int levels) {
        Texts entries;
        std::set<uid_t> authors;  // They own something that the application uses, as an account that deploys it does.
        for (std::string const entry : unit_files::entries_of_directory(directory)) {
            if (file_name_of(entry) != "lost+found") entries.push_back(entry);
            if (is_touched(entry)) authors.insert(status_of_entry(entry).st_uid);
        }
        if (entries.size() > most_divided_entries) return false;
        std::size_t const known_siblings = siblings_.size(), known_parts = own_.size();
        for (std::string const& entry : entries) {
            bool const may_be_mixed = levels > 1 && is_touched(entry) && !paths_.mentioned().contains(entry) &&
                                      !paths_.is_skipped(entry) && S_ISDIR(status_of_entry(entry).st_mode);
            if (std::string owner = owner_of_sibling(entry, authors); !owner.empty())
                siblings_.push_back({entry, tree_, std::move(owner)});
            else if (!may_be_mixed || !sort_entries(entry, levels - 1))
                own_.push_back(entry);
        }
        if (siblings_.size() == known_siblings) own_.resize(known_parts);
        return siblings_.size() > known_siblings;
    }

    std::string const tree_;
    Facts const& facts_;
    FoundPaths const& paths_;
    SiblingMarks const& marks_;
    std::map<std::string, std::string> const namesakes_;
    bool is_common_ = false;  // Its name does not say that it is one application's.
    bool is_lent_ = false;    // Another package provides the tree for several applications, as dbconfig-common does.
    std::vector<SiblingFacts> siblings_;
    Texts own_;
};

}  // namespace

void spare_siblings(Facts& facts, FoundPaths& paths, Ownership const& ownership, SiblingMarks const& marks) {
    Texts trees;
    for (auto const& [path, found] : facts.paths)
        if (treatment_of(path, found) == Treatment::data && !found.is_wanted && !found.is_hinted && !found.is_declared &&
            path == application_root(path) && !paths.is_skipped(path))
            trees.push_back(path);
    for (std::string const& tree : trees) {
        TreeDivision const division(tree, facts, paths, marks);
        if (division.siblings().empty()) continue;
        bool const is_divided = division.is_wanted();
        for (SiblingFacts const& each : division.siblings()) facts.siblings.push_back({each.path, tree, each.owner, is_divided});
        if (is_divided) paths.divide(tree, division.parts(), ownership);
    }
}

}  // namespace clusterd::applications
