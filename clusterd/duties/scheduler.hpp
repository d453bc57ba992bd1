// The one scheduler of the worker's background work. A task runs at its interval, and sooner when something triggers it.
//
// Triggers that arrive before a run are served by that one run, and those that arrive during a run by the next. Regular runs
// begin at common moments, so that they wake the machine once. Nothing here calls back before it returns.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/platform/loop/loop.hpp"

#include <functional>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace clusterd {

class Scheduler;

// Destroying it ends its run, and all later ones. It must not outlive its scheduler.
class ScheduledTask {
public:
    struct Options {
        Duration interval = {};  // From the end of a run to the next one, at most. With zero, only triggers start a run.
        // Heavy tasks run one at a time, and not while resources start or stop. They wait for Scheduler::longest_wait at most.
        bool is_heavy = false;
        bool is_check = false;  // Scheduler::run_checks includes it.
    };

    // A run begins with a call of `run`, and lasts until finish() is called. That may happen inside `run`.
    ScheduledTask(Scheduler& scheduler, Options options, std::function<void()> run);
    ~ScheduledTask();
    ScheduledTask(ScheduledTask const&) = delete;
    ScheduledTask& operator=(ScheduledTask const&) = delete;

    // The trigger. It never postpones a run.
    void run_within(Duration delay);
    // Calls `done` after a run that begins later than this call.
    void run_now(std::function<void()> done);
    // Ends the run, whatever its outcome. Without a run, it does nothing.
    void finish();
    // Withdraws the triggers, and begins the interval again. Those who wait for a run still get it.
    void postpone();
    // It applies from the next finish() or postpone().
    void set_interval(Duration interval) { options_.interval = interval; }

    bool is_running() const { return began_ != forever; }
    // Whether somebody waits for the run in progress.
    bool is_awaited() const { return !served_.empty(); }

private:
    friend class Scheduler;
    using Claim = std::shared_ptr<void>;  // A request is complete when no task holds its claim any longer.

    void begin(Instant now);
    Instant next_regular_run() const;

    Scheduler& scheduler_;
    Options options_;
    std::function<void()> run_;
    Instant due_ = forever, began_ = forever;
    std::vector<Claim> served_, waiting_;  // For the run in progress, and for the next one.
};

class Scheduler {
public:
    static constexpr Duration longest_wait = std::chrono::seconds(30);

    explicit Scheduler(Loop& loop) : loop_(loop) {}

    // Runs every check of this node, and calls `done` when all have finished.
    void run_checks(std::function<void()> done);

    // These tell it when resources start and stop.
    void see(Event const& event);
    void before(Effect const& effect);

private:
    friend class ScheduledTask;
    struct Request {
        std::weak_ptr<void> claim;
        std::function<void()> done;
    };

    Instant now() const { return loop_.now().mono; }
    void request(std::vector<ScheduledTask*> const& tasks, std::function<void()> done);
    Instant start_of(ScheduledTask const& task) const;
    ScheduledTask* next_task() const;
    void arm();
    void wake();

    Loop& loop_;
    std::vector<ScheduledTask*> tasks_;
    std::list<Request> requests_;
    std::set<std::string> changing_;  // The resources that are starting or stopping.
    Instant changed_at_ = long_ago;
    Loop::HandlePtr timer_;
};

}  // namespace clusterd
