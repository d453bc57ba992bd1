// The steps of `add database`. The point of no return is the cluster's first start of the adopted server.
#pragma once

#include "clusterd/operations/procedures/runner.hpp"
#include "clusterd/wire/actions/databases.hpp"

namespace clusterd::procedures {

// The replica's server starts as soon as the resource exists, and must already find the primary's port, paths and passwords.
// A temporary group with only the <files> elements therefore comes first.
inline constexpr char const* staging_group = "clusterd-adoption";
std::string without_staging_group(std::string const& xml);

// What only the first run needs.
struct AdoptionMeans {
    std::optional<PackagedDatabase> displaced = {};  // The same instance on the replica's node.
    std::string aside = {};                          // Where its data goes, if it has any.
    std::string root_password = {};
    std::string active = {}, staged = {}, proposed = {};  // The configurations.
    std::vector<FilesSpec> staged_sets = {};
    std::string files_change = {};
    // It gives the node the secrets, and throws Stop if the node could not start the resource.
    std::function<void(std::string const& node)> require_startable = {};
    std::string reach = {};  // A sentence on who can connect.
};

// Such as "PostgreSQL 15".
std::string database_title(PackagedDatabase const& server);
Procedure adoption_procedure(DatabaseAdoption const& plan, AdoptionMeans const& means = {});

}  // namespace clusterd::procedures
