// While a unit is down after a change, this compares its group's files, and tells the core whether the standby has the change too.
#pragma once

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/duty.hpp"
#include "clusterd/features/data/model/messages/files_messages.hpp"

#include <map>
#include <set>

namespace clusterd::files {

class SharedChanges {
public:
    SharedChanges(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void see(Event const& event) {
        auto const* const changed = std::get_if<event::ResourceChanged>(&event);
        if (changed == nullptr) return;
        if (!is_failed_restart(changed->intervention))
            broken_.erase(changed->resource);
        else if (broken_.insert(changed->resource).second && !is_comparing_)
            compare_soon();
    }

private:
    static constexpr Duration pause = std::chrono::seconds(3), longest_comparison = std::chrono::seconds(30);

    void compare_soon() {
        is_comparing_ = !broken_.empty();
        if (is_comparing_) timer_ = context_.loop.at(context_.loop.now().mono + pause, [this] { compare(); });
    }

    void compare() {
        std::map<std::string, GroupSpec const*> groups;
        for (std::string const& resource : broken_)
            if (GroupSpec const* const group = find_by_name(context_.node.spec(), resource).group) groups[group->name] = group;
        for (auto const& [name, group] : groups)
            for (FilesSpec const& set : group->files) {
                ++unanswered_;
                post_.ask(NodeIndex::a, {"files", "diff", json_of(Order{.name = set.name})}, longest_comparison,
                          [this, owner = name](Result<std::string> const& answer) { take(owner, answer); });
            }
        if (unanswered_ == 0) compare_soon();
    }

    void take(std::string const& group, Result<std::string> const& answer) {
        auto const report = from_json<SetReport>(answer ? *answer : "");
        bool& is_equal = are_equal_.try_emplace(group, true).first->second;
        is_equal = is_equal && report && report->state == SetState::equal;
        if (--unanswered_ > 0) return;
        compare_soon();
        for (auto const& [name, result] : std::exchange(are_equal_, {}))
            context_.order(event::FilesCompared{.group = name, .are_equal = result});
    }

    DutyContext const context_;
    DutyPost& post_;
    std::set<std::string> broken_;
    std::map<std::string, bool> are_equal_;  // By group, in the present round.
    int unanswered_ = 0;
    bool is_comparing_ = false;
    Loop::HandlePtr timer_;
};

}  // namespace clusterd::files
