// Extends the downtime of a move until the group's web pages are as good on its new node as they were on the old one.
#pragma once

#include "clusterd/duties/duty.hpp"

#include <memory>

namespace clusterd::ops {

// It waits for nothing if the old owner knows no page, or if a node's version cannot do its part.
class AnswerWait : public std::enable_shared_from_this<AnswerWait> {
public:
    AnswerWait(Loop& loop, DutyPost& post) : loop_(loop), post_(post) {}

    void learn_pages(NodeIndex old_owner, std::string const& group);
    void begin(NodeIndex new_owner);

    bool is_waiting() const { return is_waiting_; }
    // Corrects the downtime in the core's report of the move.
    void amend(effect::CommandUpdate& success, Duration unhealthy_for) const;

private:
    void finish(Result<std::string> const& line, Duration waited);

    Loop& loop_;
    DutyPost& post_;
    std::string order_;
    bool is_waiting_ = false;
    Duration waited_{};
    std::string failing_;  // A request that has not got its usual answer in time.
};

}  // namespace clusterd::ops
