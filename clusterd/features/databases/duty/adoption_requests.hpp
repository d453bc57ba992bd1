// The steps of wire/database_step.hpp, which the duty "procedure" carries.
#pragma once

#include "clusterd/duties/action_order.hpp"

namespace clusterd {

ActionOrder order_database_step(DutyContext const& context, std::string const& body);

}  // namespace clusterd
