// `nginx -t` binds to its addresses, so on the standby it would reject every configuration that names a floating address.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace clusterd::files {

// For `work` and its child processes, a bind() to one of these addresses succeeds without effect if the node lacks the address.
// That needs root and seccomp's user notifications. Without them, `work` runs unchanged.
void run_as_if_bindable(std::vector<std::string> const& addresses, std::function<void()> const& work);

}  // namespace clusterd::files
