#include "clusterd/programs/clusterctl/client/event_meaning.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/diagnosis/event_kinds.hpp"

namespace clusterd::tool {
namespace {

bool has_kind(EventRecord const& event, EventKind kind) {
    return event.kind == info_of(kind).name;
}

bool has_reason(EventRecord const& event, ReasonCode code) {
    return event.code == reason_name(code);
}

}  // namespace

bool all_fence_devices_failed(EventRecord const& event) {
    if (!has_kind(event, EventKind::fencing_failed)) return false;
    return !has_reason(event, ReasonCode::fence_trying_next_device);
}

bool is_power_on_result(EventRecord const& event) {
    if (!has_kind(event, EventKind::fence_device)) return false;
    return has_reason(event, ReasonCode::fence_powered_on) || has_reason(event, ReasonCode::fence_power_on_failed);
}

}  // namespace clusterd::tool
