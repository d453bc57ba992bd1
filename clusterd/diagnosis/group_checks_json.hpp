// The member `checks` of a group in the status document. Only status.cpp includes this.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/wire/json_fields.hpp"

namespace clusterd {

std::string group_checks_json(Status const& status, GroupStatus const& group);
// `status` must already have the nodes' names.
GroupCheckStatus read_group_check(Status const& status, json_fields::Fields const& in);

}  // namespace clusterd
