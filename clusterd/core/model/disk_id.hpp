// What the id of a quorum disk says of it.
#pragma once

#include "clusterd/core/model/ids.hpp"

namespace clusterd {

// Made in the place of another one, for a cluster that there is (`quorum replace`): no cluster is founded on it. The rest of an id is drawn.
constexpr StoreId replaces_bit = StoreId{1} << 63;
constexpr bool replaces_another(StoreId disk) { return (disk & replaces_bit) != 0; }

}  // namespace clusterd
