// ResourceStatus::hold in the status document.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/wire/json_fields.hpp"

namespace clusterd {

std::string hold_json(HoldStatus const& hold);
HoldStatus read_hold(json_fields::Fields const& in);

}  // namespace clusterd
