#include "clusterd/programs/worker/votes/distrusted_devices.hpp"

#include "clusterd/platform/os/unique_fd.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <unistd.h>
#include <functional>

namespace clusterd {

// The hash is short, so that the name of the file does not identify a password among the attributes.
std::string DistrustedDevices::path_of(ResourceSpec const& device) const {
    std::string attributes;
    for (auto const& [name, value] : device.attributes) attributes += fmt::format("{}={}\n", name, value);
    return fmt::format("{}/distrusted-{}-{:04x}", state_dir_, device.name, std::hash<std::string>{}(attributes) & 0xffffU);
}

bool DistrustedDevices::contains(ResourceSpec const& device) const {
    return ::access(path_of(device).c_str(), F_OK) == 0;
}

void DistrustedDevices::set(ResourceSpec const& device, bool distrusted) const {
    if (distrusted) {
        UniqueFd const file(::open(path_of(device).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
    } else {
        ::unlink(path_of(device).c_str());
    }
}

}  // namespace clusterd
