// Reads and changes systemd's units with systemctl. All calls block.
//
// The drivers, which follow a unit's jobs, use D-Bus instead (systemd_manager.hpp).
#pragma once

#include "clusterd/platform/os/run_program.hpp"

namespace clusterd::systemctl {

inline constexpr Duration order_timeout = std::chrono::minutes(3);
inline constexpr Duration query_timeout = os::system_query.timeout;  // For a caller that somebody waits for.

// The values of a property that occurs several times, such as ExecStart, are joined with spaces.
using Properties = std::map<std::string, std::string>;

// Whether systemd is this machine's init system.
bool is_available();

// For a caller that looks at the exit code or the raw output, or that ignores a failure.
os::ProgramResult run(std::vector<std::string> arguments, Duration timeout = order_timeout);

// Gives an order such as {"enable", "--now", "--", unit}. The error is "'systemctl enable --now UNIT' failed: REASON".
Result<Done> order(std::vector<std::string> const& arguments, Duration timeout = order_timeout);
// The same, and appends systemctl's messages to `report`. They have the path of each link that it has made or removed.
Result<Done> reported_order(std::vector<std::string> const& arguments, std::string& report);

bool is_active(std::string const& unit, Duration timeout = order_timeout);

// A property that occurs several times has one line for each value. One that the unit does not have is empty.
Result<std::string> property(std::string const& unit, std::string const& name, Duration timeout = order_timeout);
// `names` is a list with commas. An empty list asks for all properties.
Result<Properties> properties(std::string const& unit, std::string const& names, Duration timeout = order_timeout);
// The same for each loaded unit whose name matches the pattern.
Result<std::vector<Properties>> properties_of_all(std::string const& pattern, std::string const& names,
                                                  Duration timeout = order_timeout);

struct ListedUnit {
    std::string name;
    std::string description;  // Only list-units reports it.
};

// `arguments` are "list-units" or "list-unit-files", and the filters.
Result<std::vector<ListedUnit>> list(std::vector<std::string> arguments, Duration timeout = order_timeout);

}  // namespace clusterd::systemctl
