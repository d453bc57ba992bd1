#include "resources/replication/differing_copy.hpp"

#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <filesystem>

namespace clusterd {

std::string differing_copy_in(std::string const& folder) {
    for (std::filesystem::path const& entry : unit_files::entries_of_directory(folder))
        if (entry.native().ends_with(differing_suffix)) return entry;
    return {};
}

Result<Done> check_room_for_second_copy(std::string const& data_directory) {
    namespace fs = std::filesystem;
    constexpr std::uint64_t block = 512, mebibyte = 1U << 20U;
    std::error_code error;
    std::uint64_t used = 0;
    for (fs::recursive_directory_iterator entry(data_directory, error), end; !error && entry != end; entry.increment(error))
        if (struct stat file{}; ::lstat(entry->path().c_str(), &file) == 0)
            used += static_cast<std::uint64_t>(file.st_blocks) * block;
    std::uint64_t const available = error ? 0 : fs::space(data_directory, error).available, needed = used + used / 2;
    if (error) return Error{fmt::format("cannot measure {}: {}", data_directory, error.message())};
    if (available >= needed) return Done{};
    return Error{fmt::format("its data differs and must be kept, so the rebuild needs {} MiB more of free space for {}",
                             (needed - available) / mebibyte + 1, data_directory)};
}

}  // namespace clusterd
