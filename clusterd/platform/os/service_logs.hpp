// Finds the log files of any service, and reads what has been added to them and to its journal. All functions block.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace clusterd::os {

// The name under which a unit or a program usually has its directories, such as "postfix" for postfix@-.service.
std::string service_stem(std::string const& unit_or_program);

using LogSizes = std::map<std::string, std::int64_t>;

// The files in /var/log that are named after the service, and those that match `patterns`. Access logs are left out.
LogSizes log_files_of(std::string const& unit_or_program, std::vector<std::string> patterns = {});

// The last 16 KiB at most of what each file has gained. A file that has shrunk has been rotated.
std::string text_added_to_logs(LogSizes const& before, LogSizes const& now);

// The last 200 messages at most after `after_us`, each on a line. It advances that time to the newest message.
std::string text_added_to_journal(std::string const& unit, std::int64_t& after_us);

}  // namespace clusterd::os
