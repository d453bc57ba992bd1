// The clusterd package that setup installs on a machine that lacks it.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <string>

namespace clusterd::tool::setup {

struct PackageFile {
    std::string format;  // "deb" or "rpm".
    std::string bytes;
};

// The error continues a sentence that begins with the path.
Result<PackageFile> read_package_file(std::string const& path);

// apt keeps no copy of a downloaded file, so this packs the installed files again. It fails if one of them was changed.
Result<PackageFile> repack_own_package();

}  // namespace clusterd::tool::setup
