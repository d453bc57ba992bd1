#include "clusterd/features/protect/job/standalone/departure.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/features/databases/job/jobs.hpp"
#include "clusterd/features/databases/machine/server_units.hpp"
#include "clusterd/features/protect/job/actions.hpp"
#include "clusterd/features/protect/job/standalone/instructions.hpp"
#include "clusterd/features/protect/job/standalone/local_storage.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/operations/adoption_ledger.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/wire/actions/containers.hpp"
#include "config/attributes.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"
#include "resources/data/seal.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <sys/stat.h>
#include <algorithm>

namespace clusterd::standalone {
namespace {

using procedures::exit_done;
using procedures::exit_failed;
using procedures::exit_refused;

// Runs the work, and prints why it has failed.
bool attempt(std::string const& what, std::function<void()> const& work) {
    auto const failure = procedures::failure_from(work);
    if (failure) fmt::print(stderr, "clusterctl: {}: {}\n", what, failure->message);
    return !failure;
}

std::string why_left_alone(GroupSpec const& group) {
    if (uses_shared_storage(group)) return "Its data is on shared storage, which this command does not take.";
    for (ResourceSpec const& resource : group.resources)
        if (resource.traits.mirrored && !record_of_mirror(resource))
            return "clusterd has not created its mirror, and cannot open it.";
    return {};
}

std::string fate_of(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    if (resource.type == "ip-address")
        return fmt::format("The address {} is not taken. Point the clients to this machine.", given.text("address"));
    if (is_data(resource)) return data_path_of(resource) + " becomes an ordinary directory.";
    if (resource.traits.mirrored) return fmt::format("The disk of the mirror {} is used without DRBD.", resource.name);
    if (resource.type == "filesystem") return {};
    if (resource.type == "service" && applications::is_cron_unit(given.text("unit"))) return "Its cron jobs run here.";
    if (resource.type == "service") return given.text("unit") + " is enabled and started.";
    if (ops::server_identity_of(resource) || !given.text("former-restart").empty())
        return resource.name + " is started as before the cluster.";
    return fmt::format("{} is not started, because only clusterd runs a <{}>.", resource.name, resource.type);
}

void print_departure_plan(LoneNode const& node) {
    fmt::print("{} leaves the cluster {}, and cannot rejoin by itself.\n", node.name(), node.spec.cluster);
    for (GroupSpec const& group : node.spec.groups) {
        if (!group.possible[at(node.self)]) continue;
        fmt::print("\nGroup {}:\n", group.name);
        if (std::string const why = why_left_alone(group); !why.empty()) {
            fmt::print("  It stays stopped. {} See {} afterwards.\n", why, instructions_file);
            continue;
        }
        if (group_has_state(group)) fmt::print("  {}\n", currency_of(node, group));
        for (ResourceSpec const& resource : group.resources)
            if (std::string const fate = fate_of(resource); !fate.empty()) fmt::print("  {}\n", fate);
    }
    fmt::print("\n{} must stay off, or have clusterd disabled. Otherwise both machines will serve their own data.\n", node.peer());
}

bool is_alone(LoneNode const& node) {
    std::string const party = answering_party(node);
    if (!party.empty())
        fmt::print(stderr, "clusterctl: refused: {} answers. Stop clusterd on {}, or use 'clusterctl remove GROUP --hand-back'\n",
                   party, node.peer());
    return party.empty();
}

// Without its state and its configuration, the daemon does not start.
void block_rejoining() {
    std::filesystem::path const folder = departure_directory;
    std::filesystem::create_directories(folder);
    for (auto const& each : {folder, folder.parent_path()}) std::filesystem::permissions(each, std::filesystem::perms::owner_all);
    if (std::filesystem::exists("/etc/clusterd/cluster.xml")) mirrors::run_tool({"mv", "/etc/clusterd/cluster.xml", folder});
    if (std::filesystem::exists(std::string(live_state_directory) + "/store"))
        mirrors::run_tool({"mv", "--backup=numbered", "--no-target-directory", live_state_directory, folder / "state"});
    ::sync();
}

// A stopped daemon leaves the gate closed, which would block the groups' addresses if the administrator adds them.
void open_gate() {
    (void)mirrors::try_tool(
        {"sh", "-c", "nft list tables | grep -E ' clusterd_[01](_ports|_relay|_udp|_tunnel)?$' | xargs -r -L 1 nft delete"});
    (void)mirrors::try_tool({"sh", "-c",
                             "ip -4 rule flush table 7784; ip -6 rule flush table 7784; "
                             "! grep -qs DEVTYPE=wireguard /sys/class/net/clusterd0/uevent || ip link delete clusterd0"});
}

void unblock_units(GroupSpec const& group) {
    for (ResourceSpec const& resource : group.resources) {
        for (auto const& file : drop_ins_of(resource)) {
            std::string const unit = file.parent_path().stem();
            procedures::value_or_stop(os::release_kept_unit(unit, file.filename()));
            if (resource.traits.replicated) systemctl::run({"stop", "--", unit}, mirrors::tool_timeout);
            for (auto const& directory : unit_files::unit_directories())
                for (auto const& each : unit_files::entries_of_directory(directory / (unit + ".d")))
                    if (each.filename().string().starts_with("zzz-clusterd")) unit_files::remove_drop_in(each);
        }
        if (resource.type == "service")
            unit_files::remove_drop_in(unit_files::unit_directories().front() / (resource.attributes.at("unit") + ".d") /
                                       unit_files::removal_drop_in);
    }
    procedures::value_or_stop(systemctl::order({"daemon-reload"}));
}

void start_released(LoneNode const& node, ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    if (resource.type == "service" && applications::is_cron_unit(given.text("unit")))
        return applications::release_cron_jobs(given.text("unit"));
    if (resource.type == "service") return start_released_unit(given.text("unit"));
    if (auto const server = ops::server_identity_of(resource)) {
        UnitRequest request{UnitStep::start, *server};
        for (LinkSpec const& link : node.spec.nodes[at(node.self)].links) request.own_addresses.push_back(link.address);
        for (LinkSpec const& link : node.spec.nodes[at(other(node.self))].links) request.peer_addresses.push_back(link.address);
        mirrors::value_or_throw(parse_unit_reply(procedures::perform_unit_step(adoption_json(request))));
    } else if (!given.text("former-restart").empty()) {
        procedures::Performer performer({});
        procedures::offer_container_actions(performer);
        performer.perform(
            {packed(procedures::ReleaseContainers{{{given.text("engine"), given.text("container"), given.text("former-unit"),
                                                    given.text("former-restart"), resource.name}}})});
    }
}

bool release_group(LoneNode const& node, GroupSpec const& group) {
    if (!attempt("the data of " + group.name + " was not released", [&] { release_local_storage(group); })) return false;
    unblock_units(group);
    std::vector<ResourceSpec const*> order;
    for (ResourceSpec const& resource : group.resources) order.push_back(&resource);
    std::ranges::stable_sort(order, {}, [&group](ResourceSpec const* each) { return with_dependencies(group, each->name).size(); });
    bool runs = true;
    for (ResourceSpec const* const resource : order)
        runs = attempt(resource->name + " did not start", [&] { start_released(node, *resource); }) && runs;
    return runs;
}

int depart(LoneNode node) {
    bool const has_run = systemctl::is_active("clusterd.service");
    procedures::value_or_stop(systemctl::order({"stop", "clusterd.service"}));
    if (!is_alone(node)) {
        if (has_run) procedures::value_or_stop(systemctl::order({"start", "clusterd.service"}));
        return exit_refused;
    }
    procedures::value_or_stop(systemctl::order({"disable", "--now", "clusterd.service", "clusterd-update.timer"}));
    block_rejoining();
    open_gate();
    settle_copies();
    bool is_complete = true;
    std::vector<GroupSpec> left;
    for (GroupSpec const& group : node.spec.groups) {
        if (!group.possible[at(node.self)]) continue;
        if (why_left_alone(group).empty())
            is_complete = release_group(node, group) && is_complete;
        else
            left.push_back(group);
    }
    if (!is_complete) {
        fmt::print(stderr, "clusterctl: Correct that, and run 'clusterctl standalone' again. No data was deleted.\n");
        return exit_failed;
    }
    node.spec.groups = std::move(left);
    leave_instructions(node);
    std::string const kept = fmt::format("{}-{:%Y%m%d-%H%M%S}", departure_directory, fmt::localtime(std::time(nullptr)));
    std::filesystem::rename(departure_directory, kept);
    fmt::print("{} runs without the cluster. Its configuration and state are kept in {}.\n", node.name(), kept);
    return exit_done;
}

// The instructions cover only the groups that still exist.
void remove_leftovers(Spec const& spec) {
    std::set<std::string> points, cron_units;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (resource.attributes.contains("mount")) points.insert(plain_path(resource.attributes.at("mount")));
            std::string const unit = Attributes(resource.attributes).text("unit");
            if (applications::is_cron_unit(unit) && cron_units.insert(unit).second && !group_has_state(group))
                fmt::print("clusterd: The cron jobs of {} stay off until you delete clusterd's lines from their files.\n",
                           group.name);
        }
    attempt("a removed group's directory stays sealed", [&] { lift_seals_except(points, LiftedSeals::all); });
    attempt("some cron jobs stay off", [&] { applications::release_cron_jobs_except(cron_units); });
}

int perform_departure_step(std::string_view step) {
    std::optional<LoneNode> node = read_lone_node();
    if (!node && step == "farewell") return exit_done;
    if (!node)
        throw std::runtime_error(
            fmt::format("{} has no cluster's state. If it had, see {}", live_state_directory, instructions_file));
    if (step == "depart") return depart(*node);
    if (step == "farewell") {
        settle_copies();
        remove_leftovers(node->spec);
        if (leave_instructions(*node))
            fmt::print("clusterd: The data of this node's groups is kept, and their units stay blocked. See {}.\n",
                       instructions_file);
        return exit_done;
    }
    if (!is_alone(*node)) return exit_refused;
    ask_third_vote(*node);
    print_departure_plan(*node);
    return exit_done;
}

}  // namespace

int run_departure(std::string_view step) {
    ::umask(022);
    (void)std::setvbuf(stdout, nullptr, _IOLBF, 0);
    int code = exit_failed;
    attempt(step == "farewell" ? "no instructions were written" : "standalone", [&] { code = perform_departure_step(step); });
    return code;
}

}  // namespace clusterd::standalone
