#include "config/file_sets.hpp"

namespace clusterd {

std::vector<std::string> shared_secret_files(Config const& /*config*/) {
    return {};
}

}  // namespace clusterd
