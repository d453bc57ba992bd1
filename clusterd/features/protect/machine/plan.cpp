#include "clusterd/features/protect/machine/plan.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/protect/machine/database_paths.hpp"
#include "clusterd/features/protect/machine/host_names.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "config/attributes.hpp"
#include "config/edit/edits.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/layouts.hpp"
#include "config/resource_types/data.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::applications {
namespace {

// A larger tree of code is kept as data. That makes it a mount, which an installer such as npm cannot rename.
constexpr std::int64_t most_entries_as_files = 20'000;
constexpr std::int64_t most_bytes_as_files = 256 << 20;
constexpr char const* hearsay_reason =
    "only a file that the application can change names it, and the application cannot read all of it";

// The path is the application's, and is neither a log nor a cache.
Treatment treatment_of_own(Zone zone, PathFacts const& facts) {
    using enum Treatment;
    bool const is_large =
        facts.entries > most_entries_as_files || std::max(facts.bytes, facts.apparent_bytes) > most_bytes_as_files;
    Treatment const as_code = (is_large || (facts.has_unnamed_owner && zone == Zone::state)) && facts.is_directory ? data : files;
    if (facts.clue == Clue::configured) return as_code;
    if (facts.clue == Clue::written && (zone != Zone::settings || (facts.is_hinted && facts.is_directory))) return data;
    if (zone == Zone::state && facts.is_directory && facts.is_writable) return data;
    return facts.has_local_files && (zone == Zone::state || facts.clue >= Clue::used) ? as_code : none;
}

Treatment treatment_of_mounted(Zone zone, PathFacts const& facts) {
    if (facts.is_local || facts.is_remote) return Treatment::local;
    return facts.is_volume ? Treatment::data : treatment_of_own(zone, facts);
}

class Planner {
public:
    Planner(Facts const& facts, ProtectOptions const& requested, Spec const& spec, std::string const& group)
        : facts_(facts),
          requested_(requested),
          spec_(spec),
          plan_{.group = group, .packages = facts.packages, .notes = facts.advice} {}

    Plan run() {
        for (UnitFacts const& unit : facts_.units) plan_unit(unit);
        for (ServerFacts const& server : facts_.servers) plan_server(server);
        for (ClientFacts const& client : facts_.clients) plan_client(client);
        for (ContainerFacts const& container : facts_.containers)
            if (!container.is_managed) plan_.containers.push_back(container);
        for (auto const& [name, reason] : facts_.doubts) doubt(name, reason);
        plan_paths();
        plan_surroundings();
        plan_logins();
        if (!plan_.services.empty() && plan_.data.empty() && plan_.databases.empty() && plan_.left.empty() && !has_data_ &&
            !facts_.is_stateless)
            plan_.add_note("No data was found. If the application keeps any, add ", "'--with PATH'.", "its path.");
        for (ServerSetting const& setting : facts_.settings)
            if (std::ranges::count(requested_.without, setting.name) == 0) plan_.settings.push_back(setting);
        for (JobFacts const& job : facts_.jobs) plan_job(job);
        if (!plan_.cron_files.empty() && group_of_unit(spec_, cron_unit_of(plan_.group)) == nullptr)
            plan_.timers.push_back(cron_unit_of(plan_.group));
        if (GroupSpec const* const group = find_group(spec_, plan_.group))
            for (ResourceSpec const& each : group->resources)
                if (each.type == "process" || each.type == "script" || each.type == "ocf")
                    leave(each.name, "this resource of the group is not a unit, so its state is not known");
        for (std::string const& name : requested_.without)
            if (name.starts_with('/') && !matched_.contains(name) && !requested_.remembered.contains(name))
                plan_.add_note("", "--without " + name + " matches no entry of this plan.", name + " is left out.");
        std::erase_if(plan_.packages, [this](std::string const& name) {
            return std::ranges::count(requested_.without, std::string(package_prefix) + name) > 0;
        });
        return plan_;
    }

private:
    bool is_left_out(std::string const& name) {
        auto const given = std::ranges::find_if(requested_.without, [&name](std::string const& each) {
            return each.starts_with('/') ? lies_within(name, each) : editing::unit_name(each) == editing::unit_name(name);
        });
        if (given != requested_.without.end()) matched_.insert(*given);
        return given != requested_.without.end();
    }

    void leave(std::string const& name, std::string reason) { plan_.left.push_back({name, std::move(reason)}); }

    // The user can settle a doubt.
    void doubt(std::string const& name, std::string const& reason, std::string const& how_to_add = {}) {
        if (is_left_out(name)) return;
        plan_.left.push_back(doubt_about(name, reason, how_to_add));
        // The command refuses to leave out a unit that it names.
        plan_.left.back().can_dismiss = std::ranges::count(requested_.units, name, editing::unit_name) == 0;
    }

