// GET /metrics by HTTP on a TCP port, from a thread of its own: whoever reaches the port can't hold up the worker's loop.
//
// The worker makes one where <metrics> asks for it. Promises: one answer a connection; their number, what they may send and how long they may
// take is bounded; nothing but the metrics is told.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/loop/loop.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace clusterd::metrics {

class Server {
public:
    using Text = std::shared_ptr<std::string const>;
    // Asked on the loop's thread, may answer whenever it likes, on any thread.
    using Page = std::function<void(std::function<void(Text)> reader)>;

    // Port 0: one that is free (tests). An error names address and port. The loop outlives it.
    static Result<std::unique_ptr<Server>> open(Loop& loop, std::string const& address, std::uint16_t port, Page page);
    // Serves a load balancer's checks instead, on all addresses. `check` runs on the loop's thread, and returns the status and
    // the JSON for a request's target. An error is only the system's text.
    using Check = std::function<std::pair<unsigned, std::string>(std::string const& target)>;
    static Result<std::unique_ptr<Server>> open_for_checks(Loop& loop, std::uint16_t port, Check check);
    ~Server();
    std::uint16_t port() const;

private:
    struct Impl;
    explicit Server(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace clusterd::metrics
