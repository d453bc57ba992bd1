// Shows changes at their real paths to one thread and its child processes. The rest of the machine still sees the old files.
#pragma once

#include "clusterd/features/data/machine/files/model/packing.hpp"

#include <functional>

namespace clusterd::files {

// A change of one set that has been received, and is not written yet.
struct Arrival {
    std::string path = {};
    std::string archive = {};   // The folder in which the contents are stored durably.
    std::uint64_t version = 0;  // The version that it changes.
    Changes writes = {};
    std::string origin = {};
};
BOOST_DESCRIBE_STRUCT(Arrival, (), (path, archive, version, writes, origin))

// Runs `work` in a mount namespace in which overlays cover the sets. Throws Failure if they cannot be set up.
void run_in_preview(std::vector<Arrival> const& arrivals, std::function<void()> const& work);

}  // namespace clusterd::files
