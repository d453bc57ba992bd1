// MariaDB's part of damage.hpp.
#pragma once

#include "resources/replication/damage.hpp"
#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

DamageFinding search_for_damage(Settings const& settings, Clues const& clues);

}  // namespace clusterd::mariadb
