// The duty "data" performs the actions of wire/actions/data.hpp in jobs, and tells a driver what the peer has at a path.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/wire/actions/data.hpp"

namespace clusterd {

inline constexpr Duration data_look_patience = std::chrono::seconds(10);

// The request for a node's facts about a path, and the facts in its answer.
DutyRequest data_look_request(procedures::DataPlace const& place);
Result<procedures::DataFacts> data_facts_in(Result<std::string> const& answer);

std::unique_ptr<Duty> make_data_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
