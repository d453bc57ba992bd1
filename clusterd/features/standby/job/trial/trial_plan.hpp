// Works out what a trial starts, in which order, and what its sandbox needs.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/standby/job/trial/sandbox.hpp"
#include "clusterd/features/standby/model/messages/client_survey.hpp"
#include "clusterd/wire/trial.hpp"
#include "config/profiles/profile.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace clusterd::trial {

struct Candidate {
    ResourceSpec resource = {};          // With the attributes that its driver would get on this node.
    std::set<std::string> needs = {};    // The resources that it depends on, apart from addresses, routes and names.
    std::vector<std::string> test = {};  // Its configuration test, if it has one.
    bool is_only_tested = false;         // A database server is not started without its data.
    Profile profile = {};
};

struct TrialPlan {
    std::string group;
    std::vector<clients::Note> notes = {};  // They have the questions that the owner answers.
    SandboxPlan sandbox = {};
    std::vector<Candidate> candidates = {};          // Each comes after those that it needs.
    std::map<std::string, std::string> copies = {};  // The paths of the <data> that have a copy on this node, by resource.
    std::set<std::string> storage = {};              // The group's resources that hold files.
    std::set<std::string> named = {};                // The paths that the group's configurations name.
};

TrialPlan plan_trial(Spec const& spec, GroupSpec const& group, TrialOrder const& order, bool with_copies = false);

}  // namespace clusterd::trial
