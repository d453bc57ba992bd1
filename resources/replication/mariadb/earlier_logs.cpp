#include "resources/replication/mariadb/earlier_logs.hpp"

#include "clusterd/platform/os/files.hpp"
#include "resources/replication/mariadb/data_directory.hpp"
#include "resources/replication/mariadb/file_access.hpp"

#include <sstream>

namespace clusterd::mariadb {
namespace {

constexpr std::size_t largest_log_index = 16U << 20;

// Without a name in the options, the server derives one from the machine's name or from other options.
fs::path earlier_index(fs::path const& data, ServerOptions const& options) {
    fs::path directory = data;
    for (char const* const option : {"log-bin-index", "log-bin"}) {
        fs::path named = options.contains(option) ? data / options.at(option) : fs::path();
        if (named.has_filename())
            return fs::exists(named) && option == std::string("log-bin-index") ? named : named.replace_extension(".index");
        if (!named.empty()) directory = named;
    }
    for (fs::directory_entry const& entry : fs::directory_iterator(directory)) {
        std::string const name = entry.path().filename();
        if (name.ends_with("-bin.index") && !name.ends_with("-relay-bin.index") && !name.starts_with(binary_log_name)) return entry;
    }
    return {};
}

std::vector<fs::path> logs_in_index(fs::path const& data, fs::path const& index) {
    auto const text = os::read_file(index, largest_log_index);
    std::istringstream lines(text ? *text : "");
    std::vector<fs::path> logs;
    for (std::string line; std::getline(lines, line);) {
        fs::path const log = data / line;
        if (fs::is_regular_file(log) && !log.filename().string().starts_with(binary_log_name)) logs.push_back(log);
    }
    return logs;
}

// The server looks for the file that a replica names in the directory of its own log, so files elsewhere get a link.
void write_inherited_index(fs::path const& data, fs::path const& earlier, std::vector<fs::path> const& logs) {
    for (fs::directory_entry const& entry : fs::directory_iterator(data))
        if (entry.path().filename().string().starts_with(binary_log_name)) fs::remove(entry);
    std::string entries;
    bool const are_inside = fs::equivalent(logs.back().parent_path(), data);
    for (fs::path const& log : logs) {
        fs::path const link = data / log.filename();
        if (!fs::exists(fs::symlink_status(link))) fs::create_symlink(log, link);
        entries += "./" + log.filename().string() + "\n";
    }
    fs::path const index = data / (std::string(binary_log_name) + ".index");
    if (!os::replace_file(index, entries)) throw_errno(index);
    // These files will expire, and a server that finds only their names does not start.
    std::error_code stays;
    if (are_inside) fs::rename(earlier, earlier.string() + ".before-clusterd", stays);
}

}  // namespace

Result<Done> inherit_earlier_logs(Settings const& settings, ServerOptions const& options) {
    std::error_code never;
    fs::file_time_type const last_run = fs::last_write_time(settings.serial_file, never);
    fs::path index;
    auto const logs = as_user(settings.user, [&] {
        index = earlier_index(settings.data, options);
        std::vector<fs::path> found = logs_in_index(settings.data, index);
        if (!found.empty() && !never && fs::last_write_time(found.back()) < last_run) found.clear();
        return found;
    });
    if (!logs || logs->empty()) return Done{};
    DataDirectory const directory(settings.data, settings.user);
    auto done = directory.has_file("clusterd-bin.index") ? directory.save_binary_logs() : Done{};
    if (done)
        done = as_user(settings.user, [&] {
            write_inherited_index(settings.data, index, *logs);
            return Done{};
        });
    return done ? directory.set_marker(inherited_marker, true) : done;
}

}  // namespace clusterd::mariadb
