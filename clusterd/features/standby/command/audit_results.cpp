#include "clusterd/features/standby/command/audit_results.hpp"

#include "clusterd/features/databases/model/database_findings.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>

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
    JsonArray entries;
    for (AuditFinding const& finding : findings)
        entries.push_back(JsonObject{{"id", audit_name(finding)},
                                     {"resource", finding.resource},
                                     {"kind", finding.kind},
                                     {"at_risk", finding.weight != AuditWeight::note},
                                     {"acknowledged", finding.acknowledged},
                                     {"message", finding.statement},
                                     {"objects", finding.objects},
                                     {"count", finding.count},
                                     {"next", finding.remedy}});
    return JsonValue(entries).text();
}

}  // namespace clusterd::tool
