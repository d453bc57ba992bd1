// The parts of a MariaDB copy that `clusterctl copy verify` compares, and their digests. The server hashes the rows itself.
#pragma once

#include "resources/replication/mariadb/session.hpp"

#include <set>

namespace clusterd::mariadb {

// Views and sequences count as tables. Accounts, routines and events are rows of tables in the database `mysql`.
struct Part {
    std::string database;
    std::string table;  // It is empty for the database itself.

    std::string sql_name() const;
    std::string label() const { return (table.empty() ? "database " : "table ") + sql_name(); }
    auto operator<=>(Part const&) const = default;  // NOLINT(modernize-use-nullptr): clang-tidy 14 is mistaken.
};

struct PartDefinition {
    std::string digest;        // It is empty if the part does not exist.
    std::string rows_query;    // It is empty if the part stores no rows.
    bool in_snapshot = false;  // A consistent snapshot covers the rows.
};

Result<std::set<Part>> list_parts(Session& session);
Result<std::set<Part>> list_innodb_tables(Session& session);
// Within a transaction, an InnoDB table keeps this definition until the transaction ends.
Result<PartDefinition> define_part(Session& session, Part const& part);
// Covers the definition and the rows, whatever their order.
Result<std::string> digest_part(Session& session, PartDefinition const& definition);

}  // namespace clusterd::mariadb