    void leave_by_choice(std::string const& name, char const* what) {
        plan_.left.push_back(
            {.name = name, .reason = fmt::format("you have left this {} out", what), .can_add = true, .is_chosen = true});
    }

    void plan_accounts() {
        GroupSpec const* const group = find_group(spec_, plan_.group);
        plan_.adds_accounts = facts_.followers && !is_left_out(accounts_entry) &&
                              (group == nullptr || std::ranges::count(group->resources, "accounts", &ResourceSpec::type) == 0);
        if (plan_.adds_accounts) plan_.account_ids = facts_.followers->ids;
    }

    void plan_logins() {
        for (auto const& [home, user] : facts_.ssh_homes)
            if (is_planned(home))
                plan_.notes.push_back(
                    fmt::format("{} has ssh keys, so it grants logins as {} on the node that has the group.", home, user));
        plan_accounts();
        if (!facts_.people.empty())
            doubt(facts_.login_rules,
                  fmt::format("it can log in Unix users, such as {}, whose passwords do not follow. Set them on the other node too",
                              facts_.people.begin()->second));
    }

    void plan_unit(UnitFacts const& unit) {
        if (!unit.has_processes && !unit.is_pulled_in)
            doubt(unit.name, "it has no process that could be watched, so its state may be incomplete");
        if (group_of_unit(spec_, unit.name) != nullptr) return;
        plan_.services.push_back(unit);
        if (!unit.reason.empty())
            plan_.add_note(fmt::format("{} moves too, because {}. To keep it here, {}", unit.name, unit.reason,
                                       unit.is_client ? "give it the group's address, and " : ""),
                           "add '--without " + unit.name + "'.", "clear its tick box.");
        std::string const address = requested_.address.substr(0, requested_.address.find('/'));
        auto const is_reached = [&address](auto const& listener) {
            return listener.first.empty() || listener.first == "0.0.0.0" || listener.first == address;
        };
        if (std::ranges::count(facts_.settings, unit.name, &ServerSetting::unit) > 0) return;  // They may change where it listens.
        bool const has_client = std::ranges::any_of(facts_.units, [&unit](UnitFacts const& other) {
            return other.reason.ends_with(" " + unit.name) || std::ranges::count(other.needs, unit.name) > 0;
        });
        if (unit.port == 0 && unit.reason.empty() && !has_client && unit.udp_ports.empty() &&
            std::ranges::none_of(unit.listeners, is_reached))
            plan_.notes.push_back(fmt::format(
                "{} has no TCP port on {} now, so only its processes are checked. Check where it listens.", unit.name, address));
    }

    // systemd must know the unit on the standby too, and at boot.
    void plan_unit_copy(UnitFacts const& unit) {
        std::string const copy = "/etc/systemd/system/" + unit.name;
        if (std::ranges::none_of(plan_.data, [&unit](std::string const& data) { return lies_within(unit.linked_file, data); }))
            return;
        plan_.unit_copies[copy] = unit.linked_file;
        plan_files(copy, {});
        plan_.notes.push_back(fmt::format(
            "{} becomes a copy of {}, because only one node has the data. From now on, edit the copy.", copy, unit.linked_file));
    }

    void plan_server(ServerFacts const& server) {
        if (server.group == plan_.group || server.is_unrelated) return;
        if (!server.group.empty()) {
            if (server.is_used) doubt(server.unit, "the application uses it, but it moves with the group " + server.group);
        } else if (!server.is_used) {
            doubt(server.unit, "the application's settings name such a database, but it was not seen to use this one",
                  ". If it does, name the database as a further unit");
        } else if (server.database.empty()) {
            doubt(server.unit, "the application uses this server", ". To protect it too, name it as a further unit");
        } else if (is_left_out(server.unit)) {
            leave_by_choice(server.unit, "database");
        } else {
            plan_.databases.push_back(server.unit);
            plan_.packages.insert(server.packages.begin(), server.packages.end());
        }
    }

    // After a move, it would find no server, or a read-only one.
    void plan_client(ClientFacts const& client) {
        if (client.is_monitor) return;
        if (!client.group.empty())
            return doubt(client.unit, fmt::format("{}, but it moves with the group {}", client.reason, client.group));
        if (is_left_out(client.unit))
            return plan_.notes.push_back(
                fmt::format("{} stays here, although {}. Give it the group's address.", client.unit, client.reason));
        doubt(client.unit, client.reason + ", but would stay here. Give it the group's address", ", or name it as a further unit");
    }

