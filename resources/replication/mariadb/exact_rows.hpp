// Writes the rows of the users' tables as SQL, and later proves that loading them has changed no value.
//
// mariadb-dump cannot do this, because the server prints a FLOAT with only six digits.
#pragma once

#include "resources/replication/mariadb/parts.hpp"

namespace clusterd::mariadb {

class ExactRows {
public:
    // The session must be in a transaction with a snapshot, and the tables outside InnoDB must be locked.
    Result<Done> write(Session& primary, int file);
    // Fails unless the server has exactly the rows that were written.
    Result<Done> verify(Session& loaded) const;

private:
    struct Written {
        Part table;
        std::string query;
        std::uint64_t digest = 0;
    };

    Result<Done> write_table(Session& primary, Part const& table, bool versioned, int file);

    std::vector<Written> written_;
};

}  // namespace clusterd::mariadb
