// Many check scripts force a failover by stopping keepalived. The node then owns nothing until somebody starts keepalived again.
//
// The import keeps that behaviour without changing the script. The check runs the script in a shell in which functions replace the
// commands that stop keepalived. These functions create a marker file, and a check in every group fails while that file exists.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::importing {

inline constexpr char const* stopped_marker = "/run/keepalived-stopped";

// What a script does with keepalived. A line number is 0 if there is no such line.
struct KeepalivedUse {
    // The key is a program as the script names it. The values are the arguments with which that program stops keepalived.
    // Both contain only words from fixed lists, so they are safe in a shell command and contain no secret.
    std::map<std::string, std::set<std::string>> stops;
    int first_stop_line = 0;
    int untranslatable_line = 0;  // This line stops or starts keepalived in another way.
    int unclear_line = 0;         // This line names keepalived for another reason.
};

// Whether a part of the command line looks like `systemctl stop keepalived` or `pkill keepalived`.
bool stops_keepalived(std::string const& line);
// Whether it asks if keepalived runs, or sends it a signal.
bool tests_keepalived(std::string const& line);

KeepalivedUse find_keepalived_use(std::string_view script);

// The index of the word that names a script file, as in `/opt/check` or `bash /opt/check`.
std::optional<std::size_t> script_file_index(std::vector<std::string> const& command);

// The command that runs the same script with the stops replaced. The result is empty if the script is not for sh or Bash.
std::vector<std::string> with_stops_replaced(std::vector<std::string> const& command, std::string_view script,
                                             KeepalivedUse const& use);

// A command that fails while the marker file exists.
std::vector<std::string> marker_command();

}  // namespace clusterd::importing
