// Writes the rows of the users' tables as SQL, and later proves that loading them has changed no value.
//
// mariadb-dump cannot do this, because the server prints a FLOAT with only six digits.
#pragma once

#include "resources/replication/mariadb/parts.hpp"

namespace clusterd::mariadb {

class ExactRows {
public:
    using Sink = std::function<Result<Done>(std::string const& statement)>;

    // The session that runs the statements needs these settings, and the character set utf8mb4.
    static constexpr char const* loading_settings =
        "SET time_zone = '+00:00', sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', foreign_key_checks = 0, "
        "check_constraint_checks = 0, autocommit = 1 /*M!101100 , system_versioning_insert_history = 1 */";

    // The session must be in a transaction with a snapshot, and the tables outside InnoDB must be locked.
    Result<Done> write(Session& primary, int file);
    Result<Done> write_table(Session& primary, Part const& table, bool versioned, Sink const& sink);
    // Fails unless the server has exactly the rows that were written.
    Result<Done> verify(Session& loaded) const;

private:
    struct Written {
        Part table;
        std::string query;
        std::uint64_t digest = 0;
    };

    std::vector<Written> written_;
};

}  // namespace clusterd::mariadb
