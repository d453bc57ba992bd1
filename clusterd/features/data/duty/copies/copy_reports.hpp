// What operators learn about one copied directory from this node: its findings, its events, and the age of a received copy.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/finding.hpp"
#include "clusterd/wire/copy_messages.hpp"

#include <optional>

namespace clusterd::copying {

class CopyReports {
public:
    struct Names {
        std::string group, resource, path, node, peer;
        NodeIndex peer_index = NodeIndex::a;
    };
    explicit CopyReports(Names names) : names_(std::move(names)) {}

    Names& names() { return names_; }
    // These two return an event to record.
    std::optional<effect::RecordEvent> take(Now now, CopyNote const& note);
    std::optional<effect::RecordEvent> started(Now now, CopyNote const& prepared, bool has_peer_left);  // In an orderly stop.
    void follow_peer(Now now, bool has_peer);
    void stop_sending() { trouble_ = {}; }

    // It is empty until the job has looked at the directory.
    std::optional<CopyCondition> const& condition() const { return condition_; }
    // Why the group must wait if this node owns it, or empty.
    std::string obstacle() const;
    void add_findings(Now now, bool is_owner, std::vector<Finding>& findings) const;
    std::optional<Duration> received_age(Instant now) const;

private:
    struct Trouble {
        std::string text = {};
        Instant shown_from = forever;
    };

    void add_condition(bool is_owner, std::vector<Finding>& findings) const;
    Finding finding(Cause cause, std::string message, Advice next = {}, std::optional<NodeIndex> hinders = {}) const;
    effect::RecordEvent event(Severity severity, std::string message) const;

    Names names_;
    Trouble trouble_;
    std::optional<CopyCondition> condition_;
    std::optional<CopyNote> received_;
    std::optional<Instant> peer_lost_;
    Finding missing_;
    Instant missing_until_ = long_ago;
};

}  // namespace clusterd::copying
