// What a node knew at the moment it decided something, in words: it is recorded with the event, for `clusterctl why`. Part of Node,
// which calls it only when there is an event to record.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/core/node/node_view.hpp"

#include <algorithm>

namespace clusterd {

namespace {

std::string for_people(Duration d) {
    std::int64_t const ms = to_ms(d);
    return ms < 10'000 ? std::to_string(ms) + " ms" : ms < 600'000 ? std::to_string(ms / 1000) + " s" : std::to_string(ms / 60'000) + " min";
}

}  // namespace

// Of the pair: the other node's last sign of life, this node's own delay (was it us that slept?), the disk, the rights.
std::string NodeView::evidence() const {
    Membership const& m = membership;
    std::string const& other_name = name_of(spec(), peer());
    std::string const vote = disk_or_witness(spec().quorum_disk.value_or(""));
    std::string text = m.peer_last_heard() == long_ago
                           ? "no heartbeat from " + other_name + " since this node started"
                           : other_name + "'s last heartbeat " + for_people(now.mono - m.peer_last_heard()) + " ago (suspected lost after " + for_people(spec().timing.suspect) + ")";
    text += "; this node's own scheduling delay " + std::to_string(m.surroundings().scheduling_delay_us / 1000) + " ms";
    if (spec().tiebreaker.kind == TiebreakerSpec::Kind::fence) text += "; the fence devices are the third vote";
    else if (spec().tiebreaker.kind == TiebreakerSpec::Kind::gateway && m.gateway().answered() == long_ago) text += "; the gateway has never responded";
    else if (spec().tiebreaker.kind == TiebreakerSpec::Kind::gateway) text += "; the gateway responded " + for_people(now.mono - m.gateway().answered()) + " ago";
    else if (!spec().quorum_disk) text += "; no quorum disk";
    else if (m.disk_usable()) text += "; " + vote + " responds" + (m.cycle_p99().count() == 0 ? "" : " within " + for_people(m.cycle_p99()));
    else text += "; " + vote + ": " + (m.disk_error().empty() ? std::string("does not respond") : m.disk_error());
    if (m.may_take_over(now)) text += "; " + other_name + " has no valid permit";
    else text += m.permitted(now) ? "; own permit has " + for_people(m.permit_end() - now.mono) + " left" : "; no permit";
    return text;
}

}  // namespace clusterd
