// Chooses the server that is adopted, and the node whose data is used. Pure.
#pragma once

#include "clusterd/features/databases/model/database_adoption.hpp"
#include "clusterd/platform/machine/first_copy.hpp"
#include "clusterd/wire/database_step.hpp"
#include "config/edit/edits.hpp"
#include "config/profiles/database_type.hpp"
#include "config/profiles/layouts.hpp"
#include "config/resource_types/reach.hpp"

#include <array>
#include <map>
#include <optional>

namespace clusterd::tool {

struct AdoptionOptions {
    std::string type = {};
    std::string unit = {};  // It is empty unless the user has named one server's unit.
    std::map<std::string, std::string> attributes = {};
    std::string primary = {};
    std::string root_password = {};
    layouts::Family family = layouts::Family::debian;
    // Other machines are to reach the server at its group's address, if it asks them for a password.
    bool publishes = true;
};

// In both arrays, the node on which the command runs comes first.
struct DatabaseSurvey {
    std::array<std::string, 2> nodes;
    std::array<DatabaseReply, 2> found = {};
};

struct AdoptionPlan {
    std::string primary, replica;
    PackagedDatabase server;
    std::optional<PackagedDatabase> displaced = {};  // The same instance on the replica's node.
    std::string refusal = {};
    // The audit completes these.
    std::vector<std::string> warnings = {};
    editing::Attributes attributes = {};
    std::string reach = reach_of_all;

    bool sets_data_aside() const;
};

bool is_wanted_server(PackagedDatabase const& server, AdoptionOptions const& desired);

// There is no plan if neither node has a packaged server that matches the request.
std::optional<AdoptionPlan> plan_adoption(AdoptionOptions const& desired, DatabaseSurvey const& survey);

// Fills in what the user has left open.
editing::Addition completed_addition(editing::Addition addition, AdoptionPlan const& plan, machine::FirstCopy const& copy);
machine::ProposalOrder files_order_for(PackagedDatabase const& server);
// The action that returns the server on `node` to its unit.
procedures::ReleaseDatabase release_of(PackagedDatabase const& server, ResourceSpec const& resource, Spec const& spec,
                                       std::string const& node);
procedures::AdoptionMeans means_of(AdoptionPlan const& plan, machine::FirstCopy const& copy, std::string const& aside);
std::vector<std::string> describe_adoption(AdoptionPlan const& plan, machine::FirstCopy const& copy);

}  // namespace clusterd::tool
