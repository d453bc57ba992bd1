#include "clusterd/features/databases/command/adoption_plan.hpp"

#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "config/attributes.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

struct AdoptionCandidate {
    std::size_t node = 0;
    PackagedDatabase const* server = nullptr;

    std::pair<DatabaseContent, bool> rank() const { return {server->content, server->running}; }
};

std::string database_packages(PackagedDatabase const& server, layouts::Family family) {
    if (server.type == "postgres") return layouts::postgres_package(family, server.series, server.program);
    return server.type == "mariadb" ? layouts::mariadb_packages : layouts::redis_package(family, server.user);
}

// Redis and Valkey have two names for the same unit.
bool is_desired_unit(PackagedDatabase const& server, AdoptionOptions const& desired) {
    auto const names = layouts::redis_units(server.unit.substr(0, server.unit.find_first_of("-@.")));
    return desired.unit.empty() || desired.unit == server.unit || (desired.unit == names[0] && server.unit == names[1]);
}

std::string adoption_refusal(AdoptionPlan const& plan, AdoptionOptions const& desired, DatabaseReply const& on_replica) {
    PackagedDatabase const& server = plan.server;
    // A running server that could not be queried may be the one in production.
    bool const is_in_doubt = plan.displaced && plan.displaced->running && plan.displaced->content == DatabaseContent::unknown;
    if (desired.primary.empty() && is_in_doubt)
        return fmt::format(
            "{0} runs on {2}, and may have data. Choose the node with the right data with '--primary {1}' or '--primary {2}'",
            server.unit, plan.primary, plan.replica);
    if (desired.primary.empty() && plan.displaced && plan.displaced->content == DatabaseContent::data)
        return fmt::format(
            "both nodes have data in {}{}. Choose the right one with '--primary {}' or '--primary {}'. The other node's data is "
            "kept",
            server.data,
            server.running == plan.displaced->running
                ? ""
                : ", and a server runs only on " + (server.running ? plan.primary : plan.replica),
            plan.primary, plan.replica);
    if (!server.obstacle.empty()) return fmt::format("{} on {} cannot be adopted: {}", server.unit, plan.primary, server.obstacle);
    if (std::ranges::count(on_replica.installed_series, server.series) == 0)
        return fmt::format("{} does not have {}. Install that version there: {}", plan.replica, procedures::database_title(server),
                           machine::package_manager(desired.family).advice_to_install(database_packages(server, desired.family)));
    for (PackagedDatabase const& other : on_replica.servers)
        if (other.running && other.port == server.port && other.unit != server.unit)
            return fmt::format("{} uses port {} on {}. Stop and disable it, or give it another port", other.unit, other.port,
                               plan.replica);
    return {};
}

editing::Attributes unusual_attributes_of(PackagedDatabase const& server) {
    editing::Attributes attributes;
    auto const add = [&attributes](char const* name, std::string const& value, char const* usual = "") {
        if (value != usual) attributes.emplace_back(name, value);
    };
    if (server.type == "postgres") {
        add("cluster", server.cluster);
        if (server.cluster.empty()) add("data", server.data);
        add("programs", server.program);
        add("port", server.port, "5432");
        add("user", server.user, "postgres");
    } else if (server.type == "mariadb") {
        add("data", server.data, "/var/lib/mysql");
        add("port", server.port, "3306");
        add("socket", server.socket, "/run/mysqld/mysqld.sock");
        add("user", server.user, "mysql");
    } else {
        add("data", server.data);
        add("config", server.config);
        add("port", server.port, "6379");
        add("program", server.program, "redis-server");
        add("user", server.user, "redis");
    }
    return attributes;
}

}  // namespace

// clusterd could not even find out whether a server is empty without logging in.
bool AdoptionPlan::sets_data_aside() const {
    return displaced && displaced->data == server.data &&
           (displaced->content == DatabaseContent::data || displaced->root_is_denied);
}

bool is_wanted_server(PackagedDatabase const& server, AdoptionOptions const& desired) {
    if (!is_desired_unit(server, desired)) return false;
    // For PostgreSQL, `data` means a directory with its own configuration.
    std::map<std::string, std::string> const own{{"cluster", server.cluster},
                                                 {"port", server.port},
                                                 {"config", server.config},
                                                 {"data", server.cluster.empty() ? server.data : ""},
                                                 {"cluster-slots", ""}};
    return std::ranges::all_of(desired.attributes, [&own](auto const& given) {
        return given.second.empty() || !own.contains(given.first) || own.at(given.first) == plain_path(given.second);
    });
}

