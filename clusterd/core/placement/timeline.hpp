// The timelines of what is on its way from one node to the other: when each phase ended, told once it is over. Leader only.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/placement/arrivals.hpp"

#include <map>
#include <set>

namespace clusterd {

// When each part of a takeover was over, in this order; never after `now`.
struct TakeoverTimes {
    Instant heard;                 // the lost node's last grant
    Instant seeking;               // its silence was noticed
    Instant alone;                 // the quorum disk was won
    Instant permit_over;           // its permits had certainly ended; also after `now`, where it was known earlier to have stopped
    Instant off = forever;         // a fence device, or an operator, confirmed that it is off; forever: nobody did
    bool waits_for_fence = false;  // the group isn't taken over before that
    Instant now;
};
std::vector<Phase> takeover_phases(TakeoverTimes const& t);

class Timelines {
public:
    // `cause`: as the decision stores it. `origin`: when the trouble (or the order) began; `known`: phases that are over, the last one now.
    void begin(Now now, std::string const& group, NodeIndex from, NodeIndex to, std::string const& cause, Instant origin, std::vector<Phase> known);
    // Looks at what the nodes report; finished ones become RecordFailover, and a message to the peer. `changed`: the groups of which something is new
    // since the last look; null: any may be.
    void observe(Now now, Spec const& spec, Decision const& acting, std::array<Report const*, 2> const& reports, std::set<std::string> const* changed, Effects& out);
    void clear() { open_.clear(); }
    // For a node that no longer leads. It can still time the groups that come to it, and no other node will.
    void keep_arrivals(Now now, NodeIndex self);
    // Records the moves that begin() and keep_arrivals() have ended.
    void record_abandoned(Effects& out);
    bool any() const { return !open_.empty(); }
    bool watches_any() const { return any() || !arrivals_.empty(); }

private:
    struct Open {
        FailoverRecord record;
        NodeIndex from = NodeIndex::a, to = NodeIndex::a;
        std::size_t place = 0;  // of its group in the configuration, when it was last looked at: there may be a thousand to go along
        Instant mark;           // end of the last phase
        bool flushes = false;   // the primary on `from` prepares its demotion
        bool prepares = false;  // what is warm starts on `to`, and `from` waits for it
        bool stopped = false;   // seen offline on `from`
        bool handed_over = false;
        bool wanted = false;    // The group was to be online at some time during the move.
        std::map<std::string, Instant> starting;  // resource -> since
        std::set<std::string> online;
    };
    bool finished(Now now, Spec const& spec, GroupSpec const* g, Decision const& acting, std::array<Report const*, 2> const& reports, Open& o);
    static bool follow_start(Now now, GroupSpec const& g, Decision const& acting, Report const& target, Open& o);
    static bool end(Now now, MoveOutcome outcome, std::string problem, Open& o);

    std::map<std::string, Open> open_;
    std::vector<FailoverRecord> abandoned_;
    Arrivals arrivals_;
};

}  // namespace clusterd
