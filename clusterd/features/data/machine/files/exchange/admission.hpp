// Decides whether received changes may replace a group's files on this node. Changes of several sets may be valid only together,
// like a certificate and its key, so the sets of a group share one object. Any thread may call it.
#pragma once

#include "clusterd/features/data/machine/files/disk/preview.hpp"
#include "clusterd/features/data/machine/files/exchange/calls.hpp"

#include <mutex>

namespace clusterd::files {

class Admission {
public:
    // Validates one set as the node would be after these changes.
    using Test = std::function<Rejection(std::vector<Arrival> const&)>;

    // Changes that pass only together are stored in the file `record` until all are written, and `announce` gets their paths.
    Admission(std::string record, std::function<void(std::string const& path)> announce);

    // Rejects a change only if the present files pass the test. A rejected change waits for changes of the other sets.
    Rejection admit(Arrival const& arrival, Test const& test);
    void withdraw(std::string const& path);
    // A change that was admitted together with others. It must be written even without the peer, or after a crash.
    std::optional<Arrival> due(std::string const& path);
    void settle(std::string const& path);

private:
    struct Waiting {
        Arrival arrival;
        Test test;
    };
    bool admit_all_waiting();

    std::string const record_;
    std::function<void(std::string const&)> const announce_;
    std::mutex testing_, state_;
    std::map<std::string, Waiting> waiting_;
    std::map<std::string, Arrival> due_;
};

}  // namespace clusterd::files
