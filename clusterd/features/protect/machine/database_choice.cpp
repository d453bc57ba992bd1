#include "clusterd/features/protect/machine/database_choice.hpp"

#include "clusterd/features/protect/machine/inventory.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fcntl.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::applications {
namespace {

bool is_sqlite_file(std::filesystem::path const& path) {
    constexpr std::string_view header = "SQLite format 3";
    if (std::error_code error; !std::filesystem::is_regular_file(std::filesystem::symlink_status(path, error))) return false;
    UniqueFd const file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
    std::string start(header.size(), '\0');
    return file && ::read(file.get(), start.data(), start.size()) > 0 && start == header;
}

bool leads_to_sqlite(std::string const& path) {
    constexpr std::size_t most_entries = 20;
    if (zone_of(path) != Zone::state || application_root(path).empty() || is_on_network_filesystem(path)) return false;
    auto const entries = unit_files::entries_of_directory(path);
    return is_sqlite_file(path) || (entries.size() <= most_entries && std::ranges::any_of(entries, is_sqlite_file));
}

// Nothing if the server's data is not in its usual place, or if a name is encoded there.
std::optional<Names> databases_of_mariadb() {
    Names names;
    for (auto const& entry : unit_files::entries_of_directory("/var/lib/mysql"))
        if (std::error_code error; std::filesystem::is_directory(entry, error)) names.insert(entry.filename());
    if (!names.contains("mysql") ||
        std::ranges::any_of(names, [](std::string const& name) { return name.find('@') != std::string::npos; }))
        return std::nullopt;
    for (char const* const own : {"mysql", "performance_schema", "sys"}) names.erase(own);
    return names;
}

}  // namespace

bool has_chosen_sqlite(FoundPaths const& paths) {
    auto const databases = databases_of_mariadb();
    if (!databases || std::ranges::none_of(paths.mentioned(), leads_to_sqlite)) return false;
    for (std::string const& file : paths.settings_files())
        for (std::string const& line : machine::effective_lines(file, machine::text_of_file(file)))
            for (std::string const& word : machine::words_between(line, " \t\r\"'`=:,;/?&<>()[]"))
                if (databases->contains(word)) return false;
    return true;
}

}  // namespace clusterd::applications
