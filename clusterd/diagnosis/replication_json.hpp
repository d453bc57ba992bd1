// The member `replication` of a resource in the status document. Only status.cpp includes this.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/wire/json_fields.hpp"

namespace clusterd {

boost::json::object replication_json(Status const& status, std::string const& resource);
// `status` must already have the nodes' names. The result's `group` is left empty.
ReplicationStatus read_replication(Status const& status, json_fields::Fields const& in);

}  // namespace clusterd