    // True if the configuration already decides what happens to the path.
    bool is_taken(std::string const& path, Treatment treatment) {
        for (GroupSpec const& group : spec_.groups) {
            for (ResourceSpec const& resource : group.resources) {
                std::string const mount = Attributes(resource.attributes).text(resource.traits.replicated ? "data" : "mount");
                if (mount.empty() || !(lies_within(path, mount) || lies_within(mount, path))) continue;
                if (group.name != plan_.group || !lies_within(path, mount))
                    doubt(path, fmt::format("it overlaps {} of the group {}", mount, group.name));
                return true;
            }
            for (FilesSpec const& files : group.files) {
                if (!lies_within(path, files.path) && !lies_within(files.path, path)) continue;
                if (treatment == Treatment::data || !lies_within(path, files.path))
                    doubt(path, fmt::format("it overlaps the <files> element {}. Remove that to protect all of it", files.name));
                return true;
            }
        }
        return false;
    }

    bool is_planned(std::string const& path) const {
        return std::ranges::any_of(plan_.data, [&path](std::string const& each) { return lies_within(path, each); }) ||
               std::ranges::any_of(plan_.files, [&path](FilesSpec const& each) { return lies_within(path, each.path); });
    }

    static std::string obstacle_to_data(std::string const& path, PathFacts const& found) {
        if (!found.is_directory)
            return "the application writes to it, but only a directory can be protected as data. Give the file a directory of its "
                   "own";
        return objection_to_data_path(path).value_or(found.obstacle);
    }

    void plan_files(std::string const& path, FilesSpec files) {
        files.path = path;
        files.reload.clear();
        if (auto const objection = objection_to_path(path, files.exclude)) return doubt(path, *objection);
        plan_.files.push_back(std::move(files));
    }

    void plan_path(std::string const& path, PathFacts const& found) {
        Treatment const treatment = treatment_of(path, found);
        has_data_ = has_data_ || treatment == Treatment::data;
        if (treatment == Treatment::none || is_planned(path)) return;
        if (treatment != Treatment::local && !database_of_path(facts_, plan_, path).empty()) return;
        if (found.is_remote && !is_taken(path, treatment))
            plan_.notes.push_back(path + " is on a network filesystem. Mount it on the other node too.");
        if (treatment == Treatment::local) return plan_.local.push_back(path);
        if (is_taken(path, treatment)) return;
        if (treatment == Treatment::doubt)
            return doubt(path, found.is_hearsay ? hearsay_reason : "it may hold state",
                         fmt::format(". To protect it, add '--with {}'", path));
        if (is_left_out(path)) {
            if (treatment == Treatment::data) return leave_by_choice(path, "data");
            return plan_.local.push_back(path);
        }
        if (!found.other_user.empty())
            return plan_.left.push_back({path, found.other_user + " writes there. To protect both, name it as a further unit",
                                         found.other_user + " writes there. To protect both, add that service to the plan"});
        if (treatment == Treatment::files) return plan_files(path, found.files);
        if (std::string const obstacle = obstacle_to_data(path, found); !obstacle.empty()) return leave(path, obstacle);
        plan_.data.push_back(path);
        if (found.is_of_container) plan_.volumes[path] = found.volume;
        auto const overlaps = [&path](std::string const& each) { return lies_within(each, path) || lies_within(path, each); };
        if (found.is_of_container || std::ranges::any_of(facts_.numbered, overlaps)) plan_.numbered.insert(path);
    }

    // A directory comes before what is in it.
    void plan_paths() {
        for (auto const& [path, found] : facts_.paths) plan_path(path, found);
        for (UnitFacts const& unit : facts_.units) plan_unit_copy(unit);
    }

    void plan_sibling(SiblingFacts const& sibling) {
        auto const& [path, tree, owner, stays] = sibling;
        if (stays) is_left_out(path);
        if (std::ranges::none_of(plan_.data, [&sibling](std::string const& data) { return lies_within(data, sibling.tree); }))
            return;
        if (stays) return plan_.notes.push_back(fmt::format("{} stays here, because it belongs to {}.", path, owner));
        std::string const cause = fmt::format("it belongs to {}, but would move with {}", owner, tree);
        plan_.left.push_back({.name = path,
                              .reason = fmt::format("{}. To accept that, add '--with {}'. To keep it here, add '--without {}'. The "
                                                    "application's directories beside it then become separate mounts",
                                                    cause, tree, path),
                              .cause = cause,
                              .can_dismiss = true});
    }

