#include "clusterd/core/model/names.hpp"
#include "clusterd/features/databases/job/jobs.hpp"
#include "clusterd/features/databases/machine/audit/audit.hpp"
#include "config/attributes.hpp"
#include "config/parse.hpp"
#include "config/resource_types/reach.hpp"
#include "config/resource_types/server_instance.hpp"
#include "resources/replication/packaged_units.hpp"
#include "resources/replication/postgres/installation.hpp"
#include "resources/replication/redis/settings.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

Result<machine::AuditedServer> audited_server_of(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    machine::AuditedServer audited{.server = {.type = resource.type,
                                              .config = given.text("config"),
                                              .data = given.text("data"),
                                              .port = given.text("port"),
                                              .socket = given.text("socket"),
                                              .user = given.text("user"),
                                              .running = true},
                                   .is_managed = true,
                                   .password_file = given.text("password-file")};
    PackagedDatabase& server = audited.server;
    if (may_manage_units())
        for (PackagedUnit const& unit : packaged_units(resource))
            if (unit.same_data && server.unit.empty()) server.unit = unit.service;
    if (resource.type == "postgres") {
        // A replica may still lack its data directory, which no check of a need uses.
        if (auto const found = postgres::find_installation(resource)) {
            server.data = found->data.path();
            server.program = found->programs;
            server.series = std::to_string(found->version());
        }
    } else if (resource.type == "redis") {
        redis::Settings const settings(resource);
        auto const own = settings.own_configuration();
        if (!own) return own.failure();
        server.config = own->path;
        server.program = settings.program;
        server.user = settings.user;
    }
    return audited;
}

// A login without a password is the cluster's concern if the cluster admits more machines than the server's own settings would.
void audit_reach(ResourceSpec const& resource, DatabaseAudit& audit) {
    auto const logins = std::ranges::find(audit.findings, std::string(wider_reach_kind), &AuditFinding::kind);
    if (logins == audit.findings.end()) return;
    std::string const own = audit.reach.value_or(reach_of_all), reach = Attributes(resource.attributes).text("reach", reach_of_all);
    bool const is_wider = own != reach_of_all && reach != own && reach != reach_of_nodes && listens_on_all_addresses(resource);
    // The driver reports ACL rules that override its password.
    if (!is_wider || (resource.type == "redis" && replaces_requirepass(resource.attributes))) {
        audit.findings.erase(logins);
        return;
    }
    logins->statement = "Other machines can use the data without a password";
    logins->remedy += fmt::format(" Or give the resource reach=\"{}\" with 'clusterctl edit', which restarts nothing.", own);
}

DatabaseAudit perform_audit_order(AuditOrder const& order) {
    ParseResult const parsed = parse_config(order.xml, "the active configuration", Standing::counts);
    ResourceSpec const* const resource = parsed.spec ? find_by_name(*parsed.spec, order.resource).resource : nullptr;
    if (resource == nullptr) return {.error = "the node's configuration does not have the resource"};
    auto const audited = audited_server_of(*resource);
    if (!audited) return {.error = audited.error()};
    if (order.needs) return machine::check_needs(*audited, *order.needs);
    DatabaseAudit audit = machine::audit_database(*audited);
    audit_reach(*resource, audit);
    // The configuration has settled these.
    Attributes const given(resource->attributes);
    std::erase_if(audit.findings, [&](AuditFinding const& finding) {
        return (finding.kind == "asynchronous-commits" && given.text("replication") == "async") ||
               (finding.kind == "statement-logging" && resource->attributes.contains("binlog-format"));
    });
    for (ExpectedDifference const& each : parsed.telling.expected)
        if (each.in.starts_with("database:" + order.resource + ":")) audit.acknowledged.push_back({each.in, each.values});
    return audit;
}

}  // namespace

void run_audit_job(JobChannel& channel) {
    auto const order = parse_audit_order(channel.receive());
    channel.send(audit_json(order ? perform_audit_order(*order) : DatabaseAudit{.error = order.error()}));
}

}  // namespace clusterd
