#include "clusterd/features/databases/command/adoption_audit.hpp"

#include "clusterd/features/databases/command/data_offer.hpp"
#include "clusterd/features/databases/model/database_findings.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

// A node with an older version refuses the request.
std::optional<DatabaseAudit> audit_on(std::string const& node, DatabaseRequest const& request, AskAboutDatabase const& ask) {
    try {
        return ask(node, request).audit;
    } catch (Stop const& stop) {
        if (stop.code != exit_failed && stop.code != exit_refused) throw;
        return std::nullopt;
    }
}

void limit_needs_to_scope(DatabaseAudit& audit, AuditScope const& scope) {
    for (std::size_t index = 0; index < std::min(audit.needs.size(), audit.provisions.size()); ++index) {
        MachineNeed& need = audit.needs[index];
        if (scope.provides(need)) audit.provisions[index] = {};
        if (!scope.copies_files && (need.kind == NeedKind::file || need.kind == NeedKind::directory)) need.vital = false;
    }
}

void present_findings(AdoptionPlan& plan, std::vector<AuditFinding> const& findings, std::string const& mirror_command) {
    std::string obstacles;
    std::string others;
    for (AuditFinding const& finding : findings) {
        std::string const text = audit_sentence(finding, 400) + " " + finding.remedy;
        (finding.weight == AuditWeight::obstacle ? obstacles : others) += "\n  " + text;
        plan.warnings.push_back(text);
    }
    std::string offer;
    if (std::ranges::any_of(findings, &AuditFinding::suits_mirror)) {
        offer = mirror_offer(plan.primary, mirror_command);
        plan.warnings.push_back(offer);
    }
    if (obstacles.empty()) return;
    // Setup ends a message with a full stop, which must not become part of the command.
    if (!offer.empty()) offer += "\nThat restarts the server once.";
    throw Stop{exit_refused,
               fmt::format("{} on {} cannot be adopted yet, and was not touched.{}{}{}{}{}", plan.server.unit, plan.primary,
                           obstacles, others.empty() ? "" : "\nThese findings do not prevent the adoption:", others,
                           offer.empty() ? "" : "\n", offer)};
}

// The ways into the server that will need no password. An older node reports only that there is one, and only for Redis.
std::optional<AuditFinding> passwordless_logins(AdoptionOptions const& desired, DatabaseAudit const& audit) {
    if (!audit.admits_anybody.value_or(false)) return std::nullopt;
    auto const found = std::ranges::find(audit.findings, std::string(wider_reach_kind), &AuditFinding::kind);
    AuditFinding logins{.statement = "Clients need no password", .remedy = "Set requirepass in the server's configuration."};
    if (found != audit.findings.end())
        logins = *found;
    else
        logins.add(missing_requirepass);
    if (replaces_requirepass(desired.attributes) && logins.objects.front() == missing_requirepass) return std::nullopt;
    return logins;
}

void choose_reach(AdoptionPlan& plan, AdoptionOptions const& desired, DatabaseAudit const& audit) {
    auto const logins = passwordless_logins(desired, audit);
    plan.reach = audit.reach.value_or(reach_of_all);
    bool const is_withheld = desired.publishes && logins && plan.reach != reach_of_all && !desired.attributes.contains("reach");
    if (desired.publishes && !logins) plan.reach = published_reach(plan.reach);
    if (desired.attributes.contains("reach")) plan.reach = desired.attributes.at("reach");
    if (is_withheld)
        plan.warnings.push_back(fmt::format(
            "{} The server therefore stays closed to other machines at the group's address. {} After the adoption, you also need "
            "reach=\"{}\", which 'clusterctl edit' sets without a restart.",
            audit_sentence(*logins, 200), logins->remedy, published_reach(plan.reach)));
    else if (logins && plan.reach != reach_of_nodes)
        plan.warnings.push_back(fmt::format("{} Other machines that reach port {} can use the data with NO PASSWORD. {}",
                                            audit_sentence(*logins, 200), plan.server.port, logins->remedy));
}

}  // namespace

AuditScope scope_of_adoption(AdoptionPlan const& plan, machine::FirstCopy const& copy, bool copies_files,
                             std::string mirror_command) {
    auto provides = [sets = copy.sets, server = plan.server](MachineNeed const& need) {
        if (need.kind == NeedKind::directory && std::ranges::count(server.directories, need.name) > 0) return true;
        std::string const& path = need.kind == NeedKind::option ? server.config : need.name;
        return std::ranges::any_of(sets, [&](FilesSpec const& set) { return set.path == path || covers(set, path); });
    };
    return {std::move(provides), copies_files, std::move(mirror_command)};
}

void audit_adoption(AdoptionPlan& plan, AdoptionOptions const& desired, AskAboutDatabase const& ask, AuditScope const& scope) {
    DatabaseRequest request{.step = DatabaseStep::audit, .server = plan.server, .root_password = desired.root_password};
    std::optional<DatabaseAudit> own = audit_on(plan.primary, request, ask);
    choose_reach(plan, desired, own.value_or(DatabaseAudit()));
    if (own) std::erase_if(own->findings, [](AuditFinding const& each) { return each.kind == wider_reach_kind; });
    request.root_password.clear();
    request.needs = own ? own->needs : std::vector<MachineNeed>();
    std::optional<DatabaseAudit> const theirs = audit_on(plan.replica, request, ask);
    std::vector<AuditFinding> findings;
    if (own && theirs) {
        limit_needs_to_scope(*own, scope);
        findings = unmet_needs(own->needs, {plan.primary, own->provisions}, {plan.replica, theirs->provisions});
        if (!theirs->error.empty() && !scope.installs_server) findings.push_back(incomplete_audit(plan.replica, theirs->error));
        if (own->allows_row_logging) plan.attributes.emplace_back("binlog-format", "row");
    } else {
        findings.push_back(incomplete_audit(own ? plan.replica : plan.primary, "its clusterd is older, or does not respond"));
    }
    if (own) findings.insert(findings.end(), own->findings.begin(), own->findings.end());
    if (own && !own->error.empty()) findings.push_back(incomplete_audit(plan.primary, own->error));
    if (!plan.server.running && plan.server.content != DatabaseContent::empty && plan.server.type != "redis")
        findings.push_back(incomplete_audit(plan.primary, "the server does not run, so its tables are audited after the adoption"));
    present_findings(plan, findings, scope.mirror_command);
}

}  // namespace clusterd::tool
