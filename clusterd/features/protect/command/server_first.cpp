#include "clusterd/features/protect/command/server_first.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/protect/command/protection.hpp"
#include "clusterd/features/protect/command/review.hpp"
#include "clusterd/features/protect/machine/processes.hpp"
#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/console_reports.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/wire/actions/additions.hpp"
#include "config/edit/sync_mounts.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::tool::protect {
namespace {

std::string installed_server(ServerNeed const& need) {
    for (std::string const& unit : need.units)
        if (auto properties = properties_of(unit); properties["LoadState"] == "loaded") return properties["Id"];
    throw data_refusal(fmt::format("this node has no {}. First run '{}' here", need.units.front(),
                                   machine::package_manager().advice_to_install(need.package)));
}

// A directory on a filesystem of the cluster must not appear below its mount point. Returns those that it has created.
Texts create_directories(Options const& options, Spec const& spec, Texts const& paths, std::optional<gid_t> writers,
                         NewDirectories& directories) {
    Texts created;
    for (std::string const& path : paths) {
        if (std::error_code error; std::filesystem::exists(path, error)) continue;
        for (GroupSpec const& group : spec.groups) {
            Spec only;
            only.groups = {group};
            if (std::ranges::any_of(places_that_follow(only),
                                    [&path](std::string const& place) { return lies_within(path, place); }))
                require_group_here(DaemonPair(options, true), group.name);
        }
        if (std::error_code const error = directories.create(path))
            throw data_refusal(fmt::format("{} cannot be created: {}", path, error.message()));
        if (writers && (::chown(path.c_str(), 0, *writers) != 0 || ::chmod(path.c_str(), 02770) != 0))
            throw data_refusal(fmt::format("{} cannot be given to its group: {}", path, errno_text()));
        created.push_back(path);
    }
    return created;
}

bool runs_on_peer(Options const& options, std::string const& unit) {
    DaemonPair pair(options, true);
    bool runs = true;
    pair.attempt([&] { runs = pair.nodes[1]->perform(procedures::InspectService{unit}).running; });
    return runs;
}

}  // namespace

bool can_protect_here(Options const& options) {
    return is_root_on_a_node(options) && ::access("/run/systemd/system", F_OK) == 0 && machine::package_manager().can_install();
}

ProtectedServer protect_server_for(Options const& options, ServerNeed need, NewDirectories& directories) {
    std::string const xml = Daemon(options.socket).get("/v1/config");
    Spec const spec = parsed_configuration(xml).spec;
    ProtectOptions& requested = need.requested;
    GroupSpec const* const present = group_of_application(spec, need.units);
    requested.units = {installed_server(need)};
    requested.no_test = true;
    requested = normalised_options(requested);
    Texts const places = places_that_follow(spec);
    auto const follows = [&places](std::string const& path) {
        return std::ranges::any_of(places, [&path](std::string const& place) { return lies_within(path, place); });
    };
    Texts wanted = requested.shared = requested.with;
    GroupSpec const* const group = find_group(spec, requested.group);
    bool const lacks_sync = group != nullptr && machine::unit_profile(requested.units.front()).needs_sync &&
                            std::ranges::count(with_remembered_choices(requested, xml).without, sync_setting) == 0 &&
                            !editing::unsynced_filesystems(*group, wanted).empty();
    std::erase_if(requested.with, follows);
    if (requested.dry_run) wanted = requested.with;
    Texts const created = create_directories(options, spec, wanted, need.writers, directories);
    ProtectedServer server{.group = present != nullptr ? present->name : ""};
    auto const failure = procedures::failure_from([&] {
        if (present != nullptr && requested.with.empty() && (!lacks_sync || group != present)) return;
        Outcome const outcome = protect_application(options, {requested});
        server = {outcome.group, true, outcome.changed};
    });
    bool const is_unchanged = failure && failure->code != exit_failed && failure->code != exit_interrupted &&
                              !lacks_answer(*failure) && Daemon(options.socket).get("/v1/config") == xml;
    bool const goes_on =
        is_unchanged && need.may_run_on_both && (present != nullptr || runs_on_peer(options, requested.units.front()));
    if (failure && !goes_on) throw Stop{*failure};
    if (server.was_agreed) directories.keep();
    for (std::string const& path : created)
        if (!requested.dry_run && !need.writers)
            print_or_report_note(path + " is new, and only root can write there. Give it to its users with chown or chmod.");
    if (failure)
        fmt::print(stderr, "clusterctl: warning: {}, because 'clusterctl {}' is not possible: {}\n",
                   present != nullptr ? "a failover can lose files" : "each node keeps its own server",
                   printable(command_of({requested})), escape_controls(failure->message, Escaping::lines));
    return server;
}

}  // namespace clusterd::tool::protect
