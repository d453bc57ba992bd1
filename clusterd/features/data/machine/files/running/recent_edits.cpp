#include "clusterd/features/data/machine/files/running/recent_edits.hpp"

#include <algorithm>

namespace clusterd::files {
namespace {

constexpr Duration time_to_follow = std::chrono::minutes(5);
// A playbook may edit one file in several steps.
constexpr Duration time_to_converge = std::chrono::seconds(30);

}  // namespace

Paths RecentEdits::in_progress(CopyPlan const& plan, Instant now) {
    std::erase_if(deadlines_, [&plan](auto const& each) { return !plan.remaining.contains(each.first); });
    Paths paths;
    for (auto const& [path, difference] : plan.remaining) {
        bool const is_one_sided = difference.why == Obstruction::not_by_owner;
        bool const may_end =
            is_one_sided || difference.why == Obstruction::both_changed || difference.why == Obstruction::never_equal;
        Instant const until = may_end ? now + (is_one_sided ? time_to_follow : time_to_converge) : long_ago;
        Instant& deadline = deadlines_.try_emplace(path, is_watching_ ? until : long_ago).first->second;
        deadline = std::min(deadline, until);
        if (now < deadline) paths.insert(path);
    }
    is_watching_ = true;
    return paths;
}

}  // namespace clusterd::files
