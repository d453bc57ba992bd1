#include "resources/replication/mariadb/table_files.hpp"

#include "resources/replication/mariadb/file_access.hpp"

#include <unistd.h>
#include <algorithm>

namespace clusterd::mariadb {
namespace {

constexpr std::array fragile_extensions{".MYD", ".MYI", ".MAD", ".MAI", ".CSV", ".CSM", ".ARZ"};
constexpr std::array other_table_extensions{".frm", ".ibd", ".par", ".TRG"};

// A name that begins with # belongs to an interrupted schema change.
template <class Extensions>
bool is_table_file(fs::path const& file, Extensions const& extensions) {
    return !file.filename().string().starts_with('#') &&
           std::ranges::any_of(extensions, [own = file.extension()](char const* each) { return own == each; });
}

bool user_may(fs::path const& path, int access) {
    return faccessat(AT_FDCWD, path.c_str(), access, AT_EACCESS) == 0 || errno == ENOENT;
}

// The server encodes the characters ".+#" in the name of a database.
std::vector<fs::path> database_directories(fs::path const& data) {
    std::vector<fs::path> found;
    for (fs::directory_entry const& entry : fs::directory_iterator(data))
        if (entry.path().filename().string().find_first_of(".+#") == std::string::npos && entry.is_directory())
            found.push_back(entry);
    return found;
}

fs::path inaccessible_file_in(fs::path const& directory) {
    if (!user_may(directory, R_OK | W_OK | X_OK)) return directory;
    std::error_code dropped;
    for (fs::directory_entry const& file : fs::directory_iterator(directory, dropped)) {
        bool const is_table = is_table_file(file, fragile_extensions) || is_table_file(file, other_table_extensions);
        if (is_table && !user_may(file, R_OK | W_OK)) return file;
    }
    return {};
}

// The header of a definition has the engine's number, and that of the partitions' engine.
bool defines_memory_table(fs::path const& file) {
    constexpr std::size_t engine_at = 3;
    constexpr std::size_t partition_engine_at = 61;
    constexpr char memory_engine = 6;
    if (file.extension() != ".frm" || fs::exists(fs::path(file).replace_extension(".ibd"))) return false;
    UniqueFd const opened(open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    std::array<char, partition_engine_at + 1> header{};
    return opened && read(opened.get(), header.data(), header.size()) > 0 && header[0] == '\xfe' &&
           (header[engine_at] == memory_engine || header[partition_engine_at] == memory_engine);
}

// In doubt, the answer is yes.
bool has_table_file(Settings const& settings, bool (*is_wanted)(fs::path const&)) {
    auto const found = as_user(settings.user, [&] {
        for (fs::path const& directory : database_directories(settings.data)) {
            if (directory.filename() == "mysql" || directory.filename() == "sys" || !user_may(directory, R_OK | X_OK)) continue;
            for (fs::directory_entry const& file : fs::directory_iterator(directory))
                if (is_wanted(file)) return true;
        }
        return false;
    });
    return !found || *found;
}

}  // namespace

bool has_fragile_tables(Settings const& settings) {
    return has_table_file(settings, [](fs::path const& file) { return is_table_file(file, fragile_extensions); });
}

bool has_memory_tables(Settings const& settings) {
    return has_table_file(settings, defines_memory_table);
}

std::map<std::string, fs::path> inaccessible_table_files(Settings const& settings) {
    std::map<std::string, fs::path> found;
    (void)as_user(settings.user, [&] {
        for (fs::path const& directory : database_directories(settings.data))
            if (fs::path const file = inaccessible_file_in(directory); !file.empty()) found[directory.filename()] = file;
        return Done{};
    });
    return found;
}

}  // namespace clusterd::mariadb
