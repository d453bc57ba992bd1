#include "clusterd/programs/clusterctl/commands/apply_precautions.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/change.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "config/attributes.hpp"
#include "config/credential_files.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cstdio>

namespace clusterd::tool {
namespace {

constexpr std::size_t most_preflight_names = 8;

std::set<std::string> resources_with_new_needs(ConfigChange const& change, Spec const& active, Spec const& proposed) {
    std::set<std::string> names = change.added;
    names.insert(change.replaced.begin(), change.replaced.end());
    ResourcesByName const before = resources_by_name(active, change.adjusted);
    for (auto const& [name, found] : resources_by_name(proposed, change.adjusted)) {
        ResourceSpec const& old = *before.at(name).resource;
        bool const same_checks =
            std::ranges::equal(old.health, found.resource->health, {}, &HealthSpec::attributes, &HealthSpec::attributes);
        if (!same_checks || old.possible != found.resource->possible) names.emplace(name);
    }
    return names;
}

std::vector<RunningResource> running_among(Status const& status, std::set<std::string> const& names) {
    std::vector<RunningResource> running;
    for (GroupStatus const& group : status.groups)
        for (ResourceStatus const& resource : group.resources) {
            if (!group.owner || !names.contains(resource.name)) continue;
            if (resource.report.state == ResourceState::online)
                running.push_back({resource.name, status.nodes[at(*group.owner)].name});
            if (resource.on_standby && resource.on_standby->state == ResourceState::online)
                running.push_back({resource.name, status.nodes[at(other(*group.owner))].name});
        }
    return running;
}

// The daemon would record a refused request as an event.
bool may_ask_for_preflight(Options const& options) {
    struct stat socket{};
    return stat(options.socket.c_str(), &socket) == 0 && (geteuid() == 0 || socket.st_uid == geteuid());
}

Result<Preflight> request_preflight(Options const& options, PreflightRequest request, std::set<std::string> const& affected) {
    if (!may_ask_for_preflight(options)) return Error{"only root on a node may ask that"};
    Daemon daemon(options.socket);
    auto const status = parse_status(daemon.request("GET", "/v1/status", "", answer_within()).body);
    if (!status) return status.failure();
    request.running = running_among(*status, affected);
    if (request.running.empty()) request.active.clear();
    std::string const body = start_check_json(request);
    if (body.size() > largest_preflight_request) return Error{"the configurations are larger than 1 MiB"};
    Reply const reply = try_duty(daemon, "preflight/both", body);
    if (reply.status == 404) return Error{"the running clusterd is too old for that question"};
    if (!reply.ok()) return Error{error_of(reply.body)};
    return parse_start_check<Preflight>(reply.body);
}

void excuse_copied_secrets(PreflightOfNode& node, PreflightOfNode const& peer, Spec const& active) {
    // Such a file is copied only when the configuration first names it.
    for (CredentialFile const& file : credential_files(active, {}))
        if (file.may_differ) std::erase(node.absent_secrets, file.path);
    std::erase_if(node.absent_secrets, [&peer](std::string const& path) {
        return !peer.error.empty() || std::ranges::count(peer.absent_secrets, path) != 0;
    });
    for (std::string const& path : node.absent_secrets)
        std::erase_if(node.problems, [&path](Finding const& each) { return each.message.find(path + " ") != std::string::npos; });
}

// The cluster takes an address away from either of its nodes, as in a cut-over. An active address may be moving between them.
std::set<std::string> addresses_of_the_pair(Preflight const& preflight, Spec const& active) {
    std::set<std::string> addresses;
    for (PreflightOfNode const& node : preflight.nodes)
        for (AddressHolder const& holder : node.address_holders.value_or(std::vector<AddressHolder>{}))
            if (holder.mac.empty()) addresses.insert(holder.address);
    for (GroupSpec const& group : active.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.traits.floating_address) continue;
            if (auto const prefix = parse_address_prefix(Attributes(resource.attributes).text("address")))
                addresses.insert(format_address(prefix->address));
        }
    return addresses;
}

void add_address_conflicts(Preflight& preflight, Spec const& active) {
    std::set<std::string> const own = addresses_of_the_pair(preflight, active);
    for (PreflightOfNode& node : preflight.nodes)
        for (AddressHolder const& holder : node.address_holders.value_or(std::vector<AddressHolder>{})) {
            if (own.contains(holder.address)) continue;
            node.problems.push_back({.cause = Cause::address_conflict,
                                     .message = fmt::format("the host with MAC address {} already uses {} on {}", holder.mac,
                                                            holder.address, holder.interface),
                                     .next = "choose a free address, or remove this one from that host",
                                     .resource = holder.resource});
        }
}

}  // namespace

