// `clusterctl quorum init` and `quorum show`: making a quorum disk, and looking at one. They need no daemon and no configuration.
#pragma once

#include "clusterd/core/model/heartbeat.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/adapters/quorum/disk_file.hpp"
#include "clusterd/wire/disk.hpp"

#include <array>
#include <optional>
#include <string>
#include <functional>

namespace clusterd {

struct InitRequest {
    std::string path;
    std::string cluster;
    std::string force;          // the same path once more; empty: refuse what carries data
    std::optional<Uuid> uuid;   // to replace a disk of this cluster; else one is drawn: a new cluster's
    WitnessSpec access;         // where the path is a witness's URL
    std::function<void(DiskHeader const&)> before_writing = {};
};
struct InitReport {
    DiskHeader header;
    std::uint64_t bytes = 0;
    bool created = false;    // the file was made
    bool grown = false;      // the file was shorter than 8 MiB
    std::string overwritten; // what it carried; empty: nothing
    std::string warning;     // no O_DIRECT
    WitnessSpec access;      // as in the request, for quorum_undo()
};
// Refuses without `force`: a filesystem, partition table or other known content, unknown data, a quorum disk (of another cluster or
// this one). Refuses always: a device that is mounted or in use, one shorter than 8 MiB, anything but a device or regular file; a web
// server that can't be a witness (witness.hpp).
Result<InitReport> quorum_init(InitRequest const& request);
// Undoes it, as far as nobody takes what is left for a quorum disk: a file that was made is removed, another's header is blanked. The keys in etcd
// are deleted. The objects on a web server stay.
void quorum_undo(std::string const& path, InitReport const& made);
// Its error says that it could have been done, and wasn't: something is there that may be needed.
bool was_refused(Error const& error);

struct SlotView {
    enum class State : std::uint8_t { never_written, ok, unchecked, bad };  // unchecked: no key to check its MAC with
    State state = State::never_written;
    Slot slot;         // of ok and unchecked
    std::string error; // of bad
};
struct DecisionView {
    enum class State : std::uint8_t { none, ok, unchecked, bad };
    State state = State::none;  // none: the slot names none
    DecisionId id;
    Hash config{};
    bool config_found = false;  // one of the configuration areas holds it, intact
    std::string error;
};
struct DiskView {
    std::string path;
    std::uint64_t bytes = 0;
    bool block_device = false;
    DiskHeader header;
    std::array<SlotView, 2> slots;          // by NodeIndex
    std::array<DecisionView, 2> decisions;  // the newest that each slot names
};
// `keys`: the cluster's, or null. `access`: of a witness.
Result<DiskView> quorum_show(std::string const& path, KeyRing const* keys, WitnessSpec const& access = {});
std::string to_text(DiskView const& view);

}  // namespace clusterd
