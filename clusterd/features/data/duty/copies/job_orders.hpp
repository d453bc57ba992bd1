// The requests that the job `copies` carries out, until it has answered them.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/wire/copy_messages.hpp"

#include <map>
#include <utility>

namespace clusterd::copying {

class JobOrders {
public:
    static std::optional<CopyTask> task_of(std::string_view verb) {
        if (verb == "prove") return CopyTask::prove;
        if (verb == "verify") return CopyTask::verify;
        return verb == "choose" ? std::optional(CopyTask::choose) : std::nullopt;
    }

    void give(Job& job, std::string const& group, CopyTask task, DutyReply reply) {
        open_[++last_id_] = std::move(reply);
        job.send(copy_json(CopyOrder{group, task, last_id_}));
    }

    void finish(CopyNote const& done) {
        if (auto const order = open_.extract(done.count)) order.mapped()(copy_json(LeaseAnswer{.error = done.text}));
    }

    void job_has_ended() {
        for (auto const& [id, reply] : std::exchange(open_, {})) reply(Error{"the copying was restarted; try again"});
    }

private:
    std::map<std::int64_t, DutyReply> open_;
    std::int64_t last_id_ = 0;
};

}  // namespace clusterd::copying
