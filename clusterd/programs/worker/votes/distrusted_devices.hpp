// The fence devices that have reported a running peer as off. Each has a file in the state directory, because a worker that starts
// after the peer was lost could not find that out again. A device whose attributes have changed is another device.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <string>
#include <utility>

namespace clusterd {

class DistrustedDevices {
public:
    explicit DistrustedDevices(std::string state_dir) : state_dir_(std::move(state_dir)) {}

    bool contains(ResourceSpec const& device) const;
    void set(ResourceSpec const& device, bool distrusted) const;

private:
    std::string path_of(ResourceSpec const& device) const;

    std::string state_dir_;
};

}  // namespace clusterd
