// Derives from the configuration what the clients' view tests. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/standby/model/messages/client_survey.hpp"
#include "clusterd/features/standby/model/messages/firewall_trial.hpp"

#include <set>

namespace clusterd::clients {

struct SurveyPlan {
    Survey survey = {};
    procedures::DescribeFirewall served = {};
    std::set<std::string> owner_only = {};  // The groups that cannot run on the peer.
    std::set<std::string> replicated = {};  // The resources whose port clusterd itself may close on the standby.
    bool tests_routes = false;
    bool manages_routes = false, manages_default_route = false;
    std::string forwarding_group = {};  // A group that may rely on IP forwarding.
};

// `owned` are the groups that are to be online on this node.
SurveyPlan plan_survey(Spec const& spec, NodeIndex self, std::set<std::string> const& owned);

}  // namespace clusterd::clients