Preflight preview_on_both_nodes(Options const& options, ConfigVersion const& active, ConfigVersion const& proposed) {
    ConfigChange const change = compare(active.spec, proposed.spec);
    std::set<std::string> names = resources_with_new_needs(change, active.spec, proposed.spec);
    if (names.empty() || !change.fixed.empty()) return {};
    PreflightRequest request{.proposed = proposed.xml, .resources = {names.begin(), names.end()}, .active = active.xml};
    request.disables_units = proposed.disables_units;
    names.insert(change.dropped.begin(), change.dropped.end());
    auto const answer = request_preflight(options, std::move(request), names);
    Preflight preflight;
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
        if (answer)
            excuse_copied_secrets(preflight.nodes.emplace_back(answer->nodes.at(at(node))), answer->nodes.at(at(other(node))),
                                  active.spec);
        else
            preflight.nodes.push_back({.node = name_of(active.spec, node), .error = answer.error()});
    }
    add_address_conflicts(preflight, active.spec);
    return preflight;
}

Preflight ask_both_nodes(Options const& options, ConfigVersion const& active, ConfigVersion const& proposed) {
    Preflight preflight = preview_on_both_nodes(options, active, proposed);
    for (PreflightOfNode const& node : preflight.nodes)
        for (Finding const& problem : node.problems)
            if (problem.cause == Cause::address_conflict)
                throw Stop{exit_refused, printable(fmt::format("refused: {} could not start {}, because {}; {}", node.node,
                                                               problem.resource, problem.message, problem.next))};
    return preflight;
}

NodeAnswers node_answers(Preflight const& preflight) {
    NodeAnswers answers;
    for (PreflightOfNode const& node : preflight.nodes) {
        for (Finding const& problem : node.problems) answers.unready.insert(problem.resource);
        if (!node.error.empty()) answers.unasked.push_back(node.node);
    }
    return answers;
}

bool show_preflight(Options const& options, Preflight const& preflight) {
    bool any = false;
    for (PreflightOfNode const& node : preflight.nodes) {
        if (!options.json && node.error.empty() && node.problems.empty() && !node.checked.empty())
            fmt::print("{} has what it needs to start {}.\n", node.node,
                       node.checked.size() > most_preflight_names ? fmt::format("{} resources", node.checked.size())
                                                                  : listed(node.checked));
        std::fflush(stdout);
        for (std::string const& path : node.absent_secrets)
            fmt::print(stderr, "note: {} will get {} from the other node.\n", node.node, printable(path));
        if (!node.error.empty())
            fmt::print(stderr, "note: it is not known whether {} could start the new resources: {}.\n", node.node,
                       printable(node.error));
        for (Finding const& problem : node.problems)
            fmt::print(stderr, "warning: {} is not ready to start {}: {}.\n", node.node, problem.resource,
                       printable(problem.next.empty() ? problem.message : fmt::format("{} ({})", problem.message, problem.next)));
        any = any || !node.problems.empty();
    }
    return any;
}

JsonObject with_preflight(std::string_view object, Preflight const& preflight) {
    return JsonObject::encoded(object).add("preflight", JsonValue::encoded(start_check_json(preflight)));
}

}  // namespace clusterd::tool
