// The descriptor of the resource type <data>. It derives the attributes `mount` and `device` of the bind mount, and the
// dependencies.
#include "config/resource_types/data.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "config/attributes.hpp"
#include "config/builder/depends.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/layouts.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/resource_types/mount_restrictions.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>

namespace clusterd {
namespace {

// The name of a home must fit a file name, also with the suffix of a home that was set aside.
constexpr std::size_t longest_home_name = 200;
constexpr std::size_t most_data_directories = 64;

// Nothing at or below these paths is an application's data.
constexpr auto machine_directories =
    std::to_array<std::string_view>({"/proc",           "/sys",         "/dev",          "/run",          "/var/run",
                                     "/var/lock",       "/boot",        "/bin",          "/sbin",         "/lib",
                                     "/lib64",          "/usr/bin",     "/usr/sbin",     "/usr/lib",      "/usr/lib64",
                                     "/usr/libexec",    "/etc/ssh",     "/etc/systemd",  "/var/lib/apt",  "/var/lib/dpkg",
                                     "/var/lib/rpm",    "/var/lib/dnf", "/var/lib/dbus", "/var/lib/drbd", "/var/lib/systemd",
                                     "/var/log/journal"});
// These hold the files of many programs, but a directory below them may belong to one.
constexpr auto common_directories = std::to_array<std::string_view>(
    {"/root", "/tmp", "/var/tmp", "/var/cache", "/var/spool", "/usr/local", "/usr/share", "/var/lib/private", "/var/log/private",
     "/var/cache/private", "/var/lib/docker", "/var/lib/containers"});
constexpr auto cluster_directories =
    std::to_array<std::string_view>({"/etc/clusterd", "/var/lib/clusterd", data_directory, "/var/lib/clusterd-procedures"});

bool paths_overlap(std::string_view first, std::string_view second) {
    return lies_within(first, second) || lies_within(second, first);
}

void validate_data(ElementValidation const& element) {
    if (element.given.given("path"))
        if (auto const objection = objection_to_data_path(plain_path(element.given.text("path"))))
            element.attribute_error("path", *objection);
    if (element.given.given("max-loss") && element.given.given("storage") && element.given.text("storage") != copy_storage)
        element.attribute_error("max-loss", "a filesystem loses no flushed write; remove the attribute");
    if (std::string const options = element.given.text("options");
        element.given.given("options") && options != "defaults" &&
        std::popcount(attributes_of_restrictions(options)) != std::ranges::count(options, ',') + 1)
        element.attribute_error("options",
                                "write defaults, or some of ro, nosuid, nodev, noexec and nosymfollow, separated by commas");
}

// The directory in which another resource keeps its files, or empty.
std::string directory_claimed_by(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    if (is_data(resource)) return given.text("path");
    if (resource.type == "postgres" && !given.text("cluster").empty())
        return layouts::DebianCluster::named(given.text("cluster")).usual_data();
    return given.text(resource.traits.replicated ? "data" : "mount");
}

void refuse_overlaps(Spec const& spec, ResourceSpec const& data, Validation& file) {
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& other : group.resources) {
            if (is_data(other) && other.line > data.line) continue;  // The later of two elements gets the error.
            std::string const directory = directory_claimed_by(other);
            if (&other == &data || directory.empty() || !paths_overlap(data_path_of(data), plain_path(directory))) continue;
            char const* const fact = other.traits.replicated ? "the database replicates itself" : "already moves with its group";
            return file.error(data, fmt::format("attribute 'path': it overlaps {} of {} at {}, which {}; choose another path",
                                                quoted(directory), other.name, file.place(other.line), fact));
        }
    }
}

