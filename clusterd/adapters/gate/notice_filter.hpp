// Keeps the notices of the gate's own renewals in the kernel, so that they do not wake the worker's loop.
#pragma once

#include "clusterd/adapters/gate/netlink.hpp"

namespace clusterd::gate {

// From now on, `listener` gets no notices of the changes that are sent through `writer`. Both sockets must be open, and `writer`
// must stay open as long as `listener`. If the kernel refuses the filter, the notices keep arriving.
void ignore_notices_caused_by(Netlink const& writer, Netlink const& listener);

}  // namespace clusterd::gate
