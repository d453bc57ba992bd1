// Runs a group's hook. Like an alert, a hook is not started by the guard, because a hook must also run without a permit.
#pragma once

#include "clusterd/wire/host_message.hpp"

#include <string>

namespace clusterd {

// Blocks until the hook has exited or its timeout has expired. Returns the error, or an empty text after a success.
std::string run_hook(host::Hook const& hook);

}  // namespace clusterd
