// GroupStatus::data in the status document.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/wire/json_fields.hpp"

namespace clusterd {

std::string data_json(std::vector<DataStatus> const& directories);
DataStatus read_data_status(json_fields::Fields const& in);

}  // namespace clusterd
