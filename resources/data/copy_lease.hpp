// What the driver of a <data storage="copy"> asks of its node's daemon, which copies the directory (docs/internals/data.md).
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"

#include <optional>
#include <string>

namespace clusterd {

class CopyLease {
public:
    explicit CopyLease(std::string resource);

    // Why the group waits for an operator to choose a copy, or empty.
    std::string obstacle() const;
    // Call it when the folder `files` exists, before it is mounted. This node stops receiving, and the peer's copy is marked as
    // outdated unless it is known to be equal.
    Result<Done> begin(Instant deadline);
    // Call it every second while the folder is mounted. After an error, nothing may write to the folder any longer.
    Result<Done> renew();
    // Call it after the unmount, also by force. The peer gets a last copy, or is marked as outdated. Without a permit, it
    // succeeds at once.
    Result<Done> finish(Instant deadline);

private:
    Result<Done> extend(char const* verb, Instant deadline);

    std::string resource_;
    Instant next_renewal_ = long_ago;
    std::optional<Instant> valid_until_;
};

}  // namespace clusterd
