// The JSON documents that describe types, codes and the structure of a group. docs/internals/console-api.md lists their members.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/console/api/check_metrics.hpp"

#include <string>

namespace clusterd::console {

std::string types_document();
std::string glossary_document();
std::string commands_document();
// `metrics` is empty if the group runs on the peer.
std::string group_document(GroupSpec const& group, CheckMetrics const& metrics, RecentChecks& recent);

}  // namespace clusterd::console
