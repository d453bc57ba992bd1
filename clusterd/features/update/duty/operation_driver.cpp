#include "clusterd/features/update/duty/operation_driver.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"

#include <fmt/format.h>

#include <random>
#include <utility>

namespace clusterd::ops {
namespace {

// After these acts, a new worker has something to undo or must not repeat them.
bool needs_stored_record(Operation const& operation) {
    StepKind const kind = operation.steps[operation.step].kind;
    return operation.ending == State::running &&
           (!operation.memo.empty() || kind == StepKind::stop || kind == StepKind::drain || kind == StepKind::separate);
}

}  // namespace

std::string random_id() {
    return fmt::format("{:08x}", std::random_device()());
}

OperationDriver::OperationDriver(Operation& operation, bool inherited, DutyContext const& context, DutyPost& post,
                                 std::function<void()> wake)
    : operation_(operation), context_(context), post_(post), wake_(std::move(wake)), runner_(operation, inherited) {}

bool OperationDriver::advance(View const& view) {
    std::optional<Task> task = runner_.advance(view);
    if (task || !runner_.awaits_task()) forget_task();
    if (!task) return false;
    due_ = std::move(task);
    return needs_stored_record(operation_);
}

void OperationDriver::perform_task(OperationFile const& file) {
    if (!due_ || (needs_stored_record(operation_) && file.is_writing())) return;
    Task task = *std::exchange(due_, std::nullopt);
    if (!operation_.memo.empty() && needs_stored_record(operation_) && !file.last_error().empty())
        return task_ended({State::failed, file.last_error()});
    std::visit([this](auto& each) { this->perform(std::move(each)); }, task);
}

void OperationDriver::forget_task() {
    due_.reset();
    commands_.clear();
    request_.reset();
    if (std::exchange(job_is_busy_, false) || operation_.kind != Kind::drill) job_.reset();
}

void OperationDriver::task_ended(TaskResult result) {
    job_is_busy_ = false;
    runner_.task_ended(context_.loop.now().mono, std::move(result));
    wake_();
}

void OperationDriver::perform(GiveCommands task) {
    commands_result_ = {};
    for (Command& command : task.commands) {
        command.id = operation_.command = random_id() + random_id();
        commands_.insert(command.id);
    }
    for (Command& command : task.commands) context_.order(event::CommandGiven{std::move(command)});
}

void OperationDriver::command_updated(effect::CommandUpdate const& update) {
    if (!commands_.contains(update.id)) return;
    if (update.code == ReasonCode::start_in_doubt) return;  // The doubts were shown before the operation began.
    if (update.outcome == Outcome::running) {
        if (operation_.kind == Kind::restart || operation_.kind == Kind::drill)
            add_progress(operation_, context_.loop.now(), update.message);
        return;
    }
    commands_.erase(update.id);
    State const state = update.outcome == Outcome::done      ? State::done
                        : update.outcome == Outcome::refused ? State::refused
                                                             : State::failed;
    if (commands_result_.state == State::done) commands_result_ = {state, update.message, reason_name(update.code)};
    if (commands_.empty()) task_ended(commands_result_);
}

void OperationDriver::perform(AskDuty task) {
    request_ = std::make_shared<bool>();
    post_.ask(find_node(context_.node.spec(), task.node).value_or(context_.self),
              {std::move(task.duty), std::move(task.verb), std::move(task.body)},
              std::chrono::milliseconds(operation_.order.wait_ms),
              [this, request = std::weak_ptr(request_)](Result<std::string> const& answer) {
                  if (request.expired()) return;
                  task_ended(answer ? TaskResult{State::done, *answer} : TaskResult{State::failed, answer.error()});
              });
}

void OperationDriver::perform(Inspect /*task*/) {
    context_.standby.look_on_both();
}

void OperationDriver::perform(JobOrder task) {
    auto const answered = [this](std::string const& line) {
        auto const result = read_task_result(line);
        task_ended(result ? *result : TaskResult{State::failed, result.error()});
    };
    auto const exited = [this](std::string const& why) {
        if (job_is_busy_) task_ended({State::failed, why});
        job_.reset();
    };
    if (!job_) job_ = context_.jobs.start("operation", {answered, exited});
    task.run_dir = context_.paths.run_dir;
    task.state_dir = context_.paths.state_dir;
    job_is_busy_ = true;
    job_->send(job_order_json(task));
}

}  // namespace clusterd::ops
