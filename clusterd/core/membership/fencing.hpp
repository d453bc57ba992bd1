// When a lost peer's power is to be taken away, by which device, and what its answer counts for. A part of Node; pure.
//
// Only a node that is alone, with a permit, fences: the quorum disk has decided who goes on before anybody's power is cut, so two nodes never do it to
// each other. What a device confirms counts only for the time as `alone` in which it was asked (Membership::peer_is_off).
// The exception is a pair with <quorum fence="yes"/>, in which the fencing itself decides (node/tiebreak_watch.hpp).
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/protection.hpp"

namespace clusterd {

class Fencing {
public:
    struct View {
        Spec const& spec;
        Decision const* acting = nullptr;
        NodeIndex peer = NodeIndex::b;
        Instant alone_since = long_ago;  // long_ago: this node isn't alone, or has no permit
        Duration peer_permit = spec.timing.permit_with_drift();  // longer while the timing changes
        bool certain = false;            // the peer is off, or has stopped everything by its own word: nothing is to be asked
        bool lost = false;               // this process was joined with it, and it went without a word: else it may have been stopped, or be off for repair
        bool leaving = false;            // this node is being stopped itself: it takes nothing over
        std::set<std::string> const* released = nullptr;  // groups on their way to it that may have begun there
        Instant patient_until = long_ago;  // what nobody ordered isn't asked for before
        bool breaks_tie = false;           // The node becomes alone only by fencing. `alone_since` is then when it began to seek.
    };
    void observe(Now now, View const& view, Effects& out);
    // True: `asked` (as alone since then) the peer was found to be off.
    bool done(Now now, event::FenceDone const& e, Spec const& spec, Effects& out);
    Instant asked_since() const { return asked_since_; }

    // An operator's: whether or not anything needs it; and his word that the peer is off.
    void order() { ordered_ = true, next_try_ = forever; }
    void confirmed(Now now) { off_since_ = now.mono; }

    // When it was confirmed, in this time as alone; forever: it wasn't. For the record of the failover, not for any right.
    Instant off_since() const { return off_since_; }
    Instant next_wakeup() const { return next_try_; }
    bool in_vain() const { return in_vain_; }  // every device was asked in this time as alone, and failed; or there is none
    Reason const& problem() const { return problem_; }  // why the peer isn't off yet; none: nobody waits for that

private:
    std::uint64_t next_id_ = 1, id_ = 0;  // id_: under way; 0: none
    std::size_t device_ = 0;              // of the peer's, in the file's order
    Instant asked_since_ = long_ago;
    Instant next_try_ = forever;
    Instant off_since_ = forever;
    bool ordered_ = false, in_vain_ = false;
    Reason problem_;
};

}  // namespace clusterd
