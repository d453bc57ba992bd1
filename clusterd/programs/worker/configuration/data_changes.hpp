// Keeps a change of the configuration from restarting a service on the old directory that a <data> covers.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/result.hpp"

#include <functional>

namespace clusterd {

class Duties;

struct DataChangeContext {
    Duties& duties;
    NodeIndex self;
    Spec const& active;
};

// `command` is an apply with a parsed configuration. `done` is called at once, unless the nodes must be asked.
void check_data_change(DataChangeContext const& context, Command const& command,
                       std::function<void(Result<Done> const&)> const& done);

}  // namespace clusterd
