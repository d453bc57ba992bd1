#include "clusterd/features/update/job/operation_job.hpp"

#include "clusterd/features/update/job/node_update.hpp"
#include "clusterd/programs/agent/operations/client_gap.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <thread>

namespace clusterd::ops {
namespace {

using DrillClock = std::chrono::steady_clock;
// systemd ends a clusterd that is silent for 10 s.
constexpr std::chrono::seconds longest_extra_freeze{8};

class DrillClient {
public:
    TaskResult begin(JobOrder const& order) {
        if (order.address.empty()) return {};
        if (!client_) client_ = std::make_unique<ClientGap>(order.address, order.port);
        if (!await_answer(DrillClock::now() + std::chrono::seconds(5)))
            return {State::refused,
                    fmt::format("the service does not respond at {} port {}. Fix the service before you run a drill", order.address,
                                order.port)};
        client_->longest();
        return {};
    }

    // The peer needs a few heartbeats more than the permit, and the group would stay if this node returned before that.
    TaskResult freeze_worker(JobOrder const& order) const {
        pid_t const worker = getppid();
        if (kill(worker, SIGSTOP) != 0)
            return {State::failed, fmt::format("cannot freeze clusterd-worker: {}", std::strerror(errno))};
        auto const began = DrillClock::now();
        std::this_thread::sleep_for(std::chrono::milliseconds(order.permit_ms + order.permit_ms / 4 + 200));
        if (client_) await_answer(began + longest_extra_freeze);
        kill(worker, SIGCONT);
        return {};
    }

    TaskResult measure() const {
        if (!client_) return {};
        await_answer(DrillClock::now() + std::chrono::seconds(30));
        return {.client_ms = client_->longest().count()};
    }

private:
    bool await_answer(DrillClock::time_point deadline) const {
        for (auto const since = DrillClock::now(); !client_->answered_since(since);) {
            if (DrillClock::now() >= deadline) return false;
            std::this_thread::sleep_for(std::chrono::milliseconds(10));
        }
        return true;
    }

    std::unique_ptr<ClientGap> client_;
};

TaskResult perform_job_order(JobOrder const& order, DrillClient& drill) {
    switch (order.kind) {
        case StepKind::probe:
            return drill.begin(order);
        case StepKind::freeze:
            return drill.freeze_worker(order);
        case StepKind::measure:
            return drill.measure();
        case StepKind::fetch:
        case StepKind::install:
        case StepKind::reboot:
        case StepKind::rejoin:
        case StepKind::survey:
        case StepKind::provide:
        case StepKind::stage:
        case StepKind::migrate:
            return update_this_node(order);
        default:
            return {State::failed, "this step is not done by a job"};
    }
}

}  // namespace

void run_operation_job(JobChannel& channel) {
    for (DrillClient drill;;) {
        auto const order = read_job_order(channel.receive());
        channel.send(task_result_json(order ? perform_job_order(*order, drill) : TaskResult{State::failed, order.error()}));
    }
}

}  // namespace clusterd::ops
