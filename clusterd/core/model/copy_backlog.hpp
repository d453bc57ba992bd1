// The attributes with which a replica describes a backlog that its promotion would have to wait for.
#pragma once

namespace clusterd {

// The server is applying log that it has received. The old primary is not marked as outdated meanwhile, so the group can go back.
inline constexpr char const* copy_applying_key = "applying";
// No transaction has finished for a while, so the forecast of copy_upkeep.hpp is only a lower bound.
inline constexpr char const* replay_open_ended_key = "replay-open-ended";

}  // namespace clusterd
