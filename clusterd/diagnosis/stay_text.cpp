#include "clusterd/diagnosis/stay_text.hpp"

#include <algorithm>
#include <array>

namespace clusterd {
namespace {

constexpr auto stay_names = std::to_array<std::string_view>(
    {"none", "short-outage", "no-standby", "progress", "hold", "shared-change", "no-space", "written-limit"});
static_assert(stay_names.size() == static_cast<std::size_t>(Stay::written_limit) + 1);

}  // namespace

std::string_view stay_name(Stay stay) {
    return stay_names.at(static_cast<std::size_t>(stay));
}

Stay stay_named(std::string_view name) {
    auto const* const found = std::ranges::find(stay_names, name);
    return found == stay_names.end() ? Stay::none : static_cast<Stay>(found - stay_names.begin());
}

std::string stay_sentence(Stay stay, std::string const& standby, std::string const& until) {
    switch (stay) {
        case Stay::none:
            return {};
        case Stay::short_outage:
            return "If it still does not serve at " + until + ", the group is tried on " + standby + ".";
        case Stay::no_standby:
            return "The group is tried on " + standby + " as soon as a failover is possible.";
        case Stay::progress:
            return "The group stays while a start makes progress.";
        case Stay::hold:
            return "The group stays while another unit is stopped, or is being restarted.";
        case Stay::shared_change:
            return standby + " has the same change, so the group stays until " + until + ".";
        case Stay::no_space:
            return "The group stays while this error is about its full filesystem.";
        case Stay::written_limit:
            return "The group stays until a limit in the resource's XML is reached.";
    }
    return {};
}

}  // namespace clusterd
