// The attribute `reach` of a database, which says at which of a node's addresses other machines may connect. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <optional>

namespace clusterd {

inline constexpr char reach_of_all[] = "all", reach_of_nodes[] = "nodes", reach_of_group[] = "group";

std::optional<std::string> objection_to_reach(std::string const& reach);

// The addresses of the node at which other machines may connect. Without a value, there is no limit.
std::optional<std::vector<std::string>> addresses_in_reach(Spec const& spec, ResourceSpec const& database, NodeIndex node);
bool is_reached_at_group(ResourceSpec const& database);

// The reach of a server with these listening addresses, in the notation of any of the three servers.
std::string reach_of_listener(std::vector<std::string> const& addresses);
// The same reach, and also the group's addresses.
std::string published_reach(std::string const& reach);
// A sentence for a plan.
std::string reach_in_words(std::string const& reach);

// Whether the attributes of a <redis> give its clients a password. That helps only against `missing_requirepass`, and not against
// an ACL rule without one.
bool replaces_requirepass(std::map<std::string, std::string> const& attributes);
inline constexpr char missing_requirepass[] = "requirepass is not set";

bool is_application_type(std::string_view type);
// Whether the group's addresses are meant for the clients of something other than its database.
bool has_application(GroupSpec const& group);

}  // namespace clusterd
