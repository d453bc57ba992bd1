// The file `third-vote` in the state directory, which holds a VoteMemory.
#pragma once

#include "clusterd/core/membership/vote_memory.hpp"

#include <string>
#include <string_view>

namespace clusterd {

inline constexpr std::size_t vote_memory_bytes = 72;

std::string encode_vote_memory(VoteMemory const& memory);
// Any other bytes give an empty memory.
VoteMemory decode_vote_memory(std::string_view bytes);

}  // namespace clusterd
