// What the auditors of the three servers share. Their functions throw std::runtime_error.
#pragma once

#include "clusterd/features/databases/machine/audit/audit.hpp"

#include <map>

namespace clusterd::machine {

// See AuditFinding.
struct AuditRule {
    char const* kind;
    AuditWeight weight;
    char const* statement;
    char const* remedy;
    bool suits_mirror = false;
};

// These four are only for an adoption's plan.
inline constexpr AuditRule changed_settings{"changed-settings", AuditWeight::note, "Replication changes these settings",
                                            "A hand-back restores them."};
inline constexpr AuditRule unflushed_commits{"unflushed-commits", AuditWeight::note,
                                             "Replication flushes every commit, despite these settings",
                                             "Commits may become slower."};
inline constexpr AuditRule torn_pages{"torn-pages", AuditWeight::note, "With these settings, a power cut can damage the data",
                                      "Turn them on, unless the filesystem writes pages atomically."};
inline constexpr AuditRule several_databases{"several-databases", AuditWeight::note, "The server moves with all its databases",
                                             "Give their users on other machines the group's address."};

class AuditReport {
public:
    void add(AuditRule const& rule, std::string_view name, std::string_view detail = {});
    // The first purpose of a need is kept.
    void need(MachineNeed wanted);
    // The addresses or host names in the server's own settings.
    void listens_on(std::vector<std::string> const& places);
    // A rule or account that lets another machine in without a password.
    void admits_without_password(std::string_view login, char const* remedy);

    DatabaseAudit result;
};

void audit_postgres(AuditedServer const& audited, AuditReport& report);
void audit_mariadb(AuditedServer const& audited, AuditReport& report);
void audit_redis(AuditedServer const& audited, AuditReport& report);

// For the kinds `option`, `plugin` and `filter`. The keys are the needs' names.
std::map<std::string, Provision> mariadb_provisions(AuditedServer const& audited, NeedKind kind);

}  // namespace clusterd::machine
