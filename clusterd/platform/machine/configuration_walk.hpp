// Lists the files of a server's configuration, with the certificates and other files that they refer to. It blocks.
#pragma once

#include "clusterd/platform/machine/footprint.hpp"

#include <cstdint>

namespace clusterd::machine {

inline constexpr std::size_t most_files = 2000;

// How a path was found, from the strongest connection to the weakest.
enum class Origin : std::uint8_t { usual, essential, mentioned };

struct FoundFile {
    Origin origin = Origin::usual;
    bool is_root = false;  // It was found by its name, and not in a directory. It may be missing.
    bool is_directory = false;
};

struct ConfigurationWalk {
    std::map<std::string, FoundFile> files;
    std::map<std::string, std::uint32_t> stamps;  // Each is taken before the file is read.
    std::set<std::string> users;                  // The accounts that the files name for the server.
    std::set<std::string> document_roots;
    bool is_complete = true;
};

// It leaves out everything that is below `mounts` or belongs to one machine.
ConfigurationWalk walk_configuration(Footprint const& footprint, std::vector<std::string> const& mounts);

// Whether the smb.conf includes the file, directly or not. testparm prints only the last include line of a section.
bool samba_includes(std::string const& configuration, std::string const& wanted);

// Whether the file is a disabled site or module, or is made from another file.
bool is_dormant(std::string const& path);
// Debian makes such a certificate for each machine.
bool is_snakeoil(std::string const& path);
bool comes_from_a_package(std::string const& path);

}  // namespace clusterd::machine
