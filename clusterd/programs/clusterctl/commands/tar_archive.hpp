// Writes a tar archive (POSIX ustar) in memory.
#pragma once

#include <map>
#include <string>

namespace clusterd::tool {

// `files` maps paths to contents, and all of them are put into `directory`. Only their owner may read them.
// A path may have 100 bytes and the directory 155; longer ones are cut.
std::string tar_archive(std::string const& directory, std::map<std::string, std::string> const& files);

}  // namespace clusterd::tool