void derive_mount(GroupSpec const& group, ResourceSpec& data, Validation& file) {
    std::string const path = plain_path(Attributes(data.attributes).text("path"));
    std::string const storage = Attributes(data.attributes).text("storage");
    std::string volume;
    data.traits.copied = storage == copy_storage;
    if (!data.traits.copied) {
        auto const filesystem = std::ranges::find(group.resources, storage, &ResourceSpec::name);
        if (filesystem != group.resources.end() && filesystem->type == "filesystem") {
            volume = Attributes(filesystem->attributes).text("mount");
            also_depend_on(data.depends, storage);
        } else if (!storage.empty()) {
            file.error(data, fmt::format("attribute 'storage': the group {} has no <filesystem> named {}; name one, or use "
                                         "storage=\"copy\". 'clusterctl add data' can also create a mirror",
                                         group.name, quoted(storage)));
        }
        data.attributes.erase("max-loss");
    } else {
        data.replication.max_loss = Attributes(data.attributes).duration("max-loss", std::chrono::seconds(30));
    }
    data.attributes["path"] = path;
    data.attributes["mount"] = path;
    if (path.starts_with('/')) data.attributes["device"] = data_home_on(volume, path) + "/" + std::string(data_files_folder);
}

bool may_use_data(ResourceSpec const& resource) {
    return descriptor_of(resource).may_use_storage && !descriptor_of(resource).mounts && !resource.traits.replicated;
}

// An agent or a script below a filesystem provides the storage. Any other program that starts first would miss its data.
void order_users_after(GroupSpec& group, ResourceSpec const& data, Validation& file) {
    std::set<std::string> const earlier = with_dependencies(group, data.name);
    std::set<std::string> providers;
    for (ResourceSpec const& each : group.resources)
        if (is_data(each) && !each.traits.copied)
            if (std::string const storage = Attributes(each.attributes).text("storage");
                std::ranges::count(group.resources, storage, &ResourceSpec::name) > 0)
                providers.merge(with_dependencies(group, storage));
    for (ResourceSpec& user : group.resources) {
        if (!may_use_data(user) || (providers.contains(user.name) && (user.type == "ocf" || user.type == "script"))) continue;
        if (is_warm(user))
            file.error(user,
                       fmt::format("the resource may run on both nodes, but only the group's owner has the data of {}. Remove "
                                   "the attribute '{}', or move the resource into another group",
                                   data.name, is_clone(user) ? "runs" : "warm"));
        else if (earlier.contains(user.name))
            file.error(data, fmt::format("{0} would start before its data. Remove the dependency on {0}. In a group with "
                                         "order=\"listed\", list the <data> and its filesystem first",
                                         user.name));
        else
            also_depend_on(user.depends, data.name);
    }
}

void validate_data_directories(Spec& spec, Validation& file) {
    for (GroupSpec& group : spec.groups)
        for (ResourceSpec& data : group.resources)
            if (is_data(data)) derive_mount(group, data, file);
    // The rules below need valid paths, and dependencies without a cycle.
    if (file.problems().any_error()) return;
    std::size_t count = 0;
    for (GroupSpec& group : spec.groups) {
        for (ResourceSpec const& data : group.resources) {
            if (!is_data(data)) continue;
            if (++count > most_data_directories)
                return file.error(data, fmt::format("too many <data>; the limit is {}", most_data_directories));
            refuse_overlaps(spec, data, file);
            std::string const& storage = data.attributes.at("storage");
            if (!data.traits.copied && with_dependencies(group, storage).contains(data.name))
                return file.error(data, fmt::format("its filesystem {0} depends on it. Remove that dependency. In a group with "
                                                    "order=\"listed\", list {0} first",
                                                    storage));
            order_users_after(group, data, file);
        }
    }
}

bool is_kept_user(ResourceSpec const& user, Spec const& after) {
    std::string const unit = Attributes(user.attributes).text("unit");
    return std::ranges::any_of(after.groups, [&](GroupSpec const& group) {
        return std::ranges::any_of(group.resources, [&](ResourceSpec const& each) {
            return each.name == user.name || (!unit.empty() && Attributes(each.attributes).text("unit") == unit);
        });
    });
}

}  // namespace

