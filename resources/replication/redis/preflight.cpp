#include "resources/replication/redis/preflight.hpp"

#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/replication/process_sockets.hpp"
#include "resources/replication/redis/setting_files.hpp"
#include "resources/storage/absent_mount.hpp"

#include <fmt/format.h>

#include <pwd.h>
#include <sys/stat.h>
#include <algorithm>
#include <array>
#include <cstring>
#include <vector>

namespace clusterd::redis {
namespace {

std::optional<Obstacle> directory_obstacle(Settings const& settings, Account const& account) {
    std::string const owner = settings.user.empty() ? std::to_string(account.user) : settings.user;
    struct stat directory{};
    int const error = stat(settings.data.c_str(), &directory) != 0 ? errno : 0;
    if (std::string const point = error != 0 || directory.st_uid != account.user ? absent_mount_for(settings.data) : "";
        !point.empty())
        return Obstacle{fmt::format("the disk of the data directory {} is not mounted", settings.data), "run: mount " + point};
    if (error != 0)
        return Obstacle{fmt::format("cannot use the data directory {}: {}", settings.data, std::strerror(error)),
                        fmt::format("mount its filesystem, or run: install -d -m 750 -o {} {}", owner, settings.data)};
    if (!S_ISDIR(directory.st_mode)) return Obstacle{settings.data + " is not a directory", "correct the attribute 'data'"};
    if (directory.st_uid != account.user)
        return Obstacle{fmt::format("the data directory {} does not belong to the user {}", settings.data, owner),
                        fmt::format("set the attribute 'user', or run: chown -R {}: {}", owner, settings.data)};
    return std::nullopt;
}

std::optional<Obstacle> login_obstacle(Settings const& settings) {
    auto const own = settings.own_configuration();
    if (own && settings.needs_tls(*own) && own->value("tls-ca-cert-file").empty() && own->value("tls-ca-cert-dir").empty())
        return Obstacle{"the replica cannot verify the primary's certificate", "set 'tls-ca-cert-file' in " + own->path};
    if (!own || !settings.password_file.empty()) return std::nullopt;
    auto const files = SettingFiles::read(settings);
    if (!files || !files->values.contains("user default")) return std::nullopt;
    std::string const rules = " " + files->values.at("user default") + " ";
    auto const has = [&](char const* rule) { return strcasestr(rules.c_str(), rule) != nullptr; };
    if (has(" on ") && (has(" nopass ") || !own->value("requirepass").empty())) return std::nullopt;
    return Obstacle{"clusterd cannot log in to Redis as the user 'default'",
                    "add the attribute 'password-file', which gives clusterd an account of its own"};
}

// Redis makes its data directory its working directory.
std::vector<int> servers_working_in(std::string const& directory) {
    std::vector<int> servers;
    for (std::filesystem::path const& process : unit_files::entries_of_directory("/proc")) {
        // The name is checked first, because another process may be working on a mount that hangs.
        auto const name = os::read_file(process / "comm", 64);
        if (!name || !(name->starts_with("redis-server") || name->starts_with("valkey-server"))) continue;
        std::error_code error;
        if (std::filesystem::equivalent(process / "cwd", directory, error)) servers.push_back(std::stoi(process.filename()));
    }
    return servers;
}

}  // namespace

std::optional<Account> server_account(Settings const& settings) {
    if (settings.user.empty()) return Account{geteuid(), getegid()};
    passwd entry{};
    passwd* found = nullptr;
    std::array<char, 16384> buffer{};
    getpwnam_r(settings.user.c_str(), &entry, buffer.data(), buffer.size(), &found);
    if (found == nullptr) return std::nullopt;
    return Account{entry.pw_uid, entry.pw_gid};
}

std::optional<Obstacle> installation_obstacle(Settings const& settings) {
    if (find_program(settings.program).empty())
        return Obstacle{"the program " + settings.program + " is not installed",
                        "install the package redis-server, or set the attribute 'program'"};
    std::optional<Account> const account = server_account(settings);
    if (!account) return Obstacle{"there is no user " + settings.user, "create the user, or set the attribute 'user'"};
    if (!settings.config.empty() && access(settings.config.c_str(), R_OK) != 0)
        return Obstacle{fmt::format("cannot read {}: {}", settings.config, std::strerror(errno)),
                        "let a <files> element copy the file, or correct the attribute 'config'"};
    if (auto obstacle = login_obstacle(settings)) return obstacle;
    return directory_obstacle(settings, *account);
}

// Debian's further instances share a directory. The port tells them apart, which a stopping server has only in its title.
int server_in_place_of(Settings const& settings) {
    for (int const pid : servers_working_in(settings.data)) {
        auto title = os::read_file(fmt::format("/proc/{}/cmdline", pid), 65536);
        // A child that saves the data has a title such as "redis-rdb-bgsave *:6379", and may have outlived the resource's own
        // server.
        if (!title || title->find("-rdb-") != std::string::npos || title->find("-aof-") != std::string::npos) continue;
        std::ranges::replace(*title, '\0', ' ');
        if ((*title + " ").find(fmt::format(":{} ", settings.port)) != std::string::npos || listens_on_port(pid, settings.port))
            return pid;
    }
    return 0;
}

bool directory_is_in_use(Settings const& settings) {
    return !servers_working_in(settings.data).empty();
}

std::optional<Obstacle> rival_obstacle(Settings const& settings) {
    if (std::vector<int> const servers = servers_working_in(settings.data); !servers.empty())
        return Obstacle{fmt::format("another Redis server (process {}) uses the data directory {}", servers.front(), settings.data),
                        "stop that server, or give each server a directory of its own"};
    Endpoint const own_port = endpoint("127.0.0.1", settings.port);
    if (Connection(own_port).open(boot_now() + std::chrono::seconds(1)).result == Health::ok)
        return Obstacle{fmt::format("another program is listening on port {}", settings.port),
                        "choose another port, or stop that program"};
    return std::nullopt;
}

}  // namespace clusterd::redis
