#include "clusterd/features/protect/command/share_addition.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/protect/command/server_first.hpp"
#include "clusterd/features/protect/machine/plan.hpp"
#include "clusterd/features/protect/machine/processes.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "config/attributes.hpp"
#include "config/edit/dependencies.hpp"
#include "config/edit/sync_mounts.hpp"
#include "config/file_sets.hpp"
#include "config/parse.hpp"
#include "config/resource_types/shares.hpp"

#include <fmt/format.h>

#include <grp.h>
#include <algorithm>

namespace clusterd::tool {
namespace {

ResourceSpec share_of(editing::Addition const& addition) {
    ResourceSpec share;
    share.type = "file-share";
    for (auto const& [name, value] : addition.attributes) share.attributes[name] = value;
    return share;
}

// Samba then flushes each write itself, but no rename.
void add_sync_always(editing::Addition& addition) {
    auto given = std::ranges::find(addition.attributes, "options", &editing::Attributes::value_type::first);
    if (given == addition.attributes.end()) given = addition.attributes.insert(given, {"options", ""});
    std::string plain = smb_folded(given->second);
    std::erase(plain, ' ');
    if (plain.find("syncalways=") == std::string::npos)
        given->second.insert(0, plain.empty() ? "sync always = yes" : "sync always = yes; ");
}

CheckedFile active_configuration(Options const& options) {
    return parsed_configuration(Daemon(options.socket).get("/v1/config"));
}

void choose_nfs_server(editing::Addition& addition) {
    if (!share_of(addition).attributes.contains("server") &&
        applications::properties_of("nfs-ganesha.service")["LoadState"] != "loaded" &&
        applications::properties_of("nfs-server.service")["LoadState"] == "loaded")
        addition.attributes.emplace_back("server", "kernel");
}

// Such a pair serves shares from a server on each node.
bool has_server_on_each_node(Spec const& spec, std::vector<std::string> const& units) {
    auto const has_share = [&units](GroupSpec const& group) {
        return std::ranges::count(group.resources, units, editing::server_units_of) > 0;
    };
    return std::ranges::any_of(spec.groups, has_share);
}

std::string package_of_server(std::string const& unit) {
    if (unit == "smbd.service") return "samba";
    return unit == "nfs-server.service" ? machine::system_names().nfs_server_package : "nfs-ganesha nfs-ganesha-vfs";
}

std::optional<gid_t> id_of_writers(std::string const& name) {
    if (name.empty()) return std::nullopt;
    group const* const found = ::getgrnam(name.c_str());
    if (found == nullptr) throw data_refusal(fmt::format("this node has no Unix group '{}'. Create it, or choose another", name));
    return found->gr_gid;
}

// It returns the result of the plan, if the server had to be protected.
protect::ProtectedServer protect_server(Options const& options, editing::Addition& addition, ShareChoices const& share, bool yes,
                                        bool dry_run, protect::NewDirectories& directories) {
    CheckedFile const active = active_configuration(options);
    auto const units = editing::server_units_of(share_of(addition));
    GroupSpec const* const present = protect::group_of_application(active.spec, units);
    if (editing::Addition joining = addition; present != nullptr && addition.group.empty()) {
        joining.group = present->name;
        if (editing::with_addition(active.xml, active.spec, joining)) addition = joining;
    }
    auto const edit = editing::with_addition(active.xml, active.spec, addition);
    if (!edit || edit->xml == active.xml ||
        (present == nullptr && share.storage.empty() && has_server_on_each_node(active.spec, units)))
        return {};
    if (!parse_config(edit->xml, "the new configuration", Standing::counts).spec) return {};
    applications::ProtectOptions requested{.address = addition.address,
                                           .group = edit->group,
                                           .storage = share.storage,
                                           .interface = addition.interface,
                                           .with = {addition.subject},
                                           .yes = yes,
                                           .dry_run = dry_run};
    if (share.no_sync) requested.without = {applications::sync_setting};
    return protect::protect_server_for(
        options, {units, package_of_server(units.front()), requested, share.storage.empty(), id_of_writers(share.writers)},
        directories);
}

void choose_flushing(Options const& options, editing::Addition& addition, bool no_sync) {
    CheckedFile const active = active_configuration(options);
    auto const edit = editing::with_addition(active.xml, active.spec, addition);
    if (edit && edit->xml == active.xml) return;
    GroupSpec const* const group = edit ? find_group(active.spec, edit->group) : nullptr;
    auto const holds_it = [&addition](ResourceSpec const& each) {
        return each.attributes.contains("mount") && lies_within(addition.subject, each.attributes.at("mount")) &&
               Attributes(each.attributes).text("storage") != "copy";
    };
    bool const is_synced = group != nullptr && std::ranges::any_of(group->resources, holds_it) &&
                           editing::unsynced_filesystems(*group, {addition.subject}).empty();
    if (no_sync && is_synced)
        throw data_refusal(
            fmt::format("the filesystem of {} has the mount option sync. To remove that for all its shares, use 'clusterctl edit'",
                        addition.subject));
    if (!no_sync && !is_synced) add_sync_always(addition);
}

}  // namespace

std::optional<int> prepare_share(Options const& options, editing::Addition& addition, ShareChoices const& share,
                                 ApplyChoices& choices, bool with_files, bool dry_run, protect::NewDirectories& directories) {
    if (addition.kind != editing::Addition::Kind::share) return std::nullopt;
    bool const is_smb = share_of(addition).attributes["protocol"] == "smb";
    if (share.no_sync && !is_smb) throw Stop{exit_usage, "--no-sync needs '--protocol smb'"};
    if (auto const given = share_of(addition).attributes;
        given.contains("protocol") && given.at("protocol") == "nfs" && !given.contains("clients"))
        throw Stop{exit_usage,
                   "an NFS export needs --clients, because NFS believes a client about who its user is. Name the hosts and "
                   "networks that may mount it, as in --clients 10.0.0.0/24, or use --clients '*' for every host"};
    bool const can_protect = protect::can_protect_here(options) && !share.no_protect && with_files && choices.confirm.empty() &&
                             !choices.revision && !addition.depends;
    if (!share.storage.empty() && !can_protect)
        throw Stop{exit_usage,
                   "--storage needs root on a node with apt or dnf, and excludes --no-protect, --no-files, --depends, --confirm "
                   "and --revision"};
    if (!share.writers.empty() && !can_protect)
        throw Stop{exit_usage,
                   "--writers needs root on a node, and excludes --no-protect, --no-files, --depends, --confirm and --revision"};
    if (id_of_writers(share.writers) && is_smb && !share_of(addition).attributes.contains("valid-users"))
        addition.attributes.emplace_back("valid-users", "@" + share.writers);
    if (can_protect && !is_smb) choose_nfs_server(addition);
    if (auto const server =
            can_protect ? protect_server(options, addition, share, choices.yes, dry_run, directories) : protect::ProtectedServer();
        server.has_shown_plan) {
        if (dry_run && !options.json) {
            fmt::print("{} would then be shared. This was a dry run. Nothing was changed.\n", printable(addition.subject));
            return exit_done;
        }
        addition.group = server.group;
        choices.yes = choices.yes || server.was_agreed;
    }
    if (is_smb) choose_flushing(options, addition, share.no_sync);
    return std::nullopt;
}

}  // namespace clusterd::tool
