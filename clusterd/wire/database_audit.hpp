// The documents of a database's audit, which database_step.cpp encodes. A result has at most 1 MiB, and an order 8 MiB.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// An obstacle stops an adoption. In a running pair, it is reported like a risk.
enum class AuditWeight : std::uint8_t { note, risk, obstacle };

inline constexpr char wider_reach_kind[] = "wider-reach";

// All objects of one server that have the same problem.
struct AuditFinding {
    static constexpr std::size_t most_objects = 50;

    std::string kind = {};  // It is part of the name in an acknowledgement, so it never changes.
    AuditWeight weight = AuditWeight::risk;
    std::string statement = {};  // The beginning of a sentence that ends with the objects.
    std::string remedy = {};
    bool suits_mirror = false;      // The problem would not exist if the data directory were on a mirror.
    bool hinders_takeover = false;  // The replica's server could not start, or could not open its data.
    std::vector<std::string> objects = {};
    std::uint32_t count = 0;
    std::uint32_t checksum = 0;  // It covers the names of all objects, in any order.
    std::string resource = {};
    bool acknowledged = false;

    // `detail`, such as a size, may change without ending an acknowledgement. Control characters are replaced.
    void add(std::string_view name, std::string_view detail = {});
};

enum class NeedKind : std::uint8_t {
    library,  // The name is a path.
    file,     // The server's user must be able to read it.
    content,  // The same, and it must be equal on both nodes.
    directory,
    program,
    locale,
    collation,  // The version of the C library's sort order for this locale.
    icu,        // The name is the path of the program that is linked with ICU.
    time_zone,  // The machine's own.
    architecture,
    option,  // An option in MariaDB's configuration files.
    plugin,  // The running MariaDB has loaded it.
    filter,  // The running MariaDB's replication filters.
};

// Something that a server takes from its machine.
struct MachineNeed {
    static constexpr std::size_t most = 400;

    NeedKind kind = NeedKind::file;
    std::string name = {};
    std::string purpose = {};  // Such as "plugin ARCHIVE".
    bool vital = false;        // Without it, the server does not start or cannot open its data.
    std::string package = {};  // It has the file on the primary's node.
};

enum class ProvisionState : std::uint8_t { unknown, missing, unusable, present };

// What one machine has for one need.
struct Provision {
    ProvisionState state = ProvisionState::unknown;
    std::string value = {};  // The nodes' values must be equal. It may be the hash of a secret, so only root sees it.
    std::string shown = {};  // The value for people, or why it is unusable.
};

struct AuditAcknowledgement {
    std::string in, values;
};

struct DatabaseAudit {
    std::string error = {};  // Why the audit is incomplete.
    std::vector<AuditFinding> findings = {};
    std::vector<MachineNeed> needs = {};
    std::vector<Provision> provisions = {};  // Of the machine that answers, in the order of the needs.
    bool allows_row_logging = false;         // No large table of MariaDB lacks a key.
    std::vector<AuditAcknowledgement> acknowledged = {};
    std::optional<std::string> reach = {};    // What the server's own settings allow, as a value of that attribute.
    std::optional<bool> admits_anybody = {};  // Another machine would need no password.
};

// What the duty asks of its job, and of the peer.
struct AuditOrder {
    std::string resource = {};
    std::optional<std::vector<MachineNeed>> needs = {};  // If there are any, only they are checked.
    std::string xml = {};
};

std::string audit_json(DatabaseAudit const& audit);
std::string audit_json(AuditOrder const& order);
Result<DatabaseAudit> parse_database_audit(std::string_view text);
Result<AuditOrder> parse_audit_order(std::string_view text);

}  // namespace clusterd
