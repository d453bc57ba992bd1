#include "clusterd/wire/transition.hpp"

namespace clusterd::wire {
namespace {

constexpr std::size_t least_link_bytes = 12;
constexpr Duration longest_transition_time = std::chrono::hours(24);

Duration read_transition_time(Reader& in) {
    Duration const time{in.i64()};
    if (time < Duration{0} || time > longest_transition_time) in.fail("a time of a timing change is out of range");
    return time;
}

}  // namespace

void write_transition(Writer& out, Transition const& transition) {
    auto const& [wait, heartbeat, suspect, kill, other_links, vote_suspended] = transition;
    for (Duration const time : {wait, heartbeat, suspect, kill}) out.i64(time.count());
    out.count(other_links.size());
    for (LinkEnds const& link : other_links) {
        for (LinkSpec const& end : link) {
            out.string(end.address);
            out.u16(end.port);
        }
    }
    out.boolean(vote_suspended);
}

Transition read_transition(Reader& in) {
    Transition transition;
    for (Duration* time : {&transition.wait, &transition.heartbeat, &transition.suspect, &transition.kill})
        *time = read_transition_time(in);
    for (std::size_t left = in.count(max_other_links, least_link_bytes); left > 0 && in.ok(); --left) {
        for (LinkSpec& end : transition.other_links.emplace_back()) {
            end.address = in.string(max_link_address);
            end.port = in.u16();
        }
    }
    transition.vote_suspended = in.boolean();
    return transition;
}

}  // namespace clusterd::wire
