// Offers the actions of wire/actions/data.hpp, which a node's duty "data" performs.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::tool {

void offer_data_duty(procedures::Performer& performer, std::string const& socket, std::string const& node);

}  // namespace clusterd::tool
