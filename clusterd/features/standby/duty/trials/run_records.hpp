// Remembers when each group last ran on this node, and what its trials have shown. It makes no system calls.
//
// A group runs when all its resources are online, and each of their health checks has passed once.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/wire/trial_records.hpp"

#include <bitset>
#include <map>
#include <set>

namespace clusterd {

bool can_be_tried(ResourceSpec const& resource);
// It changes with anything in the group's resources that could change the outcome of a start.
std::string definition_of_group(GroupSpec const& group);

class RunRecords {
public:
    explicit RunRecords(GroupRecords const& stored);

    // Returns whether review() has something to do.
    bool see(std::int64_t now_ms, Event const& event);
    void note_start(std::string const& resource) { progress_[resource] = {.is_seen_from_start = true}; }
    bool has_good_news() const { return has_good_news_; }
    // Returns whether a record has changed. The records of removed groups end.
    bool review(std::int64_t now_ms, Spec const& spec, Decision const& decision, NodeIndex self);
    // A power cut records no end, so call this now and then. It returns whether any group runs.
    bool renew(std::int64_t now_ms);

    GroupRecord& of(std::string const& group) { return groups_.try_emplace(group, GroupRecord{group}).first->second; }
    std::map<std::string, GroupRecord> const& all() const { return groups_; }
    std::int64_t since_ms() const { return since_ms_; }
    GroupRecords document() const;

private:
    struct Progress {
        bool is_seen_from_start = false;
        bool is_online = false;
        std::bitset<64> passed = {};
        std::int64_t proven_ms = 0;
    };

    // Nothing if the group does not run, and 0 if an earlier worker has started it.
    std::optional<std::int64_t> start_of(GroupSpec const& group, NodeIndex self) const;

    std::int64_t since_ms_;
    std::map<std::string, GroupRecord> groups_;
    std::map<std::string, Progress> progress_;  // By resource.
    std::set<std::string> seen_running_;        // The groups that run, as this worker has seen itself.
    bool has_good_news_ = false;
};

}  // namespace clusterd