std::optional<AdoptionPlan> plan_adoption(AdoptionOptions const& desired, DatabaseSurvey const& survey) {
    std::vector<AdoptionCandidate> candidates;
    for (std::size_t node = 0; node < 2; ++node)
        for (PackagedDatabase const& server : survey.found[node].servers)
            if (is_wanted_server(server, desired) && desired.primary != survey.nodes[1 - node])
                candidates.push_back({node, &server});
    if (candidates.empty()) return std::nullopt;
    AdoptionCandidate const best = *std::ranges::max_element(candidates, {}, &AdoptionCandidate::rank);
    // Without any data, the files of this node are the ones that the user has prepared.
    AdoptionCandidate const chosen = *std::ranges::find_if(candidates, [&best](AdoptionCandidate const& each) {
        return each.server->unit == best.server->unit && each.server->content == best.server->content;
    });
    AdoptionPlan plan{survey.nodes[chosen.node], survey.nodes[1 - chosen.node], *chosen.server};
    DatabaseReply const& on_replica = survey.found[1 - chosen.node];
    for (PackagedDatabase const& server : on_replica.servers)
        if (server.unit == plan.server.unit) plan.displaced = server;
    plan.warnings = plan.server.warnings;
    plan.refusal = adoption_refusal(plan, desired, on_replica);
    for (AdoptionCandidate const& rival : candidates)
        if (rival.rank() == best.rank() && rival.server->unit != best.server->unit)
            plan.refusal = fmt::format("there are several servers. Write {} or {} in place of '{}'", best.server->unit,
                                       rival.server->unit, desired.type);
    return plan;
}

editing::Addition completed_addition(editing::Addition addition, AdoptionPlan const& plan, machine::FirstCopy const& copy) {
    std::map<std::string, std::string> const given(addition.attributes.begin(), addition.attributes.end());
    editing::Attributes found = unusual_attributes_of(plan.server);
    found.emplace_back("password-file", fmt::format("/etc/clusterd/secrets/{}-{}", plan.server.type, plan.server.port));
    // Without this attribute, the new secret would replace the clients' password.
    if (plan.server.type == "redis" && !given.contains("password-file")) found.emplace_back("password-for", "clusterd");
    found.insert(found.end(), plan.attributes.begin(), plan.attributes.end());
    found.emplace_back("reach", plan.reach);
    std::erase_if(found, [&given](auto const& attribute) { return given.contains(attribute.first); });
    addition.attributes.insert(addition.attributes.begin(), found.begin(), found.end());
    addition.kind = editing::Addition::Kind::database;
    addition.subject = plan.server.type;
    addition.files = copy.sets;
    addition.preferred = plan.primary;
    return addition;
}

machine::ProposalOrder files_order_for(PackagedDatabase const& server) {
    return {server.type, server.type == "redis" ? server.config : server.cluster};
}

procedures::ReleaseDatabase release_of(PackagedDatabase const& server, ResourceSpec const& resource, Spec const& spec,
                                       std::string const& node) {
    procedures::ReleaseDatabase release{server, Attributes(resource.attributes).text("password-file")};
    for (NodeSpec const& each : spec.nodes)
        for (LinkSpec const& link : each.links)
            (each.name == node ? release.own_addresses : release.peer_addresses).push_back(link.address);
    return release;
}

procedures::AdoptionMeans means_of(AdoptionPlan const& plan, machine::FirstCopy const& copy, std::string const& aside) {
    procedures::AdoptionMeans means{.displaced = plan.displaced, .aside = plan.sets_data_aside() ? aside : ""};
    means.reach = reach_in_words(plan.reach);
    if (!copy.sets.empty())
        means.files_change = fmt::format("Keep the server's configuration equal on both nodes. {}",
                                         fmt::join(describe_first_copy(copy, plan.primary, plan.replica), " "));
    return means;
}

// The sentences depend neither on the configuration's hash nor on the name for the old data.
std::vector<std::string> describe_adoption(AdoptionPlan const& plan, machine::FirstCopy const& copy) {
    procedures::DatabaseAdoption const outline{
        .primary = plan.primary, .replica = plan.replica, .adopted = {plan.server}, .proposed = "any"};
    return changes_of(adoption_procedure(outline, means_of(plan, copy, "any")));
}

}  // namespace clusterd::tool
