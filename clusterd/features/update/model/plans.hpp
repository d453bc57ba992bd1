// Turns an order into the steps of an operation, or refuses it.
#pragma once

#include "clusterd/features/update/model/view.hpp"
#include "clusterd/wire/operation.hpp"

namespace clusterd::ops {

// `verb` is update, restart, drill or hard-drill. The caller gives the operation its id.
Result<Operation> plan_operation(std::string_view verb, Order const& order, View const& view);

// The rest of a rolling restart, which is known once both servers have read their configuration.
std::vector<Step> rolling_steps(View const& view, std::string const& resource);

// Whether the two must not be open at the same time.
bool conflict(Operation const& one, Operation const& another);

}  // namespace clusterd::ops
