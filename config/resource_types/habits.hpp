// The attributes that let a protected application behave as on one machine.
// Their defaults depend on the resource, so config/safeguards.hpp fills them in.
#pragma once

#include "config/types.hpp"

namespace clusterd {

inline Attribute manual_stop_attribute(std::string_view description) {
    return {.name = "manual-stop",
            .kind = AttributeKind::choice,
            .description = description,
            .choices = {"undo", "hold"},
            .on_change = OnChange::adjust_driver};
}

inline Attribute hold_warning_attribute() {
    return {.name = "hold-warning",
            .kind = AttributeKind::duration,
            .description = "a hold that lasts longer than this causes an alert; the default is 15min",
            .min = "1s",
            .max = "365d",
            .on_change = OnChange::adjust_driver};
}

inline Attribute fault_follows_attribute() {
    return {.name = "fault-follows",
            .kind = AttributeKind::choice,
            .description =
                "what happens if the resource keeps failing after its failure has moved the group. move: the group fails over "
                "again; restart (the default): the resource is restarted where it is",
            .choices = {"move", "restart"},
            .on_change = OnChange::adjust_driver};
}

}  // namespace clusterd