std::optional<std::string> objection_to_data_path(std::string const& path) {
    auto const is_special = [](unsigned char character) { return character < ' ' || character == '\\' || character == 0x7f; };
    if (!path.starts_with('/') || path != plain_path(path)) return quoted(path) + " is not a plain, absolute path";
    if (std::ranges::any_of(path, is_special) || path.ends_with(' '))
        return quoted(path) +
               " cannot be a mount point; use a directory whose path has no backslash, control character or final space";
    auto const overlaps = [&path](std::string_view directory) { return paths_overlap(path, directory); };
    auto const contains = [&path](std::string_view directory) { return lies_within(directory, path); };
    if (std::ranges::any_of(machine_directories, overlaps) || std::ranges::any_of(common_directories, contains))
        return quoted(path) + " is a system directory, which each node needs for itself; name the application's own directory";
    if (std::ranges::any_of(cluster_directories, overlaps))
        return quoted(path) + " holds clusterd's own files; name the application's own directory";
    if (data_home_name(path).size() > longest_home_name)
        return fmt::format("the path is too long; the limit is {} characters, and each space, - or % counts as three",
                           longest_home_name);
    return std::nullopt;
}

std::string data_home_on(std::string const& mount, std::string const& path) {
    std::string const homes = mount.empty() ? std::string(data_copies_directory) : plain_path(mount) + "/clusterd-data";
    return homes + "/" + data_home_name(path);
}

std::string const& data_path_of(ResourceSpec const& data) {
    return data.attributes.at("path");
}

std::string data_home_of(ResourceSpec const& data) {
    std::string const files = Attributes(data.attributes).text("device");
    return files.substr(0, files.rfind('/'));
}

bool has_numeric_owners(ResourceSpec const& data) {
    return Attributes(data.attributes).text("owners") == "numbers";
}

ResourceSpec const* data_at(Spec const& spec, std::string const& path) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (is_data(resource) && data_path_of(resource) == path) return &resource;
    return nullptr;
}

// A filesystem that only gets another name or another mount point still has the data.
std::vector<ResourceSpec const*> data_taken_from_users(Spec const& before, Spec const& after) {
    std::vector<ResourceSpec const*> taken;
    for (GroupSpec const& group : before.groups) {
        for (ResourceSpec const& data : group.resources) {
            if (!is_data(data)) continue;
            ResourceSpec const* const next = data_at(after, data_path_of(data));
            if (next != nullptr &&
                (next->attributes.at("storage") == data.attributes.at("storage") || data_home_of(*next) == data_home_of(data)))
                continue;
            std::set<std::string> const users = with_dependents(group, data.name);
            if (std::ranges::any_of(group.resources, [&](ResourceSpec const& user) {
                    return users.contains(user.name) && may_use_data(user) && is_kept_user(user, after);
                }))
                taken.push_back(&data);
        }
    }
    return taken;
}

TypeInfo data_type() {
    std::vector<Attribute> attributes{
        {.name = "path",
         .kind = AttributeKind::path,
         .description = "the application's directory; the path must not lead through a symbolic link",
         .required = true},
        {.name = "storage",
         .kind = AttributeKind::name,
         .description = "the name of a <filesystem> of the group, or copy, which sends consistent copies to the standby",
         .required = true},
        {.name = "max-loss",
         .kind = AttributeKind::duration,
         .description = "only for a copy: how far the standby may fall behind before its copy is marked as outdated",
         .default_value = "30s",
         .min = "10s",
         .max = "24h"},
        {.name = "owners",
         .kind = AttributeKind::choice,
         .description = "what the files' owners keep on the other node: their names (the default), or their numbers, which a "
                        "container's volume needs",
         .choices = {"names", "numbers"}},
        {.name = "options",
         .kind = AttributeKind::text,
         .description = "the restrictions of the mount: some of ro, nosuid, nodev, noexec and nosymfollow, separated by commas, "
                        "or defaults for none"},
        {.name = "seal",
         .kind = AttributeKind::yes_no,
         .description = "whether every access to the path fails where the data is not in use; the default is yes, and no "
                        "shows that node's old directory",
         .on_change = OnChange::adjust_driver},
    };
    return {
        .name = "data",
        .description = "a directory whose contents follow the group; the group's programs start after it",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<data name="mosquitto-data" path="/var/lib/mosquitto" storage="copy"/>)",
        .traits = {.may_freeze = true},
        .has_settings = true,
        .mounts = true,
        .stop_is_verifiable = [](ResourceSpec const& /*data*/) { return true; },
        .validate = validate_data,
        .validate_file = validate_data_directories,
    };
}

}  // namespace clusterd
