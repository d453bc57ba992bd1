#include "config/safeguards.hpp"

#include "clusterd/core/model/warm.hpp"
#include "config/attributes.hpp"
#include "config/builder/depends.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/types.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace clusterd {
namespace {

using ResourceNameSet = std::set<std::string>;

std::string mount_point_of(ResourceSpec const& resource) {
    std::string const point = Attributes(resource.attributes).text(is_data(resource) ? "path" : "mount");
    return descriptor_of(resource).mounts && point.starts_with('/') ? plain_path(point) : std::string();
}

// Unlike with_dependents(), this counts the alternatives of an `or`.
ResourceNameSet with_all_above(GroupSpec const& group, ResourceNameSet names) {
    auto const is_known = [&names](std::string const& name) { return names.contains(name); };
    for (std::size_t before = 0; before != names.size();) {
        before = names.size();
        for (ResourceSpec const& each : group.resources)
            if (!is_known(each.name) && std::ranges::any_of(names_in(each.depends), is_known)) names.insert(each.name);
    }
    return names;
}

ResourceNameSet with_all_below(GroupSpec const& group, ResourceNameSet names) {
    for (std::size_t before = 0; before != names.size();) {
        before = names.size();
        for (auto each = group.resources.rbegin(); each != group.resources.rend(); ++each) {
            if (!names.contains(each->name)) continue;
            for (std::string const& name : names_in(each->depends)) names.insert(name);
            if (is_data(*each)) names.insert(Attributes(each->attributes).text("storage"));  // That dependency is added later.
        }
    }
    return names;
}

// A path may stand in a command, an option or a list.
bool names_path_in(std::string_view text, std::string_view directory, bool only_itself = false) {
    constexpr std::string_view separators = " \t'\"=:,;";
    for (std::size_t at = text.find(directory); at != std::string_view::npos; at = text.find(directory, at + 1)) {
        std::size_t end = at + directory.size();
        if (only_itself && text.substr(end).starts_with('/')) ++end;
        if ((at == 0 || separators.find(text[at - 1]) != std::string_view::npos) &&
            (end == text.size() || (text[end] == '/' && !only_itself) || separators.find(text[end]) != std::string_view::npos))
            return true;
    }
    return false;
}

bool uses_path_in(ResourceSpec const& resource, std::string const& directory) {
    Attributes const given(resource.attributes);
    if (resource.type == "file-share") return lies_within(given.text("path"), directory);
    if (resource.type == "filesystem")
        return lies_within(given.text("mount"), directory) || lies_within(given.text("device"), directory);
    return std::ranges::any_of(resource.attributes, [&](auto const& each) { return names_path_in(each.second, directory); });
}

// Whoever uses a directory also uses the filesystems that are mounted below it.
bool uses_path_above(GroupSpec const& group, ResourceSpec const& resource, std::string const& point) {
    if (resource.type == "filesystem") return false;
    if (resource.type == "file-share") {
        std::string const path = Attributes(resource.attributes).text("path");
        return path.starts_with('/') && lies_within(point, plain_path(path));
    }
    for (std::string above = point; above.rfind('/') != 0;) {
        above.erase(above.rfind('/'));
        if (std::ranges::any_of(resource.attributes, [&](auto const& each) { return names_path_in(each.second, above, true); }))
            return true;
    }
    std::vector<std::string> const written = names_in(resource.depends);
    return std::ranges::any_of(group.resources, [&](ResourceSpec const& outer) {
        std::string const outer_point = mount_point_of(outer);
        return !outer_point.empty() && lies_within(point, outer_point) && std::ranges::contains(written, outer.name) &&
               !uses_path_in(resource, outer_point);
    });
}

// A share waits for its own filesystem. Its server must go on serving the others.
bool serves_shares(GroupSpec const& group, ResourceSpec const& service) {
    std::string const unit = Attributes(service.attributes).text("unit");
    return std::ranges::count(find_type("file-share")->server_units, unit) > 0 &&
           std::ranges::count(group.resources, "file-share", &ResourceSpec::type) > 0;
}

// The XML does not say which files a unit or a command uses, so a program that names no filesystem waits for all of them.
ResourceNameSet programs_without_filesystem(GroupSpec const& group) {
    ResourceNameSet filesystems;
    for (ResourceSpec const& each : group.resources)
        if (each.type == "filesystem") filesystems.insert(each.name);
    ResourceNameSet const users = with_all_above(group, filesystems), providers = with_all_below(group, filesystems);
    ResourceNameSet programs;
    for (ResourceSpec const& each : group.resources)
        if (each.type != "file-share" && !users.contains(each.name) && !providers.contains(each.name) &&
            !serves_shares(group, each))
            programs.insert(each.name);
    return programs;
}

// `programs` get the dependency also if they name no path there.
void order_after_filesystem(GroupSpec& group, ResourceSpec const& filesystem, ResourceNameSet const& programs) {
    std::string const point = mount_point_of(filesystem);
    if (point.empty() || point == "/") return;
    ResourceNameSet const earlier = with_all_below(group, {filesystem.name}), later = with_all_above(group, {filesystem.name});
    // All but the other filesystems wait for each <data>, and so for its storage.
    bool const holds_data = std::ranges::any_of(group.resources, [&filesystem](ResourceSpec const& each) {
        return is_data(each) && Attributes(each.attributes).text("storage") == filesystem.name;
    });
    for (ResourceSpec& user : group.resources) {
        if (holds_data && user.type != "filesystem") continue;
        if (!descriptor_of(user).may_use_storage || user.traits.replicated || is_warm(user)) continue;
        if (earlier.contains(user.name) || later.contains(user.name)) continue;
        bool const is_possible = (filesystem.possible[0] || !user.possible[0]) && (filesystem.possible[1] || !user.possible[1]);
        // A filesystem that may fail by itself must not take down those who only might use it.
        bool const is_below = filesystem.affects_group && uses_path_above(group, user, point);
        if (is_possible && (programs.contains(user.name) || uses_path_in(user, point) || is_below))
            also_depend_on(user.depends, filesystem.name);
    }
}

void set_unless_written(ResourceSpec& resource, std::string const& name, char const* value) {
    if (!resource.attributes.contains(name)) resource.attributes[name] = value;
}

void add_habits(ResourceSpec& resource) {
    std::string const unit = Attributes(resource.attributes).text("unit");
    bool const is_unit = resource.type == "service" && !unit.starts_with("clusterd-cron@");
    if ((is_unit && !is_clone(resource)) || (resource.traits.replicated && !resource.traits.agent_replicates))
        set_unless_written(resource, "manual-stop", "hold");
    if ((is_unit && unit.ends_with(".service")) || resource.type == "container" || resource.type == "process")
        set_unless_written(resource, "fault-follows", "restart");
    if (is_data(resource)) set_unless_written(resource, "seal", "yes");
}

// A filesystem that only one node may mount is that node's own.
void mark_group_storage(GroupSpec& group) {
    std::vector<std::string> points;
    for (ResourceSpec& each : group.resources) {
        if (mount_point_of(each).empty() || !each.possible[0] || !each.possible[1]) continue;
        points.push_back(mount_point_of(each));
        if (each.type == "filesystem") each.attributes["group-storage"] = "yes";
    }
    auto const follows = [&points](std::map<std::string, std::string> const& attributes) {
        std::string const path = Attributes(attributes).text("path");
        return std::ranges::any_of(points, [&path](std::string const& point) { return lies_within(path, point); });
    };
    for (ResourceSpec& each : group.resources) {
        if (each.type == "file-share" && follows(each.attributes)) each.attributes["group-storage"] = "yes";
        for (HealthSpec& check : each.health)
            if (check.type == "disk" && follows(check.attributes)) check.attributes["group-storage"] = "yes";
    }
}

}  // namespace

