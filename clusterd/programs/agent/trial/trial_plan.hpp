// Works out what a trial starts, in which order, and what its sandbox needs.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/agent/trial/sandbox.hpp"
#include "clusterd/wire/trial.hpp"
#include "config/profiles/profile.hpp"

#include <set>
#include <string>
#include <vector>

namespace clusterd::trial {

struct Candidate {
    ResourceSpec resource = {};          // With the attributes that its driver would get on this node.
    std::set<std::string> needs = {};    // The resources that it depends on, apart from addresses, routes and names.
    std::vector<std::string> test = {};  // Its configuration test, if it has one.
    bool is_known_server = false;
    Profile profile = {};
};

struct TrialPlan {
    SandboxPlan sandbox;
    std::vector<Candidate> candidates;  // Each comes after those that it needs.
};

TrialPlan plan_trial(Spec const& spec, GroupSpec const& group, TrialOrder const& order);

}  // namespace clusterd::trial
