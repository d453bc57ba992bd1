#include "clusterd/features/protect/job/standalone/instructions.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/features/protect/job/standalone/local_storage.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/attributes.hpp"
#include "config/edit/dependencies.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/words.hpp"
#include "resources/data/seal.hpp"
#include "resources/shares/nfs_words.hpp"
#include "resources/shares/samba_words.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <set>

namespace clusterd::standalone {
namespace {

constexpr char instructions_head[] =
    R"(This machine was the node {node} of the cluster {cluster}. Its groups' data is still here, and their units refuse to start,
so that nothing runs on old data. To run a group on this machine alone, first make sure that {peer} does not run it and
never will. Then run the group's indented commands as root. Clients must use this machine's own address.
)";

std::string for_shell(std::string const& text) {
    return join_words({text});
}

std::string unseal_command(std::string const& path) {
    if (!Seal(path).is_recorded()) return {};
    return fmt::format("    rm {} && while umount --lazy {} 2>/dev/null; do :; done\n", for_shell(Seal(path).folder() + "/path"),
                       for_shell(path));
}

// The disk may come over the network, and the group's units must not start without it.
std::string options_at_boot(GroupSpec const& group, ResourceSpec const& filesystem) {
    std::string options = Attributes(filesystem.attributes).text("options", "defaults") + ",nofail,_netdev";
    std::set<std::string> units;
    for (ResourceSpec const& user : group.resources) {
        std::string const unit = Attributes(user.attributes).text("unit");
        if (user.type == "service" && unit.ends_with(".service") && !applications::is_cron_unit(unit)) units.insert(unit);
        if (user.type == "file-share") units.insert(editing::server_units_of(user).front());
    }
    for (std::string const& unit : units) options += fmt::format(",x-systemd.required-by={0},x-systemd.before={0}", unit);
    return units.empty() ? options : options + ",x-systemd.wanted-by=multi-user.target";
}

// The contents of a filesystem that holds only <data> are copied, so it is not mounted again.
std::string mount_commands(GroupSpec const& group, ResourceSpec const& filesystem) {
    Attributes const given(filesystem.attributes);
    std::string const point = plain_path(given.text("mount"));
    std::string const type = given.text("type") == "bind" ? "none" : given.text("type");
    std::string device = given.text("device"), text;
    for (ResourceSpec const& mirror : group.resources) {
        auto const record = mirror.traits.mirrored ? record_of_mirror(mirror) : std::nullopt;
        if (!record || device != fmt::format("/dev/drbd{}", record->number)) continue;
        device = record->disk;
        text = fmt::format("    drbdsetup down {} || true\n", for_shell(record->name));
    }
    if (text.empty()) text = "  If the other node can reach this filesystem too, mounting it on both destroys it.\n";
    if (lies_within(point, data_directory))
        return text + fmt::format("    mkdir -p {0} && mount -t {1} {2} {0}\n", for_shell(point), type, for_shell(device));
    std::string options = options_at_boot(group, filesystem);
    if (type == "none") options += ",bind";
    if (!given.text("credentials-file").empty()) options += ",credentials=" + given.text("credentials-file");
    if (given.text("quota") == "yes") options += ",usrquota,grpquota";
    return text + unseal_command(point) +
           fmt::format(
               "    rm -f /etc/systemd/system/\"$(systemd-escape --path {0})\".mount.d/zzz-clusterd*\n"
               "    printf '%s\\n' {1} >>/etc/fstab\n    mkdir -p {0} && mount {0}\n",
               for_shell(point), for_shell(fstab_line(device, point, type, options)));
}

std::string share_commands(ResourceSpec const& share) {
    Attributes const given(share.attributes);
    bool const is_smb = given.text("protocol") == "smb", is_kernel = given.text("server") == "kernel";
    std::string const settings = is_smb      ? samba_section(share.attributes, share.name)
                                 : is_kernel ? exports_lines(share.attributes, share.name)
                                             : ganesha_export_block(share.attributes, share.name);
    std::string text = "    printf '%s\\n'";
    for (std::string_view const line : split_lines(settings))
        if (!line.starts_with('#')) text += " " + for_shell(std::string(trim(line)));
    return text + " >>" + (is_smb ? "/etc/samba/smb.conf" : is_kernel ? "/etc/exports" : "/etc/ganesha/ganesha.conf") + "\n";
}

std::string directory_commands(ResourceSpec const& data) {
    std::string const& path = data_path_of(data);
    std::string const name = data_home_name(path);
    std::string text = fmt::format("  The data of {} is in {}/{}.\n", path, data_home_of(data), data_files_folder);
    text += unseal_command(path);
    return text + fmt::format("    rm -f {0}/covered/{1} && mv -T {2} {2}.before-clusterd && {3} -T {4} {2}\n", data_directory,
                              for_shell(name), for_shell(path), data.traits.copied ? "mv" : "cp -a",
                              for_shell(fmt::format("{}/{}", data_home_of(data), data_files_folder)));
}

// These settings would make the server a replica, or wait for one.
std::string postgres_commands(ResourceSpec const& database) {
    Attributes const given(database.attributes);
    std::string const cluster = given.text("cluster");
    std::string const version = for_shell(cluster.substr(0, cluster.find('/')));
    std::string const name = for_shell(cluster.substr(cluster.find('/') + 1));
    std::string const data = cluster.empty() ? for_shell(given.text("data"))
                                             : fmt::format("\"$(pg_conftool -s {} {} show data_directory)\"", version, name);
    std::string text = fmt::format(
        "    cd {} && rm -rf standby.signal pg_replslot/clusterd_* &&\n"
        "      sed -Ei '/^(primary_conninfo|primary_slot_name|synchronous_standby_names|synchronized_standby_slots) /d' "
        "postgresql.auto.conf\n",
        data);
    if (!cluster.empty()) text += fmt::format("    echo auto >/etc/postgresql/{}/{}/start.conf\n", version, name);
    return text;
}

// An assertion makes the start fail, where a condition would only skip it.
std::string block_units(ResourceSpec const& resource, std::string& units) {
    std::string text;
    for (std::filesystem::path file : drop_ins_of(resource)) {
        std::string const unit = file.parent_path().stem();
        if (applications::is_cron_unit(unit)) continue;
        file = unit_files::unit_directories().front() / (unit + ".d") / unit_files::removal_drop_in;
        std::string assertion;
        for (char const letter : file.string()) assertion.append(letter == '%' ? 2 : 1, letter);
        if (!unit_files::replace_text(file,
                                      fmt::format("# This unit's data was in a cluster. See {0}\n[Unit]\nDocumentation=file:{0}\n"
                                                  "AssertPathExists=!{1}\n",
                                                  instructions_file, assertion)))
            throw std::runtime_error(file.string() + " cannot be written");
        text += fmt::format("    rm -f {}/zzz-clusterd*\n", for_shell(file.parent_path()));
        if (auto const released = os::release_kept_unit(unit, unit_files::drop_in_name(resource.name)); !released)
            throw std::runtime_error(released.error());
        // A database's socket cannot start beside its server.
        if (resource.traits.replicated ? unit.ends_with(".service") : unit == Attributes(resource.attributes).text("unit"))
            units += " " + for_shell(unit);
    }
    return text;
}

std::string group_instructions(LoneNode const& node, GroupSpec const& group) {
    std::string text = fmt::format("\nGroup {}\n", group.name);
    if (!uses_shared_storage(group)) text += "  " + currency_of(node, group) + "\n";
    for (ResourceSpec const& resource : group.resources)
        if (resource.type == "filesystem") text += mount_commands(group, resource);
    std::string databases, services;
    std::set<std::string> servers;
    for (ResourceSpec const& resource : group.resources) {
        if (is_data(resource)) text += directory_commands(resource);
        if (resource.type == "file-share") text += share_commands(resource);
        if (resource.type == "file-share") servers.insert(editing::server_units_of(resource).front());
        if (resource.type == "postgres") text += postgres_commands(resource);
    }
    for (ResourceSpec const& resource : group.resources)
        text += block_units(resource, resource.traits.replicated ? databases : services);
    text += "    systemctl daemon-reload\n";
    for (std::string const& server : servers) text += "    systemctl try-restart " + server + "\n";
    for (std::string const& units : {databases, services})
        if (!units.empty()) text += "    systemctl enable --now" + units + "\n";
    if (std::ranges::any_of(group.resources, [](ResourceSpec const& each) {
            return applications::is_cron_unit(Attributes(each.attributes).text("unit"));
        }))
        text += "  Its cron jobs stay off until you delete the lines that clusterd has put at the top of their files.\n";
    return text;
}

}  // namespace

bool leave_instructions(LoneNode const& node) {
    std::string text;
    for (GroupSpec const& group : node.spec.groups)
        if (group_has_state(group) && group.possible[at(node.self)]) text += group_instructions(node, group);
    if (text.empty()) {
        std::filesystem::remove(instructions_file);
        return false;
    }
    std::filesystem::create_directories(data_directory);
    std::filesystem::permissions(data_directory, std::filesystem::perms::owner_all);
    mirrors::value_or_throw(
        os::replace_file(instructions_file, fmt::format(instructions_head, fmt::arg("node", node.name()),
                                                        fmt::arg("cluster", node.spec.cluster), fmt::arg("peer", node.peer())) +
                                                text));
    ::sync();
    return true;
}

}  // namespace clusterd::standalone
