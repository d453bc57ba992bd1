// An engine's part in the comparison of two copies while their servers run (`clusterctl copy verify`).
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"

#include <functional>
#include <map>
#include <string>

namespace clusterd {

// Connects the jobs on the two nodes, so that they can agree on the moment that they compare. Messages arrive in order. They
// travel in the nodes' reports, 16 KiB at a time, so they are for positions and digests, and not for data.
class ComparisonLink {
public:
    static constexpr std::size_t max_message = std::size_t{16} << 20U;

    virtual ~ComparisonLink() = default;

    [[nodiscard]] virtual bool on_primary() const = 0;
    // If it is false, the replica is a preserved copy that receives nothing, and both copies are compared as they are.
    [[nodiscard]] virtual bool replica_follows() const = 0;
    // If it is true, the job must not make clients or the replica's replay wait for more than a moment. It fails instead, or
    // gives a part the digest `busy_part`.
    [[nodiscard]] virtual bool gives_way() const = 0;
    // The job must then return within a second, and leave no lock or pause behind in the server.
    [[nodiscard]] virtual bool cancelled() const = 0;

    // It returns at once. The message may contain any bytes.
    virtual void send(std::string const& message) = 0;
    // It fails at the deadline, which may be `forever`, or when the comparison is cancelled or the other job has failed.
    virtual Result<std::string> receive(Instant deadline) = 0;

    // Waits for a message as long as it takes, and calls `meanwhile` every 50 ms. An error of `meanwhile` ends the wait.
    Result<std::string> receive_while(std::function<Result<Done>()> const& meanwhile);
};

// The digest of each part of a copy, by a name for people, such as "table shop.orders". Names appear in events, so they must not
// contain stored data.
using Digests = std::map<std::string, std::string>;

// The part was not read, because it was in use. It is neither equal nor different.
inline constexpr char const* busy_part = "busy";

// Both nodes' jobs start together. They return equal digests exactly if the copies are equal, even while clients write. A job
// runs on a thread of its own beside the engine's other calls, so it has its own connections and shares no state with the engine.
using DigestJob = std::function<Result<Digests>(ComparisonLink&)>;

}  // namespace clusterd
