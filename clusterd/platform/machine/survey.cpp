#include "clusterd/platform/machine/survey.hpp"

#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/machine/site_content.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <grp.h>
#include <pwd.h>
#include <algorithm>
#include <filesystem>
#include <functional>
#include <tuple>

namespace clusterd::machine {
namespace {

bool begins_with_any(std::string const& line, std::initializer_list<std::string_view> keys) {
    return std::ranges::any_of(keys, [&line](std::string_view key) { return line.starts_with(key); });
}

bool is_harmless_unit_line(std::string const& line) {
    return begins_with_any(line, {"[", "Description=", "Documentation=", "Nice=", "CPUWeight=", "IOWeight=", "IOScheduling",
                                  "OOMScoreAdjust=", "Syslog", "LogLevelMax=", "LogRateLimit"});
}

// A short start without clients and without a network does not show what these do.
bool is_limit_beyond_trials(std::string const& line) {
    constexpr std::size_t digits_of_ample_limit = 4;
    if (begins_with_any(line, {"LimitNOFILE=", "LimitNPROC=", "TasksMax="}))
        return line.size() - line.find('=') - 1 < digits_of_ample_limit;
    return begins_with_any(line, {"IPAddressDeny=", "PrivateNetwork=", "RestrictNetworkInterfaces=", "MemoryMax=", "MemoryHigh=",
                                  "MemoryLimit=", "CPUQuota=", "RuntimeMaxSec=", "LimitFSIZE=", "ReadOnlyPaths=",
                                  "InaccessiblePaths=", "ProtectSystem=strict", "User=", "Group="});
}

// The worker parses and compares the facts between two heartbeats.
constexpr std::size_t most_facts = 2000;
constexpr std::size_t most_sites = 16;

Fact user_fact(std::string const& name) {
    Fact fact{.kind = FactKind::user, .name = name, .need = Need::all_words, .paired = true};
    passwd const* const user = ::getpwnam(name.c_str());
    if (user == nullptr) return fact;
    std::vector<gid_t> numbers(256);
    int count = static_cast<int>(numbers.size());
    ::getgrouplist(name.c_str(), user->pw_gid, numbers.data(), &count);
    numbers.resize(std::min(numbers.size(), static_cast<std::size_t>(count)));
    std::set<std::string> groups;
    for (gid_t const number : numbers)
        if (group const* const entry = ::getgrgid(number)) groups.insert(entry->gr_name);
    fact.essence = fmt::format("{}", fmt::join(groups, " "));
    fact.value = fmt::format("uid {}, groups {}", user->pw_uid, fact.essence);
    return fact;
}

// "10.11" for "1:10.11.6-0+deb12u1".
std::string release_series(std::string const& version) {
    auto const parts = words_between(version.substr(version.find(':') + 1), ".-+~");
    return parts.size() < 2 ? version : parts[0] + "." + parts[1];
}

// Such a resource may mount a filesystem that the configuration does not name.
bool may_mount_unseen(ResourceSpec const& resource) {
    auto const unit = resource.attributes.find("unit");
    return resource.type == "ocf" || resource.type == "script" || resource.type == "zfs" ||
           (unit != resource.attributes.end() && unit->second.ends_with("mount"));
}

class Surveyor {
public:
    Surveyor(Spec const& spec, std::string const& node) : spec_(spec), own_words_(own_addresses()) {
        own_words_.push_back(node);
        for (GroupSpec const& group : spec.groups) {
            for (std::string const& address : floating_addresses(group))
                std::erase(own_words_, address.substr(0, address.find('/')));
            sets_.insert(sets_.end(), group.files.begin(), group.files.end());
        }
        mounts_ = mount_points(spec);
    }

    Survey run() {
        watch_path(survey_, package_manager().traits.database);
        for (char const* const path : {"/etc/passwd", "/etc/group", "/etc/systemd/system", profile_directory})
            watch_path(survey_, path);
        survey_network(spec_, survey_);
        std::vector<Subject> subjects = find_subjects();
        find_packages(subjects);
        for (Subject& subject : subjects) {
            subject_ = &subject;
            add_packaged_configuration(subject.footprint, owners_);
            add_software();
            add_configuration();
        }
        survey_.unknown.insert(survey_.unknown.end(), unknown_.begin(), unknown_.end());
        return std::move(survey_);
    }

private:
    struct Subject {
        GroupSpec const* group;
        ResourceSpec const* resource;
        Footprint footprint;
    };

