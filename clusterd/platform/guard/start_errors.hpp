// The guard's reasons for a failed start that another attempt on this node cannot fix. This header uses only libc.
//
// These texts are part of the guard's protocol, and must not be reworded: a response has no other field for the reason, and after
// an upgrade in place the guard and an agent host may be of different releases.
#pragma once

namespace clusterd::guard::start_error {

inline constexpr char const* cannot_execute = "can't execute";
inline constexpr char const* no_such_user = "there is no user";
inline constexpr char const* cannot_become_user = "can't become user";
inline constexpr char const* cannot_enter_directory = "can't change to directory";

}  // namespace clusterd::guard::start_error
