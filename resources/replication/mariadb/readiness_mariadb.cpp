// The readiness check of <mariadb>.
#include "resources/common/readiness_check.hpp"
#include "resources/replication/mariadb/preconditions.hpp"

namespace clusterd {

void check_mariadb_readiness(ReadinessCheck& check) {
    if (auto const installed = mariadb::check_installation(mariadb::Settings(check.resource)); !installed)
        check.fail(installed.error(), "");
}

}  // namespace clusterd