    std::vector<Subject> find_subjects() {
        std::vector<Subject> subjects;
        for (GroupSpec const& group : spec_.groups)
            for (ResourceSpec const& resource : group.resources) {
                if (!group.possible[0] || !group.possible[1] || !resource.possible[0] || !resource.possible[1]) continue;
                subjects.push_back({&group, &resource, footprint_of(resource)});
                Footprint& footprint = subjects.back().footprint;
                if (!footprint.is_complete) unknown_.insert({FactKind::package, FactKind::unit, FactKind::file});
                for (std::string const& mount : mounts_)
                    std::erase_if(footprint.programs, [&](std::string const& path) { return lies_within(path, mount); });
            }
        return subjects;
    }

    void find_packages(std::vector<Subject> const& subjects) {
        std::set<std::string> paths;
        for (Subject const& subject : subjects) {
            paths.insert(subject.footprint.programs.begin(), subject.footprint.programs.end());
            paths.insert(subject.footprint.unit_files.begin(), subject.footprint.unit_files.end());
        }
        if (paths.empty()) return;
        auto const owners = package_manager().owners(paths);
        if (owners) owners_ = *owners;
        packages_ = package_manager().installed();
        if (!owners || packages_.empty()) unknown_.insert({FactKind::package, FactKind::file});
    }

    void add(Fact fact) {
        fact.group = subject_->group->name;
        fact.resource = subject_->resource->name;
        if (fact.kind == FactKind::package) fact.installed_ms = packages_.at(fact.name).installed_ms;
        if (!listed_.emplace(fact.kind, fact.name, fact.paired && fact.need == Need::nothing ? "" : fact.group).second) return;
        if (survey_.facts.size() < most_facts)
            survey_.facts.push_back(std::move(fact));
        else
            unknown_.insert(fact.kind);
    }

    void add_package(std::string const& name) {
        auto const main = packages_.find(name);
        if (main == packages_.end()) return;
        // These servers cannot replicate from a newer release series.
        bool const replicates = subject_->resource->type == "mariadb" || subject_->resource->type == "redis";
        // An upgrade may have migrated the data that the other node's program would get.
        bool const has_state =
            subject_->resource->type == "service" && std::ranges::any_of(subject_->group->resources, [](ResourceSpec const& each) {
                return each.type == "data" || each.traits.replicated;
            });
        Need const usual = has_state ? Need::equal : Need::nothing;
        add({FactKind::package, name, main->second.version, replicates ? Need::not_older : usual,
             has_state ? main->second.version : release_series(main->second.version)});
        std::string const& extensions = subject_->footprint.extensions;
        for (auto const& [other, package] : packages_) {
            if (!extensions.empty() && other.starts_with(extensions) && !other.ends_with("-dbgsym") && !other.ends_with("-doc"))
                add({FactKind::package, other, package.version, Need::all_words, "installed"});
            else if (other.starts_with("lib" + main->second.source + "-mod-"))
                add({FactKind::package, other, package.version});
            else if (other != name &&
                     (package.source == main->second.source || std::ranges::count(main->second.depends, other) > 0))
                add({.kind = FactKind::package, .name = other, .value = package.version, .paired = true});
        }
    }

    void add_software() {
        Footprint const& footprint = subject_->footprint;
        for (std::string const& program : footprint.programs) {
            if (owners_.contains(program))
                add_package(owners_.at(program));
            else
                add_file({.kind = FactKind::program, .name = program, .paired = true});
        }
        for (std::string const& unit : footprint.units) watch_path(survey_, "/etc/systemd/system/" + unit + ".d");
        for (std::string const& file : footprint.unit_files) {
            watch_path(survey_, file);
            bool const packaged = owners_.contains(file);
            if (packaged) add_package(owners_.at(file));
            // Generators adapt units to the machine.
            bool const own = !packaged && !file.starts_with("/run/systemd/generator");
            add_file({.kind = FactKind::unit, .name = file, .need = own ? Need::equal : Need::nothing, .paired = packaged});
        }
    }

    void add_configuration() {
        ConfigurationWalk walk = walk_configuration(subject_->footprint, mounts_);
        if (!walk.is_complete) unknown_.insert(FactKind::file);
        for (auto const& [path, file] : walk.files) {
            if (watched_.size() < most_files && watched_.insert(path).second) {
                survey_.watched.push_back(path);
                survey_.stamp += walk.stamps[path];
            }
            Need need = is_dormant(path) || is_snakeoil(path) ? Need::nothing : Need::equal;
            if (comes_from_a_package(path)) need = Need::all_words;
            if (!file.is_directory) add_file({.name = path, .need = need, .paired = file.is_root && file.origin != Origin::usual});
        }
        for (std::string const& path : subject_->footprint.profiles) {
            watch_path(survey_, path);
            add_file({.name = path, .need = Need::nothing});
        }
        for (std::string const& root : walk.document_roots) add_site(root);
        walk.users.insert(subject_->footprint.users.begin(), subject_->footprint.users.end());
        for (std::string const& user : walk.users)
            if (user != "root") add(user_fact(user));
    }

