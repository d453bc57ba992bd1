// Computes the response to `clusterctl plan`: the core's forecast, with the times that were measured on this pair. It runs on a
// thread of its own, because heartbeats cannot wait for it.
#pragma once

#include "clusterd/core/node/node.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/programs/worker/history/history.hpp"
#include "clusterd/wire/plan.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace clusterd {

class PlanService {
public:
    PlanService(Loop& loop, Node const& node, History const& history, std::function<void()> finished);

    // Returns the plan as JSON, or nothing while any plan is being computed. Ask again after `finished` has been called.
    std::optional<std::string> plan(Command const& command);

private:
    enum class State { idle, computing };
    struct Finished {
        std::string request;
        std::string json;
        Instant at;
    };
    void compute(std::string const& request, Command const& command);

    Loop& loop_;
    Node const& node_;
    History const& history_;
    std::function<void()> notify_finished_;
    State state_ = State::idle;
    std::optional<Finished> finished_;  // Kept until it is fetched.
    std::unique_ptr<IoThread> thread_;
};

}  // namespace clusterd
