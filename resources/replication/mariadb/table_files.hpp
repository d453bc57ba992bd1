// What the files of the tables show without a server.
#pragma once

#include "resources/replication/mariadb/settings.hpp"

#include <filesystem>

namespace clusterd::mariadb {

// A table is fragile if a crash can leave it different from the binary log, which is so for MyISAM, Aria, CSV and ARCHIVE.
// The server's own tables do not count here. In doubt, the answer is yes.
bool has_fragile_tables(Settings const& settings);
bool has_memory_tables(Settings const& settings);

// For each database, the directory or one file of a table that the server's user cannot read and write. The key is the name of
// the directory.
std::map<std::string, std::filesystem::path> inaccessible_table_files(Settings const& settings);

}  // namespace clusterd::mariadb
