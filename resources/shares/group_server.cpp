#include "resources/shares/group_server.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "resources/commands/unit_condition.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <cstdlib>
#include <filesystem>

namespace clusterd {

bool runs_only_on_owner(std::string_view unit) {
    return UnitCondition("", "").belongs_to_another_resource(std::string(unit));
}

std::string exports_directory() {
    char const* const given = std::getenv("CLUSTERD_EXPORTS_DIRECTORY");  // Tests bring their own.
    return given != nullptr ? given : "/run/clusterd/exports";
}

Result<Done> record_kernel_exports(std::string const& resource, std::string const& lines) {
    std::filesystem::path const directory = exports_directory();
    std::filesystem::path const own = directory / (resource + ".lines");
    std::error_code error;
    if (lines.empty() && !std::filesystem::exists(own, error)) return Done{};
    std::filesystem::create_directories(directory, error);
    UniqueFd const lock(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!lock || ::flock(lock.get(), LOCK_EX) != 0) return Error{"cannot lock " + directory.string()};
    if (lines.empty())
        std::filesystem::remove(own, error);
    else if (auto const written = os::replace_file(own, lines, {.mode = 0644}); !written)
        return written;
    std::string all;
    for (auto const& file : unit_files::entries_of_directory(directory))
        if (file.extension() == ".lines") all += unit_files::read_text(file);
    return os::replace_file(directory / "all.exports", all, {.mode = 0644});
}

}  // namespace clusterd
