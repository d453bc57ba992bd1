// The attribute `trial` of <service> and <process>.
#pragma once

#include "config/types.hpp"

namespace clusterd {

// It has no default value, so that the attributes of existing resources stay the same in an upgrade.
inline Attribute trial_attribute() {
    return {.name = "trial",
            .kind = AttributeKind::yes_no,
            .description = "whether the standby tries the start in a sandbox, daily and after each change; the default is no",
            .on_change = OnChange::skip_driver};
}

}  // namespace clusterd
