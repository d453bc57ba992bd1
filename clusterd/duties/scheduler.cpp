#include "clusterd/duties/scheduler.hpp"

#include "clusterd/duties/background_pause.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration calm_after_action = std::chrono::seconds(1);  // It bridges the gaps between the actions of a failover.

// An interval ends early, at a multiple of this, which takes at most a quarter from it.
Duration grain_of(Duration interval) {
    for (Duration const grain : {std::chrono::seconds(5), std::chrono::seconds(1)})
        if (interval >= 4 * grain) return grain;
    return Duration{1};
}

bool starts_or_stops(ActionKind kind) {
    return kind == ActionKind::start || kind == ActionKind::stop || kind == ActionKind::kill || kind == ActionKind::prepare;
}

}  // namespace

ScheduledTask::ScheduledTask(Scheduler& scheduler, Options options, std::function<void()> run)
    : scheduler_(scheduler), options_(options), run_(std::move(run)) {
    scheduler_.tasks_.push_back(this);
    postpone();
}

ScheduledTask::~ScheduledTask() {
    std::erase(scheduler_.tasks_, this);
    served_.clear();
    waiting_.clear();
    scheduler_.arm();
}

Instant ScheduledTask::next_regular_run() const {
    if (options_.interval == Duration{0}) return forever;
    Duration const interval = background_pause(options_.interval);
    Instant const latest = scheduler_.now() + interval;
    return latest - Duration{latest.ns} % grain_of(interval);
}

void ScheduledTask::run_within(Duration delay) {
    Instant const due = scheduler_.now() + delay;
    if (due >= due_) return;
    due_ = due;
    scheduler_.arm();
}

void ScheduledTask::run_now(std::function<void()> done) {
    scheduler_.request({this}, std::move(done));
}

void ScheduledTask::begin(Instant now) {
    began_ = now;
    due_ = forever;
    served_ = std::exchange(waiting_, {});
    auto const run = run_;  // It may destroy the task.
    run();
}

void ScheduledTask::finish() {
    if (!is_running()) return;
    began_ = forever;
    served_.clear();
    due_ = std::min(due_, next_regular_run());
    scheduler_.arm();
}

void ScheduledTask::postpone() {
    if (waiting_.empty()) due_ = is_running() ? forever : next_regular_run();
    scheduler_.arm();
}

void Scheduler::run_checks(std::function<void()> done) {
    std::vector<ScheduledTask*> checks = tasks_;
    std::erase_if(checks, [](ScheduledTask const* task) { return !task->options_.is_check; });
    request(checks, std::move(done));
}

void Scheduler::request(std::vector<ScheduledTask*> const& tasks, std::function<void()> done) {
    ScheduledTask::Claim claim = std::make_shared<bool>();
    requests_.push_back({claim, std::move(done)});
    for (ScheduledTask* const task : tasks) {
        task->waiting_.push_back(claim);
        task->due_ = std::min(task->due_, now());
    }
    claim.reset();
    arm();
}

void Scheduler::see(Event const& event) {
    auto const* const changed = std::get_if<event::ResourceChanged>(&event);
    if (changed == nullptr || changed->action == 0 || changing_.erase(changed->resource) == 0) return;
    changed_at_ = now();
    if (changing_.empty()) arm();
}

void Scheduler::before(Effect const& effect) {
    auto const* const action = std::get_if<effect::ResourceAction>(&effect);
    if (std::holds_alternative<effect::EmergencyStop>(effect))
        changing_.clear();
    else if (action != nullptr && starts_or_stops(action->kind))
        changing_.insert(action->resource);
    else if (action == nullptr || action->kind == ActionKind::probe || action->kind == ActionKind::look_at_copy)
        return;
    changed_at_ = now();
}

// Work that hangs or lasts for hours must not hide a fault, so nothing holds a task back for long.
Instant Scheduler::start_of(ScheduledTask const& task) const {
    if (task.is_running() || task.due_ == forever) return forever;
    if (!task.options_.is_heavy) return task.due_;
    Instant free = changed_at_ + (changing_.empty() ? calm_after_action : longest_wait);
    for (ScheduledTask const* const other : tasks_)
        if (other->options_.is_heavy && other->is_running()) free = std::max(free, other->began_ + longest_wait);
    return std::clamp(free, task.due_, task.due_ + longest_wait);
}

ScheduledTask* Scheduler::next_task() const {
    auto const first =
        std::ranges::min_element(tasks_, {}, [this](ScheduledTask const* task) { return std::pair(start_of(*task), task->due_); });
    return first == tasks_.end() ? nullptr : *first;
}

void Scheduler::arm() {
    ScheduledTask const* const task = next_task();
    Instant when = task != nullptr ? start_of(*task) : forever;
    if (std::ranges::any_of(requests_, [](Request const& each) { return each.claim.expired(); })) when = now();
    timer_ = when == forever ? nullptr : loop_.at(when, [this] { wake(); });
}

// It does one thing at a time, so that heartbeats come in between.
void Scheduler::wake() {
    auto const complete = std::ranges::find_if(requests_, [](Request const& each) { return each.claim.expired(); });
    if (complete != requests_.end()) {
        auto const done = std::move(complete->done);
        requests_.erase(complete);
        done();
    } else if (ScheduledTask* const task = next_task(); task != nullptr && start_of(*task) <= now()) {
        task->begin(now());
    }
    arm();
}

}  // namespace clusterd