bool is_patient_by_default(std::string_view check_type) {
    constexpr auto types =
        std::to_array<std::string_view>({"tcp", "http", "smb", "nfs", "dns", "redis", "postgres", "mariadb", "command", "exec"});
    return std::ranges::count(types, check_type) > 0;
}

// The administrators log in to the standby with their homes.
bool can_seal_mount_point(Spec const& spec, ResourceSpec const& filesystem) {
    std::string const point = mount_point_of(filesystem);
    if (point.empty() || point == "/home" || objection_to_data_path(point)) return false;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& other : group.resources) {
            std::string const outer = &other == &filesystem ? std::string() : mount_point_of(other);
            if (!outer.empty() && lies_within(point, outer)) return false;
        }
    return true;
}

// The filesystems that hold nothing but <data> have their users already.
void order_after_filesystems(Spec& spec) {
    ResourceNameSet const none;
    for (GroupSpec& group : spec.groups) {
        if (std::ranges::count(group.resources, "filesystem", &ResourceSpec::type) == 0) continue;
        for (ResourceSpec const& each : group.resources)
            if (each.type == "filesystem") order_after_filesystem(group, each, none);
        ResourceNameSet const programs = programs_without_filesystem(group);
        for (ResourceSpec const& each : group.resources)
            if (each.type == "filesystem" && each.affects_group && !lies_within(mount_point_of(each), data_directory))
                order_after_filesystem(group, each, programs);
    }
}

// An NFS client must never meet the address without its export, because its open files would become stale.
void add_safeguards(Spec& spec) {
    for (GroupSpec& group : spec.groups) {
        for (ResourceSpec& resource : group.resources) {
            add_habits(resource);
            if (resource.type == "filesystem" && can_seal_mount_point(spec, resource)) set_unless_written(resource, "seal", "yes");
            resource.traits.only_delays_address =
                resource.type == "file-share" && Attributes(resource.attributes).text("protocol") == "smb";
        }
        mark_group_storage(group);
    }
}

}  // namespace clusterd
