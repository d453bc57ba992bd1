#include "clusterd/features/databases/machine/audit/report.hpp"

#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/service/description.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/resource_types/reach.hpp"

#include <netdb.h>
#include <algorithm>
#include <stdexcept>

namespace clusterd::machine {
namespace {

void name_packages_of_needs(std::vector<MachineNeed>& needs) {
    std::set<std::string> paths;
    for (MachineNeed const& need : needs)
        if (need.name.starts_with("/usr/") && need.kind != NeedKind::icu) paths.insert(need.name);
    if (paths.empty()) return;
    auto const packages = package_manager().owners(paths);
    for (MachineNeed& need : needs)
        if (packages && packages->contains(need.name)) need.package = packages->at(need.name);
}

constexpr AuditRule unit_commands{
    "unit-commands", AuditWeight::risk,
    "clusterd starts the server with its unit's settings, but runs none of the commands in these files",
    "Put options into the server's configuration, and other commands into a unit of their own."};

void audit_unit(std::string const& unit, AuditReport& report) {
    for (std::string const& file : describe_service({.unit = unit}, {.unit = true}).unit_files) {
        if (!file.starts_with("/etc/") || file.find("/service.d/") != std::string::npos) continue;
        report.need({NeedKind::content, file, "the settings of " + unit});
        std::string const text = text_of_file(file);
        if (text.find("\nExecSt") != std::string::npos && file.ends_with(".conf")) report.add(unit_commands, file);
    }
}

}  // namespace

void AuditReport::add(AuditRule const& rule, std::string_view name, std::string_view detail) {
    auto finding = std::ranges::find(result.findings, std::string_view(rule.kind), &AuditFinding::kind);
    if (finding == result.findings.end())
        finding = result.findings.insert(finding, {rule.kind, rule.weight, rule.statement, rule.remedy, rule.suits_mirror});
    finding->add(name, detail);
}

void AuditReport::need(MachineNeed wanted) {
    if (wanted.name.size() > 1000) return;
    wanted.purpose.resize(std::min<std::size_t>(wanted.purpose.size(), 200));
    auto const known = std::ranges::find_if(
        result.needs, [&](MachineNeed const& each) { return each.kind == wanted.kind && each.name == wanted.name; });
    if (known != result.needs.end())
        known->vital = known->vital || wanted.vital;
    else if (result.needs.size() < MachineNeed::most)
        result.needs.push_back(std::move(wanted));
    else
        result.error = "the server takes more than " + std::to_string(MachineNeed::most) + " things from its machine";
}

void AuditReport::admits_without_password(std::string_view login, char const* remedy) {
    add({wider_reach_kind, AuditWeight::risk, "Clients need no password", remedy}, login);
    result.admits_anybody = true;
}

void AuditReport::listens_on(std::vector<std::string> const& places) {
    std::vector<std::string> addresses = places;
    for (std::string const& place : places) {
        addrinfo* found = nullptr;
        if (place.ends_with('*') || place == "localhost" || ::getaddrinfo(place.c_str(), nullptr, nullptr, &found) != 0) continue;
        for (addrinfo const* each = found; each != nullptr; each = each->ai_next)
            if (char text[NI_MAXHOST];
                ::getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST) == 0)
                addresses.emplace_back(text);
        ::freeaddrinfo(found);
    }
    result.reach = reach_of_listener(addresses);
}

DatabaseAudit audit_database(AuditedServer const& audited) {
    AuditReport report;
    try {
        if (audited.server.type == "postgres") audit_postgres(audited, report);
        if (audited.server.type == "mariadb") audit_mariadb(audited, report);
        if (audited.server.type == "redis") audit_redis(audited, report);
        if (!audited.server.unit.empty()) audit_unit(audited.server.unit, report);
    } catch (std::exception const& error) {
        report.result.error = error.what();
    }
    DatabaseAudit own = check_needs(audited, report.result.needs);
    if (report.result.error.empty()) report.result.error = own.error;
    report.result.provisions = std::move(own.provisions);
    name_packages_of_needs(report.result.needs);
    return std::move(report.result);
}

}  // namespace clusterd::machine
