// The members "diagnosis" and "facts" of the status document. Only status.cpp includes this.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/wire/json_fields.hpp"

namespace clusterd {

boost::json::object diagnosis_json(Status const& status);
boost::json::object facts_json(Status const& status);
// Reads what facts_json() wrote into `facts` and `typed_warnings`. The diagnosis is not read back: it follows from the rest.
void read_facts(json_fields::Fields const& in, Status& status);

}  // namespace clusterd
