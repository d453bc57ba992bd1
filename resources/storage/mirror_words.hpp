// What DRBD's programs say of one mirrored disk, in words of ours. Pure. For its driver, and for what a standby lacks (readiness.cpp).
#pragma once

#include "clusterd/wire/readiness.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct MirrorState {
    bool there = false;         // DRBD runs it on this node
    bool primary = false, peer_primary = false;
    bool frozen = false;        // what is written waits, until the cluster knows that the peer's copy is old
    std::string connection;     // Connected, Connecting, StandAlone, ...
    std::string disk, peer_disk;  // UpToDate, Inconsistent, Outdated, ...; of several volumes one that isn't UpToDate
    std::uint64_t behind_kib = 0;  // what the two copies differ in
    std::uint64_t size_kib = 0;
    std::uint64_t written_kib = 0;  // since the disk was attached
    std::uint64_t read_kib = 0;
    bool verifying = false;
    bool replicates = false;
    std::vector<std::uint32_t> minors = {};
    std::uint64_t pending_on_own_disk = 0;  // Requests.
    bool frozen_by_command = false;  // With suspend-io, by an administrator or by the keeper.
    bool has_disk() const { return disk == "UpToDate" || disk == "Consistent" || disk == "Outdated" || disk == "Inconsistent"; }
    bool has_met_peer() const { return connection == "Connected" && replicates; }  // DRBD compares the halves after it has connected.
    // DRBD refuses to promote such a half only until its handler has answered that the peer is outdated.
    bool is_whole_and_alone() const {
        return connection != "Connected" && peer_disk == "DUnknown" && minors.size() == 1 &&
               (disk == "UpToDate" || disk == "Consistent");
    }
    bool mirrored() const { return connection == "Connected" && disk == "UpToDate" && peer_disk == "UpToDate"; }
};

// Of `drbdsetup events2 --now --statistics NAME`.
MirrorState read_mirror_state(std::string_view events);

// The paths of the records that features/data/job/mirrors/half_release.hpp describes.
struct ReleaseRecords {
    std::string releasing, released;
};
ReleaseRecords release_records(std::string const& state_directory, std::string const& name);

// It exists while the keeper has suspended the writes, so that no other suspension is taken for its own.
std::string own_suspension_record(std::string const& name);

// What its configuration must have, or the cluster can't know which copy is old. `dump`: of `drbdadm -d dump NAME`; without -d, the settings
// that the resource inherits from the section `common` are missing.
std::vector<Finding> what_mirror_lacks(std::string_view dump);

// What keeps this node from becoming primary until DRBD has done its own work, as after a boot. Empty if nothing does.
// A primary that has only the peer's disk left has an obstacle too, so that its group moves.
std::string mirror_obstacle(MirrorState const& state, std::string const& name);

// Why it isn't mirrored at this moment, as its primary sees it; empty: it is. `kib_per_second`: how fast the peer catches up; 0: not known.
std::string mirror_trouble(MirrorState const& state, std::string const& name, double kib_per_second);

}  // namespace clusterd
