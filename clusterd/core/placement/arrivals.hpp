// Corrects the outcome of a move whose service was started but never worked.
//
// Many services count as online as soon as their process exists. A resource has really started when a health check has passed, or,
// if it has no check, when it has run for a second.
#pragma once

#include "clusterd/core/model/events.hpp"

#include <map>
#include <set>

namespace clusterd {

// `target` must list the move's group as failed.
std::string failed_start_text(FailoverRecord const& move, Report const& target);

class Arrivals {
public:
    void add(Now now, GroupSpec const& group, NodeIndex node, Report const& report, FailoverRecord move);
    // `changed` names the groups that have news. It is null if any group may have news.
    void observe(Now now, Decision const& acting, std::array<Report const*, 2> const& reports, std::set<std::string> const* changed,
                 Effects& out);
    bool empty() const { return groups_.empty(); }

private:
    struct Start {
        bool has_checks = false;
        Instant online_since = forever;
    };
    struct Arrival {
        FailoverRecord move;
        NodeIndex node = NodeIndex::a;
        std::map<std::string, Start> unproven = {};
    };
    static bool is_proven(Now now, ResourceReport const& report, Start& start);
    static bool is_settled(Now now, Decision const& acting, Report const* report, Arrival& arrival, Effects& out);

    std::map<std::string, Arrival> groups_;
};

}  // namespace clusterd
