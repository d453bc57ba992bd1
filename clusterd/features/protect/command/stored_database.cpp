#include "clusterd/features/protect/command/stored_database.hpp"

#include "clusterd/features/databases/model/database_findings.hpp"
#include "clusterd/features/protect/machine/inventory.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

// By the kind of an audit's finding. An empty text keeps the finding's own. The other kinds concern only replication.
std::map<std::string, std::pair<std::string, std::string>> const& crash_wordings() {
    static std::pair<std::string, std::string> const memory{"Each restart, move and failover empties these MEMORY tables",
                                                            "To keep a table's rows, first run ALTER TABLE NAME ENGINE=InnoDB."};
    static std::map<std::string, std::pair<std::string, std::string>> const wordings{
        {"non-transactional-tables", {"These tables have no transactions, so a failover can damage them", ""}},
        {"memory-rows", memory},
        {"memory-tables", memory},
        {"volatile-tables", memory},
        {"unlogged-tables", {"A failover empties these unlogged tables", ""}},
        {"unflushed-commits", {"With these settings, a failover can lose commits", "The server's defaults are safe."}},
        {"asynchronous-commits", {}},
        {"torn-pages", {}},
        {"several-databases", {}}};
    return wordings;
}

std::string with_name_replaced(std::string const& expression, std::string const& old, std::string const& replacement) {
    std::string result;
    for (std::size_t start = 0, end = 0; start < expression.size(); start = end + 1) {
        end = std::min(expression.find_first_of(" \t\n(),", start), expression.size());
        std::string const word = expression.substr(start, end - start);
        result += (word == old ? replacement : word) + expression.substr(end, 1);
    }
    return result;
}

}  // namespace

Texts notes_on_stored_database(std::string const& unit, AdoptionOptions const& desired, AskAboutDatabase const& ask) {
    if (desired.type == "redis") return {};
    DatabaseAudit audit{.error = "clusterd cannot query this server"};
    for (PackagedDatabase const& server :
         ask(desired.primary, {.server = {.type = desired.type}, .root_password = desired.root_password}).servers)
        if (server.running && is_wanted_server(server, desired))
            audit = ask(desired.primary, {DatabaseStep::audit, server, desired.root_password}).audit.value_or(audit);
    Texts notes;
    for (AuditFinding& finding : audit.findings) {
        if (!crash_wordings().contains(finding.kind)) continue;
        auto const& [statement, remedy] = crash_wordings().at(finding.kind);
        if (!statement.empty()) finding.statement = statement;
        notes.push_back(audit_sentence(finding, 400) + " " + (remedy.empty() ? finding.remedy : remedy));
    }
    if (!audit.error.empty())
        notes.push_back("It is not known whether all tables and settings of " + unit + " are crash-safe: " + audit.error + ".");
    return notes;
}

std::string successor_of_unit(std::string const& unit) {
    auto const old = layouts::DebianCluster::of_unit(unit);
    if (!old || properties_of(unit)["ActiveState"] == "active") return {};
    // The upgrade sets the old cluster to "manual".
    if (("\n" + machine::text_of_file(old->configuration() + "/start.conf")).find("\nauto") != std::string::npos) return {};
    for (auto const& version : unit_files::entries_of_directory(layouts::DebianCluster::configurations))
        if (std::string const other = layouts::DebianCluster{version.filename(), old->name}.unit();
            properties_of(other)["ActiveState"] == "active")
            return other;
    return {};
}

void replace_superseded_units(ApplicationEdit& edit, std::string const& group,
                              std::map<std::string, std::string> const& successors) {
    for (auto const& [old, unit] : successors) {
        auto const added = std::ranges::find(edit.units, unit, &procedures::ProtectedUnit::unit);
        if (added == edit.units.end()) continue;
        editing::ElementText const root = editing::outline_of(edit.xml);
        editing::TextEditor editor(edit.xml);
        for (editing::ElementText const& parent : root.children)
            for (editing::ElementText const& each : parent.children)
                if (auto const* const depends = each.attribute("depends"); depends != nullptr && parent.value("name") == group)
                    editor.change(*depends, with_name_replaced(depends->value, old, added->resource));
        edit.xml = procedures::value_or_stop(editing::with_removal(editor.result(), old, editing::Dependents::keep)).xml;
    }
}

}  // namespace clusterd::tool::protect
