// One node's half of `clusterctl copy verify` for MariaDB.
//
// The primary pauses its commits until both servers have a snapshot of the same moment. A snapshot covers neither schema changes
// nor engines other than InnoDB, so each part that differs is read a second time, while it cannot change.
#pragma once

#include "resources/replication/comparison.hpp"
#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

Result<Digests> digest_copy(Settings const& settings, ComparisonLink& link);

}  // namespace clusterd::mariadb
