#include "clusterd/programs/clusterctl/commands/share_addition.hpp"

#include "clusterd/adapters/applications/plan.hpp"
#include "clusterd/adapters/applications/processes.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/data/data_commands.hpp"
#include "clusterd/programs/clusterctl/protect/server_first.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "config/edit/dependencies.hpp"
#include "config/resource_types/shares.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

ResourceSpec share_of(editing::Addition const& addition) {
    ResourceSpec share;
    share.type = "file-share";
    for (auto const& [name, value] : addition.attributes) share.attributes[name] = value;
    return share;
}

void choose_flushing(editing::Addition& addition, bool no_sync) {
    auto given = std::ranges::find(addition.attributes, "options", &editing::Attributes::value_type::first);
    if (given == addition.attributes.end()) given = addition.attributes.insert(given, {"options", ""});
    std::string plain = smb_folded(given->second);
    std::erase(plain, ' ');
    if (plain.find("syncalways=") != std::string::npos) return;
    given->second.insert(0, fmt::format("{}{}", no_sync ? "sync always = no; syncops:disable = yes" : "sync always = yes", plain.empty() ? "" : "; "));
}

void choose_nfs_server(editing::Addition& addition) {
    if (!share_of(addition).attributes.contains("server") && applications::properties_of("nfs-ganesha.service")["LoadState"] != "loaded" &&
        applications::properties_of("nfs-server.service")["LoadState"] == "loaded")
        addition.attributes.emplace_back("server", "kernel");
}

// Such a pair serves shares from a server on each node.
bool has_server_on_each_node(Spec const& spec, std::vector<std::string> const& units) {
    auto const has_share = [&units](GroupSpec const& group) { return std::ranges::count(group.resources, units, editing::server_units_of) > 0; };
    return std::ranges::any_of(spec.groups, has_share);
}

std::string package_of_server(std::string const& unit) {
    if (unit == "smbd.service") return "samba";
    return unit == "nfs-server.service" ? "nfs-kernel-server" : "nfs-ganesha nfs-ganesha-vfs";
}

}  // namespace

std::optional<int> prepare_share(Options const& options, editing::Addition& addition, ShareChoices const& share,
                                 ApplyChoices& choices, bool with_files, bool dry_run) {
    bool const is_smb = share_of(addition).attributes["protocol"] == "smb";
    if (share.no_sync && !is_smb) throw Stop{exit_usage, "--no-sync needs '--protocol smb'"};
    bool const can_protect = protect::can_protect_here(options) && with_files && choices.confirm.empty() && !choices.revision && !addition.depends;
    if (!share.storage.empty() && !can_protect)
        throw Stop{exit_usage, "--storage needs root on a node with apt, and excludes --no-files, --depends, --confirm and --revision"};
    CheckedFile const active = parsed_configuration(Daemon(options.socket).get("/v1/config"));
    if (auto const same = editing::with_addition(active.xml, active.spec, addition); same && same->xml == active.xml && !share.no_sync)
        return std::nullopt;
    if (is_smb)
        choose_flushing(addition, share.no_sync);
    else if (can_protect)
        choose_nfs_server(addition);
    auto const units = editing::server_units_of(share_of(addition));
    GroupSpec const* const present = protect::group_of_application(active.spec, units);
    if (editing::Addition joining = addition; present != nullptr && addition.group.empty()) {
        joining.group = present->name;
        if (editing::with_addition(active.xml, active.spec, joining)) addition = joining;
    }
    auto const edit = editing::with_addition(active.xml, active.spec, addition);
    if (!can_protect || !edit || edit->xml == active.xml) return std::nullopt;
    if (present == nullptr && share.storage.empty() && has_server_on_each_node(active.spec, units)) return std::nullopt;
    checked_text(edit->xml, "the new configuration", MachineChecks::skipped);
    protect::ProtectedServer const server = protect::protect_server_for(
        options, {.units = units,
                  .package = package_of_server(units.front()),
                  .wishes = {.address = addition.address, .group = edit->group, .storage = share.storage, .interface = addition.interface,
                             .with = {addition.subject}, .yes = choices.yes, .dry_run = dry_run},
                  .may_run_on_both = share.storage.empty()});
    if (!server.has_shown_plan) return std::nullopt;
    if (dry_run && !options.json) {
        fmt::print("Then {} becomes the share {}. This was a dry run. Nothing was changed.\n", printable(addition.subject), edit->resource);
        return exit_done;
    }
    addition.group = server.group;
    choices.yes = true;
    return std::nullopt;
}

}  // namespace clusterd::tool
