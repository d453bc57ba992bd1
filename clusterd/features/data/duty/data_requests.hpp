// The requests to "data", which the duty "procedure" carries.
#pragma once

#include "clusterd/duties/action_order.hpp"
#include "clusterd/wire/actions/data.hpp"

namespace clusterd {

inline constexpr Duration data_look_patience = std::chrono::seconds(10);

// The request for a node's facts about a path, and the facts in its answer.
DutyRequest data_look_request(procedures::DataPlace const& place);
Result<procedures::DataFacts> data_facts_in(Result<std::string> const& answer);

// These throw Stop if `body` is malformed. The last tells a driver what the peer has at a path.
ActionOrder order_data_action(DutyContext const& context, std::string const& body);
ActionOrder order_data_look(DutyContext const& context, std::string const& body);
ActionOrder order_data_question(DutyContext const& context, std::string const& body);  // An action that changes nothing.
void describe_peer_data(DutyContext const& context, DutyPost& post, std::string const& body, DutyReply const& reply);

}  // namespace clusterd