    void plan_surroundings() {
        for (SiblingFacts const& sibling : facts_.siblings) plan_sibling(sibling);
        for (std::string const& path : facts_.named_after_host)
            doubt(path, fmt::format("it has this node's name, so the application may start empty on the other node. {}",
                                    host_name_remedy));
    }

    void plan_job(JobFacts const& job) {
        if (group_of_unit(spec_, job.name) != nullptr) return;
        if (!job.obstacle.empty()) return doubt(job.name, job.obstacle);
        if (is_left_out(job.name)) return plan_.local.push_back(job.name);
        bool const is_cron = job.name.starts_with('/');
        Texts paths = job.files;
        if (is_cron) paths.push_back(job.name);
        if (is_cron && is_taken(job.name, Treatment::files) && !job.lacks_guard) return;
        for (std::string const& path : paths)
            if (!is_planned(path) && !is_taken(path, Treatment::files)) plan_files(path, {});
        (is_cron ? plan_.cron_files : plan_.timers).push_back(job.name);
        if (!job.package.empty()) plan_.packages.insert(job.package);
        plan_.packages.insert(job.plugins.begin(), job.plugins.end());
    }

    Facts const& facts_;
    ProtectOptions const& requested_;
    Spec const& spec_;
    Plan plan_;
    Names matched_;
    bool has_data_ = false;  // It may be protected already.
};

}  // namespace

LeftBehind doubt_about(std::string const& name, std::string const& cause, std::string const& how_to_add) {
    return {.name = name,
            .reason = fmt::format("{}{}. If that does not matter, add '--without {}'", cause, how_to_add, name),
            .cause = cause,
            .can_add = !how_to_add.empty(),
            .can_dismiss = true};
}

Treatment treatment_of(std::string const& path, PathFacts const& facts) {
    using enum Treatment;
    Zone const zone = zone_of(path);
    if (facts.is_of_container) return treatment_of_mounted(zone, facts);
    if (facts.is_wanted) return zone == Zone::settings || !facts.is_directory ? files : data;
    if (zone == Zone::machine || !facts.other_package.empty()) return none;
    if (facts.is_local || (zone == Zone::log && !facts.is_data_by_profile()) ||
        (zone == Zone::cache && facts.clue < Clue::configured))
        return facts.clue >= Clue::used ? local : none;
    if (facts.is_remote) return facts.clue >= Clue::mentioned ? local : none;
    if (facts.clue == Clue::mentioned && !facts.other_user.empty()) return none;
    bool const is_personal = lies_within(path, "/root") || lies_within(path, "/home");
    if (facts.clue == Clue::suspected || (facts.clue == Clue::mentioned && is_personal)) return zone == Zone::state ? doubt : none;
    return treatment_of_own(zone, facts);
}

std::pair<std::string const, PathFacts> const* tree_around(Facts const& facts, std::string path) {
    std::pair<std::string const, PathFacts> const* tree = nullptr;
    for (; path.starts_with('/'); path.erase(path.rfind('/'))) {
        auto const found = facts.paths.find(path);
        if (found == facts.paths.end()) continue;
        if (tree == nullptr || treatment_of(found->first, found->second) > treatment_of(tree->first, tree->second)) tree = &*found;
    }
    return tree;
}

Texts paths_to_sync(Facts const& facts, ProtectOptions const& requested) {
    Texts paths;
    if (!facts.needs_sync || std::ranges::count(requested.without, sync_setting) > 0) return paths;
    for (auto const& [path, found] : facts.paths)
        if (treatment_of(path, found) == Treatment::data) paths.push_back(path);
    return paths;
}

Texts places_that_follow(Spec const& spec) {
    Texts places;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            Attributes const given(resource.attributes);
            std::string const cluster = resource.type == "postgres" ? given.text("cluster") : "";
            std::string const place = given.text(resource.traits.replicated ? "data" : "mount",
                                                 cluster.empty() ? "" : layouts::DebianCluster::named(cluster).usual_data());
            if (place.starts_with('/')) places.push_back(place);
        }
    return places;
}

GroupSpec const* group_of_container(Spec const& spec, std::string const& name) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (Attributes const given(resource.attributes);
                resource.type == "container" &&
                (group.name == name || given.text("container") == name || given.text("former-unit") == editing::unit_name(name)))
                return &group;
    return nullptr;
}

GroupSpec const* group_of_unit(Spec const& spec, std::string const& unit) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.type == "service" && Attributes(resource.attributes).text("unit") == unit) return &group;
    return nullptr;
}

Plan make_plan(Facts const& facts, ProtectOptions const& requested, Spec const& spec, std::string const& group) {
    return Planner(facts, requested, spec, group).run();
}

}  // namespace clusterd::applications
