#include "clusterd/adapters/actions/socket_aliases.hpp"

#include "clusterd/platform/os/unit_files.hpp"

#include <filesystem>

namespace clusterd::procedures {

void keep_socket_aliases(std::string const& unit) {
    namespace fs = std::filesystem;
    fs::path const folder = "/usr/local/lib/systemd/system";
    for (fs::path const& link : unit_files::entries_of_directory("/etc/systemd/system")) {
        std::error_code error;
        fs::path const target = fs::read_symlink(link, error);
        if (error || link.extension() != ".service" || link.filename() == unit || target.filename() != unit) continue;
        if (!fs::exists(target.parent_path() / link.filename().replace_extension(".socket"), error)) continue;
        fs::create_directories(folder, error);
        fs::create_symlink(target, folder / link.filename(), error);
    }
}

}  // namespace clusterd::procedures
