// The process that performs this node's steps, for its own rounds and for the peer's. It must last through a round, because it
// collects the other node's probes between two steps.
#pragma once

#include "clusterd/duties/duty.hpp"

#include <deque>
#include <utility>

namespace clusterd::clients {

class SurveyJob {
public:
    explicit SurveyJob(Jobs& jobs) : jobs_(jobs) {}

    bool is_running() const { return job_ != nullptr; }

    void perform(std::string_view survey, DutyReply reply) {
        if (!job_)
            job_ = jobs_.start("clients",
                               {[this](std::string const& line) { answered(line); }, [this](std::string const& why) { end(why); }});
        waiting_.push_back(std::move(reply));
        job_->send(survey);
    }

    void end(std::string const& why) {
        job_.reset();
        for (DutyReply const& reply : std::exchange(waiting_, {})) reply(Error{why});
    }

private:
    void answered(std::string const& line) {
        if (waiting_.empty()) return;
        DutyReply const reply = std::move(waiting_.front());
        waiting_.pop_front();
        reply(line);
    }

    Jobs& jobs_;
    std::unique_ptr<Job> job_;
    std::deque<DutyReply> waiting_;
};

}  // namespace clusterd::clients
