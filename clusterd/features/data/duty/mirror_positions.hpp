// The part of the duty "mirror" that writes positions on the owner, looks for them on the standby, and remembers them.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/duties/stored_document.hpp"
#include "clusterd/features/data/model/messages/mirror_position.hpp"

#include <map>

namespace clusterd {

class MirrorPositions {
public:
    // It gets the node whose half lacks something that the other half has. If the halves could not be compared, it gets none.
    using Verdict = std::function<void(std::optional<NodeIndex> behind)>;

    // `distrust` is called for a running half of this node that lacks the position of required().
    MirrorPositions(DutyContext const& context, DutyPost& post, std::function<void(std::string const& mirror)> distrust);

    // DRBD runs the mirror as /dev/drbdDEVICE.
    void watch(std::string const& mirror, std::uint16_t device);
    void compare_halves(std::string const& mirror, Verdict done);

    bool knows(std::string const& mirror) const { return memories_.contains(mirror); }
    // Exchanges the memories with the peer, if that answers.
    void consult_peer(std::function<void()> done);
    MirrorPosition required(std::string const& mirror) const;
    // This node's half counts as it is, because it is new or the operator wants it. `outdates_peer` disqualifies the other half.
    void begin_anew(std::string const& mirror, bool outdates_peer);

    // Takes the memories in the peer's request "recall". Returns the running halves of which the peer knows a later position.
    std::vector<std::string> hear_peer(std::string const& body);
    // This node's half is in use although it lacks what the peer knows.
    void note_going_on_alone(std::string const& mirror);

    // The answers to the peer's requests "recall" and "read".
    std::string recall() const;
    void read_for_peer(std::string const& body, DutyReply const& reply);

private:
    struct Watched {
        std::uint16_t device = 0;
        std::int64_t sectors = 0;  // How much had been written to the device after the last position.
        Instant due = long_ago;    // For a mirror without writes.
        std::vector<Verdict> served, waiting;
        std::unique_ptr<Job> writing, reading;
    };

    void compare_due_mirrors();
    void write(std::string const& mirror);
    void show_to_peer(PositionProbe const& own);
    void judge(PositionProbe const& own, Result<PositionProbe> const& peer);
    std::optional<NodeIndex> note_comparison(PositionProbe const& own, PositionProbe const& peer);
    void finish(std::string const& mirror, std::optional<NodeIndex> behind = {});
    std::string mount_here(std::string const& mirror) const;
    std::int64_t highest_number(std::string const& mirror) const;
    void remember(MirrorMemory const& memory);

    DutyContext const& context_;
    DutyPost& post_;
    std::function<void(std::string const&)> distrust_;
    StoredDocument file_;
    std::map<std::string, MirrorMemory> memories_, peers_memories_;
    bool peer_has_positions_ = false;
    std::map<std::string, Watched> watched_;
    std::optional<ScheduledTask> task_;
};

}  // namespace clusterd
