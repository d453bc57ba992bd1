// The fence devices that have reported a running peer as off. Each has a file in the run directory, because a worker that starts
// after the peer was lost could not find that out again. A device whose attributes have changed is another device.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <string>
#include <utility>

namespace clusterd {

class DistrustedDevices {
public:
    explicit DistrustedDevices(std::string run_dir) : run_dir_(std::move(run_dir)) {}

    bool contains(ResourceSpec const& device) const;
    void set(ResourceSpec const& device, bool distrusted) const;

private:
    std::string path_of(ResourceSpec const& device) const;

    std::string run_dir_;
};

}  // namespace clusterd
