// The attributes of a replica that has the whole log, but could not serve all of its data.
//
// A planned move to it is refused. A PostgreSQL copy stays current, because a failover is still better than none. A MariaDB copy
// does not, because after a failover the sound copy could be rebuilt from it.
#pragma once

namespace clusterd {

// A clause that names the database and the cause, such as "the database shop cannot be opened: ...".
inline constexpr char const* unreadable_key = "unreadable";
// The next step, in full sentences.
inline constexpr char const* unreadable_next_key = "unreadable-next";

}  // namespace clusterd
