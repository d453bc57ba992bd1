// What an update has achieved, according to the checks of both nodes.
#pragma once

#include "clusterd/features/update/model/view.hpp"
#include "clusterd/wire/operation.hpp"

namespace clusterd::ops {

// Records the check in the result, if there is one, in place of the node's earlier one.
void keep_node_check(Operation& update, std::string const& node, TaskResult const& result);
bool is_up_to_date(NodeCheck const& check);
// The first few items of a check's list.
std::string first_items(std::vector<std::string> const& items);
// A clause about a resource that has failed and was restarted after that time, or nothing.
std::string failure_since(View const& view, std::int64_t wall_ms);

// For an update whose last step is done. The advice is empty if nothing is left to do.
std::string update_summary(Operation const& update, View const& view);
std::string update_advice(Operation const& update, View const& view);

}  // namespace clusterd::ops
