// The actions on one half of a mirror, and what the journals store about a mirror. Each action is one step of
// features/data/model/messages/mirror_step.hpp. A MirrorRecord has a secret, so no inverse and no plan contains one.
#pragma once

#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

struct ReadMirror {
    static constexpr char const* name = "read_mirror";
    using Reply = MirrorReply;
    std::string mirror;
};

struct InspectMirrorDisk {
    static constexpr char const* name = "inspect_mirror_disk";
    using Reply = MirrorDisk;
    MirrorRecord record;
    std::string filesystem = {};
};

// Only the runner's own node performs it, and it has no inverse.
struct ShrinkFilesystem {
    static constexpr char const* name = "shrink_filesystem";
    using Reply = NoReply;
    std::string disk;
    std::int64_t bytes = 0;
};

struct PrepareMirror {
    static constexpr char const* name = "prepare_mirror";
    using Reply = NoReply;
    MirrorRecord record = {};
    MirrorOverwrite overwrite = MirrorOverwrite::nothing;
    std::string fingerprint = {}, filesystem = {};
    std::int64_t filesystem_bytes = 0;
};

// The inverse of PrepareMirror. It does nothing unless the node has the mirror with this id.
struct RemoveMirror {
    static constexpr char const* name = "remove_mirror";
    using Reply = NoReply;
    std::string mirror, id;
    MirrorOverwrite overwrite = MirrorOverwrite::nothing;
};

struct MakeMirrorSource {
    static constexpr char const* name = "make_mirror_source";
    using Reply = NoReply;
    MirrorRecord record;
    std::string filesystem = {};
};

struct InspectMirrorRoom {
    static constexpr char const* name = "inspect_mirror_room";
    using Reply = NoReply;
    MirrorRecord record;
};

struct MeasureMirrorRoom {
    static constexpr char const* name = "measure_mirror_room";
    using Reply = MirrorRoom;
    MirrorRecord record;
};

// With a size that the file has reached, such as 0, it is its own inverse.
struct ReserveMirrorRoom {
    static constexpr char const* name = "reserve_mirror_room";
    using Reply = NoReply;
    std::string mirror;
    std::int64_t bytes = 0;
};

struct EnlargeMirrorFile {
    static constexpr char const* name = "enlarge_mirror_file";
    using Reply = NoReply;
    std::string mirror;
    std::int64_t bytes = 0;
};

struct ResizeMirror {
    static constexpr char const* name = "resize_mirror";
    using Reply = NoReply;
    std::string mirror;
    std::optional<std::int64_t> enlarged_to = {};  // By EnlargeMirrorFile.
    std::optional<bool> is_alone = {}, by_standby = {};
};

struct StartMirror {
    static constexpr char const* name = "start_mirror";
    using Reply = NoReply;
    std::string mirror;
    bool reconnect = false;
};

struct MirrorAddition {
    std::string mirror = {}, id = {}, mount = {};
    std::string source = {}, target = {};
    Texts resources = {};
    std::uint64_t revision = 0;  // It was active before.
    std::string proposed = {};   // The hash of the new configuration.
    Duration timeout{};
};

struct MirrorRestoration {
    std::string mirror, target;
};

struct ReleasedHalf {
    std::string node;
    RemoveMirror removal;
};

struct MirrorRelease {
    std::string mirror;
    std::vector<ReleasedHalf> halves = {};
};

}  // namespace clusterd::procedures
