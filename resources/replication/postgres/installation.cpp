#include "resources/replication/postgres/installation.hpp"

#include "clusterd/platform/os/secret_file.hpp"
#include "config/attributes.hpp"
#include "config/profiles/layouts.hpp"
#include "resources/storage/absent_mount.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <filesystem>
#include <sstream>

namespace clusterd::postgres {
namespace {

constexpr std::uint64_t oldest_version = 15;
constexpr std::uint64_t newest_conceivable_version = 40;

// The version 0 stands for the newest one that is installed.
std::string packaged_programs(std::uint64_t version) {
    std::uint64_t const lowest = version != 0 ? version : oldest_version;
    for (std::uint64_t tried = version != 0 ? version : newest_conceivable_version; tried >= lowest; --tried) {
        for (std::string const& directory : layouts::postgres_program_directories(std::to_string(tried)))
            if (access((directory + "/postgres").c_str(), X_OK) == 0) return directory;
    }
    return access("/usr/bin/postgres", X_OK) == 0 ? "/usr/bin" : "";
}

Result<std::string> debian_data_path(Installation const& found, Account const& owner) {
    std::string const file = found.configuration + "/postgresql.conf";
    auto const text = read_as(owner, file);
    if (!text) return Error{text.error() + ". 'pg_lsclusters' lists the clusters, and 'pg_createcluster' creates one"};
    std::optional<std::string> const path = setting_in(*text, "data_directory");
    if (!path) return Error{file + " does not set data_directory. Add that setting"};
    return *path;
}

Result<std::string> real_data_path(std::string const& path, Account const& owner) {
    std::error_code error;
    std::string const real = std::filesystem::canonical(path, error);
    struct stat status{};
    bool const is_missing = error || stat(real.c_str(), &status) != 0 || !S_ISDIR(status.st_mode);
    if (std::string const point = is_missing || status.st_uid != owner.uid ? absent_mount_for(path) : ""; !point.empty())
        return Error{fmt::format("the disk of the data directory {} is not mounted. Run: mount {}", path, point)};
    if (is_missing)
        return Error{fmt::format(
            "the data directory {0} does not exist. Mount its disk, or create it: install -d -o {1} -m 700 {0}", path, owner.name)};
    if (status.st_uid != owner.uid)
        return Error{fmt::format("the data directory {0} does not belong to {1}. Run: chown -R {1}: {0}", path, owner.name)};
    ActingAs const acting(owner);
    if (!UniqueFd(open(real.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)))
        return Error{fmt::format("the user {} cannot open {}: {}. Check the modes of that directory and of its parents", owner.name,
                                 path, std::strerror(errno))};
    return real;
}

// At boot, Debian would start the last primary as a writable server. Under systemd, the driver blocks the unit.
bool starts_at_boot(Installation const& found) {
    if (access("/run/systemd/system", F_OK) == 0) return false;
    std::istringstream lines(DataDirectory(found.configuration, found.data.owner()).read("start.conf"));
    for (std::string line; std::getline(lines, line);) {
        std::string word;
        std::istringstream(line.substr(0, line.find('#'))) >> word;
        if (!word.empty()) return word == "auto";
    }
    return true;
}

Result<Done> check_content(Installation const& found) {
    DataDirectory const& data = found.data;
    struct statx status{};
    if (statx(AT_FDCWD, data.path().c_str(), 0, 0, &status) == 0 && (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
        return Error{data.path() + " is a mount point, so a rebuild could not replace it. Move the data into a subdirectory"};
    if (data.is_empty() || data.is_incomplete()) return Done{};
    std::uint64_t const version = data.version();
    if (version == 0) return Error{data.path() + " is not empty, and is not a PostgreSQL data directory. Correct the path"};
    if (version < oldest_version)
        return Error{fmt::format("{} belongs to PostgreSQL {}. Upgrade it to {} or later", data.path(), version, oldest_version)};
    if (found.cluster.empty() && !data.contains("postgresql.conf"))
        return Error{data.path() +
                     " has no postgresql.conf. For a cluster of Debian, use the attribute 'cluster' instead of 'data'"};
    return Done{};
}

}  // namespace

std::uint64_t Installation::version() const {
    return data.version();
}

std::string Installation::log_file() const {
    if (cluster.empty()) return work.path() + "/server.log";
    return layouts::DebianCluster::named(cluster).log();
}

std::vector<std::string> Installation::server_arguments(DataDirectory const& directory) const {
    return {"-D", directory.path(),
            "-c", "data_directory=" + directory.path(),
            "-c", "config_file=" + (cluster.empty() ? directory.path() : configuration) + "/postgresql.conf"};
}

Result<std::string> Installation::password() const {
    auto const secret = read_secret_file(password_file);
    if (!secret) return Error{"the password file " + secret.error()};
    std::string line = secret->substr(0, secret->find_first_of("\r\n"));
    if (line.empty()) return Error{"the first line of " + password_file + " is empty. Write the same password there on both nodes"};
    return line;
}

Result<Done> Installation::store_password() const {
    auto const secret = password();
    if (!secret) return secret.failure();
    return work.write("pgpass", password_file_line(replication_role, *secret));
}

// A primary cannot shut down while it waits for a replica that has vanished, so the sender's timeout is short.
std::string Installation::peer_connection(std::string const& application) const {
    return fmt::format(
        "host={} port={} user={} dbname=postgres passfile={} application_name={} connect_timeout=5 gssencmode=disable "
        "options='-c wal_sender_timeout=5s'",
        connection_value(pair.peer_address), port, replication_role, connection_value(work.path() + "/pgpass"), application);
}

Result<Installation> find_installation(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    Installation found;
    found.resource = resource.name;
    found.pair = replication_settings(resource);
    found.port = given.number("port", 5432);
    found.slot_limit_mib = given.number("slot-limit", 4096);
    found.password_file = given.text("password-file");
    found.cluster = given.text("cluster");
    if (!found.cluster.empty()) found.configuration = layouts::DebianCluster::named(found.cluster).configuration();
    auto const owner = find_account(given.text("user", "postgres"));
    if (!owner) return owner.failure();
    auto path = found.cluster.empty() ? Result<std::string>(given.text("data")) : debian_data_path(found, *owner);
    if (path) path = real_data_path(*path, *owner);
    if (!path) return path.failure();
    found.data = DataDirectory(*path, *owner);
    found.work = DataDirectory(*path + ".clusterd", *owner);
    std::uint64_t const version =
        found.cluster.empty() ? found.data.version() : number_in(found.cluster.substr(0, found.cluster.find('/')));
    found.programs = given.text("programs", packaged_programs(version));
    return found;
}

Result<Done> check_installation(Installation const& found) {
    if (auto const content = check_content(found); !content) return content.failure();
    if (found.programs.empty())
        return Error{"the PostgreSQL server for " + found.data.path() +
                     " is not installed. Install it, or set the attribute 'programs'"};
    for (char const* name : {"postgres", "initdb", "pg_controldata", "pg_basebackup", "pg_rewind"})
        if (access(found.program(name).c_str(), X_OK) != 0)
            return Error{found.program(name) + " is missing. Install PostgreSQL, or correct the attribute 'programs'"};
    if (auto const secret = found.password(); !secret) return secret.failure();
    if (!found.cluster.empty() && starts_at_boot(found))
        return Error{
            fmt::format("the system starts the cluster {} at boot, but only clusterd may start it. Run: echo manual "
                        ">{}/start.conf",
                        found.cluster, found.configuration)};
    return Done{};
}

// Root creates the directory only if the owner may not.
Result<Done> create_work_directory(Installation const& found) {
    char const* const path = found.work.path().c_str();
    Account const& owner = found.work.owner();
    {
        ActingAs const acting(owner);
        if (mkdir(path, 0700) == 0 || errno == EEXIST) return Done{};
    }
    UniqueFd const parent = found.data.open_parent();
    std::string const name = found.work.name();
    bool const made = parent && mkdirat(parent.get(), name.c_str(), 0700) == 0;
    UniqueFd const directory(made ? openat(parent.get(), name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1);
    if (directory && fchown(directory.get(), owner.uid, owner.gid) == 0 && fsync(directory.get()) == 0) return Done{};
    return Error{fmt::format("cannot create {}: {}", path, std::strerror(errno))};
}

}  // namespace clusterd::postgres
