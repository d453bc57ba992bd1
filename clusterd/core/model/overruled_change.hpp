#pragma once

namespace clusterd {

// The server runs, but a setting that was changed before its start has no effect. This attribute has sentences about that.
inline constexpr char const* overruled_change_key = "overruled-change";

}  // namespace clusterd
