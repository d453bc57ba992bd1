// What the descriptors of all replicated types share.
#pragma once

#include "config/types.hpp"

namespace clusterd {

// The attributes `replication`, `max-loss`, `accept-loss`, `hang-timeout` and `link`, appended to a type's own.
std::vector<Attribute> with_replication_attributes(std::vector<Attribute> own, std::string_view default_accept_loss);

ReplicationSpec replication_spec(ResourceSpec const& resource);

}  // namespace clusterd
