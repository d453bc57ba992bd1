#include "clusterd/features/standby/command/audit_results.hpp"

#include "clusterd/features/databases/model/database_findings.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::tool {

std::vector<AuditFinding> fresh_audit(Daemon& daemon) {
    Reply const reply = try_duty(daemon, "audit/now");
    if (!reply.ok()) return {};
    return procedures::value_or_stop(parse_database_audit(reply.body)).findings;
}

void print_audit(std::vector<AuditFinding> const& findings) {
    Paint const paint = stdout_paint();
    if (!findings.empty()) fmt::print("\nThe audit of the databases has found:\n");
    for (AuditFinding const& finding : findings) {
        fmt::print("  {}{}\n    {}:\n", paint(Tone::strong, printable(audit_name(finding))),
                   finding.acknowledged ? " (acknowledged)" : "", wrapped(finding.statement, paint.width, 4));
        for (std::string const& object : finding.objects) fmt::print("      {}\n", printable(object));
        if (finding.count > finding.objects.size()) fmt::print("      and {} more\n", finding.count - finding.objects.size());
        if (!finding.acknowledged) fmt::print("    {} {}\n", paint.utf8 ? "\u2192" : ">", wrapped(finding.remedy, paint.width, 6));
    }
}

std::string audit_results_json(std::vector<AuditFinding> const& findings) {
    std::vector<std::string> entries;
    for (AuditFinding const& finding : findings) {
        std::vector<std::string> objects;
        for (std::string const& object : finding.objects) objects.push_back(json_text(object));
        entries.push_back(fmt::format(
            R"({{"id":{},"resource":{},"kind":{},"at_risk":{},"acknowledged":{},"message":{},"objects":[{}],"count":{},"next":{}}})",
            json_text(audit_name(finding)), json_text(finding.resource), json_text(finding.kind),
            finding.weight != AuditWeight::note, finding.acknowledged, json_text(finding.statement), fmt::join(objects, ","),
            finding.count, json_text(finding.remedy)));
    }
    return fmt::format("[{}]", fmt::join(entries, ","));
}

}  // namespace clusterd::tool