    bool is_kept_equal(std::string const& path) const {
        return std::ranges::any_of(sets_, [&](FilesSpec const& set) { return covers(set, path); });
    }

    void add_site(std::string const& root) {
        auto const admits = [this](std::string const& path) {
            if (is_kept_equal(path) ||
                std::ranges::any_of(mounts_, [&](std::string const& mount) { return lies_within(path, mount); }))
                return false;
            watch_path(survey_, path);
            return true;
        };
        if (++sites_ > most_sites || !admits(root)) return;
        std::vector<std::string> words = own_words_;
        for (NodeSpec const& node : spec_.nodes) words.push_back(node.name);
        // One node's name may be a part of the other's.
        std::ranges::sort(words, std::greater());
        SiteContent const site = list_site(root, words, admits);
        std::error_code error;
        add({.name = root,
             .value = std::filesystem::exists(root, error) ? digest_of(fmt::format("{}", fmt::join(site.lines, "\n"))) : "",
             .need = std::ranges::any_of(subject_->group->resources, may_mount_unseen) ? Need::nothing : Need::equal,
             .essence = site.essence,
             .paired = true});
    }

    void add_file(Fact fact) {
        if (is_kept_equal(fact.name)) return;
        std::error_code error;
        auto const size = std::filesystem::file_size(fact.name, error);
        if (error) return add(std::move(fact));
        auto const read = os::read_file(fact.name, 64U << 20U);
        std::string text = read ? *read : std::to_string(size);
        bool const is_text = size <= longest_text && text.find('\0') == std::string::npos;
        auto lines = effective_lines(fact.name, is_text ? text : "");
        fact.value = digest_of(is_text ? fmt::format("{}", fmt::join(lines, "\n")) : text);
        if (fact.kind == FactKind::unit) std::erase_if(lines, is_harmless_unit_line);
        if (is_text) text = without_words(fmt::format("{}", fmt::join(lines, "\n")), own_words_);
        // A server misses even an empty file if its configuration names that file.
        if (!text.empty() || fact.paired) fact.essence = fact.need == Need::all_words ? "present" : digest_of(text);
        // The limits get a second word, because a passed trial covers everything else.
        std::erase_if(lines, std::not_fn(is_limit_beyond_trials));
        if (fact.kind == FactKind::unit && !lines.empty())
            fact.essence += " " + digest_of(fmt::format("{}", fmt::join(lines, "\n")));
        add(std::move(fact));
    }

    Spec const& spec_;
    std::vector<std::string> own_words_;  // This machine's name and addresses.
    std::vector<std::string> mounts_;
    std::vector<FilesSpec> sets_;
    std::map<std::string, std::string> owners_;
    std::map<std::string, Package> packages_;
    Subject const* subject_ = nullptr;
    std::set<std::tuple<FactKind, std::string, std::string>> listed_;
    std::set<std::string> watched_;
    std::set<FactKind> unknown_;
    std::size_t sites_ = 0;
    Survey survey_;
};

}  // namespace

void watch_path(Survey& survey, std::string const& path) {
    survey.watched.push_back(path);
    survey.stamp += stamp_of(path);
}

std::vector<std::string> mount_points(Spec const& spec) {
    std::vector<std::string> mounts;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (auto const mount = resource.attributes.find("mount");
                mount != resource.attributes.end() && mount->second.starts_with('/'))
                mounts.push_back(mount->second);
    return mounts;
}

Survey survey_machine(Spec const& spec, std::string const& node) {
    return Surveyor(spec, node).run();
}

Contents read_contents(Contents wanted) {
    std::size_t room = 256U << 10U;
    for (FileLines& file : wanted.files) {
        std::error_code error;
        if (std::filesystem::is_directory(file.path, error)) {
            file.shown = true;
            file.lines = list_site(file.path, {}, [](std::string const&) { return true; }).lines;
            continue;
        }
        auto const text =
            std::filesystem::exists(file.path, error) ? os::read_file(file.path, room) : Result<std::string>(std::string());
        file.shown = text && text->find('\0') == std::string::npos && text->find("-----BEGIN ") == std::string::npos &&
                     !file.path.ends_with(".key");
        if (!file.shown) continue;
        file.lines = effective_lines(file.path, *text);
        room -= text->size();
    }
    return wanted;
}

}  // namespace clusterd::machine
