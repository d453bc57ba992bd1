// The positions by which the nodes tell whether a half of a mirror went backwards. See docs/internals/mirrors.md.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

inline constexpr std::int64_t position_block_bytes = 4096;

// A half has reached it if the block at this offset holds at least this number. Every half has reached one with the offset 0.
struct MirrorPosition {
    std::int64_t offset = 0;
    std::int64_t number = 0;
    bool operator==(MirrorPosition const&) const = default;
};

// No half reaches this one, because the block is the filesystem's own.
inline MirrorPosition unreachable_position(std::int64_t number) {
    return {position_block_bytes, number};
}

// What a node knows about a mirror. It is stored outside the mirror.
struct MirrorMemory {
    std::string mirror = {};
    MirrorPosition own = {};
    MirrorPosition peer = {};
    // The first step that this half took without the peer. It has never had a number between the two.
    std::int64_t alone_from = 0;
    std::int64_t alone_to = 0;
};

struct MirrorMemories {
    std::vector<MirrorMemory> mirrors = {};
};

// The order of the job "mirror-position", and its reply. The job reads the numbers of `blocks` from this node's half.
struct PositionProbe {
    std::string mirror = {};
    std::vector<MirrorPosition> blocks = {};
    // With a mount, the job first writes a number above `after` there, and spares the block at that offset. `blocks` are then the
    // spared and the written one, or none if the filesystem has no place for them.
    std::string mount = {};
    std::uint16_t device = 0;
    MirrorPosition after = {};
    std::int64_t number_before = 0;  // The highest number that the half had before the write.
    bool is_mirrored = false;        // After the write, DRBD called both halves up to date.
    std::string error = {};
};

// What a half must have reached before DRBD may use it, from the memories of its node and of the peer.
MirrorPosition required_position(MirrorMemory const& own, MirrorMemory const& peer);

std::string mirror_json(MirrorMemories const& memories);
std::string mirror_json(PositionProbe const& probe);
Result<MirrorMemories> parse_mirror_memories(std::string_view text);
Result<PositionProbe> parse_position_probe(std::string_view text);

}  // namespace clusterd
