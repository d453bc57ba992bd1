// PostgreSQL's part of damage.hpp.
#pragma once

#include "resources/replication/damage.hpp"
#include "resources/replication/postgres/installation.hpp"

namespace clusterd::postgres {

class LogReader {
public:
    // The clues in what the server has logged since the last call.
    Clues new_clues(Installation const& installation);

private:
    std::string path_;
    std::int64_t offset_ = 0;
};

DamageFinding search_for_damage(Installation const& installation, Clues const& clues);

}  // namespace clusterd::postgres
