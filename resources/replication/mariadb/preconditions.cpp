#include "resources/replication/mariadb/preconditions.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/replication/mariadb/client_library.hpp"
#include "resources/replication/mariadb/data_directory.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <algorithm>
#include <cstring>
#include <optional>

namespace clusterd::mariadb {
namespace {

// During a rebuild, a second server with one of these options would write to the files of the old data.
constexpr std::array path_options{"innodb-data-home-dir",       "innodb-data-file-path", "innodb-log-group-home-dir",
                                  "innodb-temp-data-file-path", "innodb-undo-directory", "aria-log-dir-path"};
// With one of these options, the replica acknowledges transactions that it never gets or never applies.
constexpr std::array filter_options{
    "binlog-do-db",         "binlog-ignore-db",       "replicate-do-db",         "replicate-ignore-db",
    "replicate-do-table",   "replicate-ignore-table", "replicate-wild-do-table", "replicate-wild-ignore-table",
    "replicate-rewrite-db", "slave-skip-errors"};

Result<Done> check_options(ServerOptions const& options) {
    for (std::string const name : path_options) {
        auto const found = options.find(name);
        if (found == options.end() || found->second == "./") continue;
        if (found->second.find('/') != std::string::npos || found->second.starts_with(".."))
            return Error{"the server's configuration sets a path in " + name +
                         "; move those files into the data directory, and remove the option"};
    }
    for (std::string const name : filter_options)
        if (options.contains(name))
            return Error{"the server's configuration sets " + name + "; remove the option, because both copies must have all data"};
    if (options.contains("binlog-storage-engine"))
        return Error{
            "the server's configuration sets binlog-storage-engine; remove the option, because it rules out semi-synchronous "
            "replication"};
    return Done{};
}

// A running server holds a lock on this file.
std::optional<int> holder_of_data_lock(std::string const& data) {
    UniqueFd const file(open((data + "/aria_log_control").c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
    struct flock lock{};
    lock.l_type = F_WRLCK;
    if (!file || fcntl(file.get(), F_OFD_GETLK, &lock) != 0 || lock.l_type == F_UNLCK) return std::nullopt;
    return std::max(lock.l_pid, 0);
}

bool port_is_taken(int port) {
    UniqueFd const probe(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    int const yes = 1;
    setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(port));
    return bind(probe.get(), reinterpret_cast<sockaddr const*>(&address), sizeof address) != 0 && errno == EADDRINUSE;
}

// The directory gets the owner of the data directory.
Result<Done> create_socket_directory(Settings const& settings) {
    std::string const directory = std::filesystem::path(settings.socket).parent_path();
    struct stat data{};
    if (access(directory.c_str(), F_OK) == 0) return Done{};
    if (stat(settings.data.c_str(), &data) == 0 && mkdir(directory.c_str(), 0755) == 0 &&
        lchown(directory.c_str(), data.st_uid, data.st_gid) == 0)
        return Done{};
    return Error{"cannot create " + directory + " for the server's socket: " + std::strerror(errno)};
}

}  // namespace

Result<ServerOptions> check_installation(Settings const& settings) {
    for (char const* const program : {"mariadbd", "mariadb", "mariadb-dump", "mariadb-install-db"})
        if (auto const found = find_program(program); !found) return found.failure();
    if (!client_library()) return client_library().failure();
    if (auto const password = settings.password(); !password) return password.failure();
    if (auto const usable = DataDirectory(settings.data, settings.user).check(); !usable) return usable.failure();
    if (!settings.config.empty() && access(settings.config.c_str(), R_OK) != 0)
        return Error{"cannot read " + settings.config + ": " + std::strerror(errno) + "; correct the attribute 'config'"};
    auto options = settings.server_options();
    if (!options) return options;
    if (auto const allowed = check_options(*options); !allowed) return allowed.failure();
    return options;
}

// Repair tools take the same lock.
int server_on_data(Settings const& settings) {
    int const pid = holder_of_data_lock(settings.data).value_or(0);
    auto const name = os::read_file("/proc/" + std::to_string(pid) + "/comm", 64);
    return name && (*name == "mariadbd\n" || *name == "mysqld\n") ? pid : 0;
}

Result<Done> claim_endpoints(Settings const& settings) {
    if (holder_of_data_lock(settings.data))
        return Error{"another program is using the data in " + settings.data +
                     "; if it is a server with the right data, adopt it with: " + "clusterctl copy use " + settings.resource +
                     " --node " + settings.replication.node};
    std::string const remedy = "; stop that server, or change the attribute ";
    Session other;
    if (other.open(settings.local_login()) || !other.nobody_listens())
        return Error{"another server is listening on " + settings.socket + remedy + "'socket'"};
    if (settings.listen == "*" && port_is_taken(settings.port))
        return Error{"another server is listening on port " + std::to_string(settings.port) + remedy + "'port'"};
    return create_socket_directory(settings);
}

}  // namespace clusterd::mariadb
