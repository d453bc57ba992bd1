// The names and sentences for why a group stays beside a resource that does not serve.
#pragma once

#include "clusterd/core/model/report.hpp"

#include <string_view>

namespace clusterd {

// For JSON. A name of a later version reads as Stay::none.
std::string_view stay_name(Stay stay);
Stay stay_named(std::string_view name);

// `until` is the deadline of the stay as a time of day. The result is empty for Stay::none.
std::string stay_sentence(Stay stay, std::string const& standby, std::string const& until);

}  // namespace clusterd
