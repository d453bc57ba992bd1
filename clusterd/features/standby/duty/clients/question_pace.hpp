// Decides how soon a question may be repeated, so that no log fills up and no node is banned. Pure.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/features/standby/model/messages/inquiry.hpp"

#include <algorithm>
#include <deque>

namespace clusterd::clients {

struct Pace {
    Instant asked = long_ago, due = long_ago;
    int poor_answers = 0;  // In a row.

    // `is_worse` compares the answer with the usual one. `is_bannable` is for an asker other than the loopback address.
    void follow(Grade grade, bool is_worse, bool is_bannable, Instant now) {
        using std::chrono::seconds;
        asked = now;
        poor_answers = is_worse || grade <= Grade::refused ? std::min(poor_answers + 1, 12) : 0;
        int const doubling = 1 << std::max(poor_answers - 1, 0);
        if (poor_answers == 0)
            due = now + seconds(12);  // Rounds follow each other quickly while a problem is new.
        else if (grade == Grade::refused && is_bannable)
            due =
                now + (is_worse ? seconds(150) : std::min(seconds(600) * doubling, seconds(3600)));  // RefusalBudget also applies.
        else if (is_worse)
            due = now + seconds(poor_answers < 3 ? 0 : 10);
        else if (grade == Grade::refused)
            due = now + std::min(seconds(300) * doubling, seconds(3600));
        else
            due = now + std::min(seconds(10) * doubling, seconds(900));
    }
};

// fail2ban's stock jails ban an address that has been refused five times in ten minutes. One round can add two refusals.
class RefusalBudget {
public:
    void spend(Instant now) {
        times_.push_back(now);
        if (times_.size() > allowed) times_.pop_front();
    }
    bool is_spent(Instant now) const { return times_.size() == allowed && now - times_.front() < std::chrono::seconds(610); }

private:
    static constexpr std::size_t allowed = 3;
    std::deque<Instant> times_;
};

}  // namespace clusterd::clients
