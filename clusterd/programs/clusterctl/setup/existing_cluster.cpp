// A second run of setup, which compares the running cluster with the options and changes nothing. See session.hpp.
#include "clusterd/programs/clusterctl/setup/network_probes.hpp"
#include "clusterd/programs/clusterctl/setup/session.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::tool::setup {
namespace {

Spec running_configuration(Session& session) {
    MachineFacts const& local = session.facts[0];
    std::string xml;
    try {
        xml = session.nodes[0]->call({.action = Action::query_daemon, .target = "/v1/config"}).text;
    } catch (Stop const& stop) {
        if (stop.code == exit_interrupted) throw;
        throw Stop{exit_refused,
                   fmt::format("{} already has {}, but clusterd does not respond. To use that cluster, run 'systemctl start "
                               "clusterd'. To replace it, see \"Start again\" in /usr/share/doc/clusterd/setup.md",
                               local.name, local.cluster_remnant)};
    }
    ParseResult result = parse_config(xml, "the active configuration", Standing::counts);
    if (!result.spec) throw Stop{exit_failed, "the active configuration cannot be read. Run 'clusterctl show config'"};
    return std::move(*result.spec);
}

bool is_other_node(Session& session, Spec const& spec) {
    std::string const host = host_without_user(session.answers.peer);
    NodeSpec const& other = spec.nodes[spec.nodes[0].name == session.facts[0].name ? 1 : 0];
    if (host == other.name) return true;
    std::string const address = resolve_host(host);
    for (LinkSpec const& link : other.links)
        if (link.address == address) return true;
    // The name may be an alias or a management address, so the machine itself must say whether it has the cluster's key.
    session.nodes[1] = connect_to(session.answers.peer, session.connect_options, session.dialog);
    inspect_nodes(session, {});
    return session.facts[1].key_id == session.facts[0].key_id && session.facts[1].boot_id != session.facts[0].boot_id;
}

}  // namespace

std::optional<std::string> find_existing_cluster(Session& session) {
    if (session.facts[0].cluster_remnant.empty()) return std::nullopt;
    Spec const spec = running_configuration(session);
    auto differences = differences_from(spec, session.answers, resolve_host(host_without_user(session.answers.witness)));
    if (!session.answers.peer.empty() && !is_other_node(session, spec))
        differences.push_back(session.answers.peer + " is not its other node");
    if (differences.empty()) return spec.cluster;
    throw Stop{exit_refused, fmt::format("{} already belongs to the cluster {}, which differs from the options: {}. Setup does not "
                                         "change a running cluster. Use 'clusterctl edit' or 'clusterctl add'",
                                         session.facts[0].name, spec.cluster, fmt::join(differences, "; "))};
}

}  // namespace clusterd::tool::setup
