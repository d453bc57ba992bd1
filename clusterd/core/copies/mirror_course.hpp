// Chooses what brings this node's half of a mirror into line with the cluster's decision (docs/internals/mirrors.md).
//
// What must hold:
// * Suspended writes continue only under a mark that was committed after the suspension, or when nobody is left to acknowledge
// them.
// * A primary that is neither mirrored nor covered by a mark is suspended.
// * The half of a frozen group is disconnected, and is neither resumed nor released.
// * A mark is withdrawn only if the halves were seen to be mirrored after that mark was known.
// * A half's changes are discarded only under a committed mark against it, and with its record that none was acknowledged.
#pragma once

#include "clusterd/core/copies/standby_cost.hpp"
#include "clusterd/core/model/storage_fault.hpp"

#include <optional>
#include <string>
#include <vector>

namespace clusterd {

enum class MirrorAct : std::uint8_t {
    look,
    resume,              // Lets suspended writes continue.
    release,             // The same, but only below filesystems that are shut down. The job then demotes the half.
    release_with_proof,  // It also records that the half has acknowledged nothing that the peer lacks.
    disconnect,
    connect,
    discard,    // Connects, and gives up this half's changes in a split brain. It fails without that record.
    test_disk,  // It fails unless this node's disk answers quickly.
    suspend,    // Makes all writes wait.
};

// What DRBD and the records of a release say about this node's half.
struct MirrorSight {
    bool is_answer = false;  // It was taken after an act.
    std::string error = {};  // Of that act.

    bool is_primary = false, is_suspended = false;
    bool is_suspended_by_keeper = false, is_suspended_by_user = false;  // Otherwise DRBD has done it.
    bool has_disk = false, has_current_disk = false;
    bool stands_alone = false;  // DRBD does not try to connect.
    bool is_connected = false;  // The halves have accepted each other.
    bool is_mirrored = false;
    bool reports_split = false;  // DRBD has reported a split brain since it was last told to connect.
    bool is_being_released = false, has_proof = false;

    // See StandbyCost.
    Duration waited = {};  // The age of the present wait, if it is for the standby.
    Duration waited_for_any =
        {};  // The same for either half. Behind a dead link, requests also wait before they reach the own disk.
    bool is_standbys_fault = false, is_too_slow = false;

    // From the mirror's settings.
    std::string settings_fault = {};
    std::vector<std::string> addresses = {};
    bool operator==(MirrorSight const&) const = default;
};

struct MirrorFacts {
    bool is_committed = false;  // This node has a permit, and the next three members are from a decision of the current term.
    bool is_owner = false;
    std::string peers_mark = {};  // It is empty unless the peer's half is marked as outdated.
    bool is_marked = false;
    bool has_peer = false;          // Through the sync channel.
    bool link_is_silent = false;    // No heartbeat has crossed the mirror's link for the `suspect` time.
    bool users_are_killed = false;  // An emergency stop has killed every user of the mirror, and cannot finish.
    bool is_frozen = false;         // Its group is frozen on this node.
    bool is_in_maintenance = false;
    Duration suspect = {}, permit = {};
};

struct MirrorSteps {
    std::optional<MirrorAct> act = {};
    bool marks_peer = false;
    std::string withdrawn_mark = {};
    bool tests_standby = false;  // Call note_healthy_standby() if its disk and the link pass.
};

class MirrorCourse {
public:
    // Call it only while no act is in progress, with a sight that is newer than the last act.
    MirrorSteps next(Instant now, MirrorSight const& sight, MirrorFacts const& facts);
    void note_sight(MirrorSight const& sight);  // Call it with every sight, also during an act.
    void note_healthy_standby();
    void note_failed_test(Instant now);  // The standby has answered in time, but its disk has not.

    [[nodiscard]] StandbyPace pace() const { return pace_; }
    // DRBD keeps reporting a split brain to this standby, so a person has to decide.
    [[nodiscard]] bool is_split() const { return is_split_; }

private:
    void observe(Instant now, MirrorSight const& sight, MirrorFacts const& facts);
    MirrorSteps end_suspension(Instant now, MirrorSight const& sight, MirrorFacts const& facts);
    MirrorSteps keep_mark_true(Instant now, MirrorSight const& sight, MirrorFacts const& facts);
    bool gives_up_standby(Instant now, MirrorSight const& sight, MirrorFacts const& facts);
    MirrorSteps reconnect(Instant now, MirrorSight const& sight, MirrorFacts const& facts);

    Instant suspended_since_ = forever, alone_since_ = forever;
    std::string mark_at_suspension_;
    std::string mark_before_look_;
    Instant last_act_ = long_ago, last_command_ = long_ago, last_test_ = long_ago, last_suspension_ = long_ago;
    int reported_splits_ = 0;  // Before the latest attempt to connect.
    bool is_split_ = false, has_begun_to_discard_ = false;
    bool was_mirrored_ = false;  // In the last sight before DRBD lost its peer and suspended the writes.
    StandbyPace pace_ = StandbyPace::normal;
    RejoinPause pause_;
};

}  // namespace clusterd
