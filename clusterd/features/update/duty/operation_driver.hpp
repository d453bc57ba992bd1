// Runs the step machine of one open operation, and performs its tasks.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/features/update/duty/operation_file.hpp"
#include "clusterd/features/update/model/runner.hpp"

#include <set>

namespace clusterd::ops {

std::string random_id();  // Eight hexadecimal digits.

class OperationDriver {
public:
    // `wake` asks for a call of advance() soon. The references outlive the driver.
    OperationDriver(Operation& operation, bool inherited, DutyContext const& context, DutyPost& post, std::function<void()> wake);

    // Returns whether the record must be stored before the new task is performed.
    bool advance(View const& view);
    void perform_task(OperationFile const& file);
    void command_updated(effect::CommandUpdate const& update);

private:
    void perform(GiveCommands task);
    void perform(AskDuty task);
    void perform(Inspect task);
    void perform(JobOrder task);
    void forget_task();
    void task_ended(TaskResult result);

    Operation& operation_;
    DutyContext const& context_;
    DutyPost& post_;
    std::function<void()> wake_;
    Runner runner_;
    std::optional<Task> due_;
    std::set<std::string> commands_;
    TaskResult commands_result_;
    std::shared_ptr<bool> request_;  // The reply of another duty counts only while this exists.
    std::unique_ptr<Job> job_;       // It stays between tasks, because a drill's client keeps connecting.
    bool job_is_busy_ = false;
};

}  // namespace clusterd::ops
