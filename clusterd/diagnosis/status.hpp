// Status <-> the JSON of `clusterctl status --json` (the tool's contract), and how every state is spelt.
//
// The API writes it, clusterctl reads it back. Fields beyond the contract may be added, none renamed: scripts rely on them.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/wire/rfc3339.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

std::string status_json(Status const& status);
// Refuses what lacks a field of the contract or has an unknown value, naming the field.
Result<Status> parse_status(std::string_view json);

std::string_view spell(ResourceState state);
std::string_view spell(GroupState state);
std::string_view spell(NodeState state);
std::string_view spell(QuorumState state);
std::string_view spell(PermitSource source);
std::string_view spell(Health health);
std::string_view spell(Role role);
std::string_view spell(FenceState state);

}  // namespace clusterd
