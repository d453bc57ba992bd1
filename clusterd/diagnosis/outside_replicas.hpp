// The replicas outside the pair (core/model/copy_outside.hpp) in the status document.
#pragma once

#include "clusterd/core/model/copy_outside.hpp"
#include "clusterd/wire/json_fields.hpp"

namespace clusterd {

// These add and read the members of a copy.
void add_outside_replicas_json(CopyState const& state, boost::json::object& copy);
void read_outside_replicas(json_fields::Fields const& copy, CopyState& state);

}  // namespace clusterd
