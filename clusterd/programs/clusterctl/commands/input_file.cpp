#include "clusterd/programs/clusterctl/commands/input_file.hpp"

#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/programs/clusterctl/cli/failure.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <cstdlib>
#include <cstring>

namespace clusterd::tool {
namespace {

Stop unreadable_input(std::string const& path, int error) {
    return {exit_failed, fmt::format("{}: can't be read: {}", input_name(path), std::strerror(error))};
}

Stop oversized_input(std::string const& path, std::string const& size) {
    Problem const problem{
        1, false,
        fmt::format("the file has {} bytes, but a configuration may have at most {} (4 MiB); check that you named the right file",
                    size, config_max_bytes)};
    return {exit_failed, format(problem, input_name(path)), problems_json({problem}, input_name(path))};
}

// A pipe may never end, so the bytes beyond the limit are counted only up to a second limit.
std::string read_within_limit(int fd, std::string const& path) {
    constexpr std::size_t most_counted = 16 * config_max_bytes;
    std::string text;
    std::size_t size = 0;
    char buffer[65536];
    while (ssize_t const got = read(fd, buffer, sizeof buffer)) {
        if (got < 0) throw unreadable_input(path, errno);
        size += static_cast<std::size_t>(got);
        if (size <= config_max_bytes) text.append(buffer, static_cast<std::size_t>(got));
        if (size > most_counted) throw oversized_input(path, fmt::format("more than {}", most_counted));
    }
    if (size > config_max_bytes) throw oversized_input(path, std::to_string(size));
    return text;
}

}  // namespace

std::string default_config_path() {
    char const* const path = std::getenv("CLUSTERD_CONFIG");
    return path != nullptr && *path != 0 ? path : "/etc/clusterd/cluster.xml";
}

std::string input_name(std::string const& path) {
    return path == "-" ? "<stdin>" : path;
}

std::string read_input(std::string const& path) {
    bool const standard_input = path == "-";
    UniqueFd const file{standard_input ? dup(STDIN_FILENO) : open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    struct stat found{};
    if (!file || fstat(file.get(), &found) != 0) throw unreadable_input(path, errno);
    if (S_ISREG(found.st_mode) && static_cast<std::size_t>(found.st_size) > config_max_bytes)
        throw oversized_input(path, std::to_string(found.st_size));
    if (standard_input) return read_within_limit(file.get(), path);
    if (!S_ISREG(found.st_mode) && !S_ISFIFO(found.st_mode))
        throw Stop{exit_failed, fmt::format("{}: is not a file; a cluster.xml is expected", path)};
    fcntl(file.get(), F_SETFL, 0);  // O_NONBLOCK was only needed to open a FIFO that has no writer
    return read_within_limit(file.get(), path);
}

}  // namespace clusterd::tool
