// Starts a long operation in the daemon, and follows it. The operation goes on when clusterctl ends.
#pragma once

#include "clusterd/features/update/model/view.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/wire/operation.hpp"

#include <functional>
#include <optional>

namespace clusterd::tool {

// The daemon's status and configuration, for the code that plans operations.
struct PairSnapshot {
    explicit PairSnapshot(Daemon& daemon);
    ops::View view(Daemon& daemon) const;

    Status status;
    Spec spec;
};

ops::Order order_from(Options const& options, std::string const& target = {});
ops::Operation ask_operations(Daemon& daemon, std::string const& verb, ops::Order const& order);

struct Following {
    Duration timeout = Duration::max();
    Duration silence = std::chrono::seconds(30);  // For so long the daemon may be away.
    bool with_times = false;
    std::int64_t shown = 0;                                  // The last line of progress that is not to be printed.
    std::function<bool(ops::Operation const&)> enough = {};  // Sees each record after its progress is printed.
};
// Prints the progress, except with --json, until the operation is not running. Throws Stop after a signal or the timeout.
ops::Operation follow_operation(Daemon& daemon, Options const& options, ops::Operation operation, Following how);

// Of an operation that is neither running nor done. It has the JSON of a command's outcome.
Stop failure_of(ops::Operation const& operation);

}  // namespace clusterd::tool
