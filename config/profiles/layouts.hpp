// Where the distributions put the servers, and what they call their packages and units. Whatever a server or its unit can be asked
// is not listed here. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd::layouts {

// The first includes Ubuntu, and the second Fedora and the rebuilds of RHEL.
enum class Family : std::uint8_t { debian, red_hat };

// ---- The system

struct SystemNames {
    char const* cron_package;
    char const* cron_unit;
    char const* cron_program;
    char const* cron_tables;  // The directory of the users' tables.
    char const* nfs_server_package;
    char const* samba_unit;
    char const* group_of_nobody;
    std::uint32_t web_server_id;  // Unrelated applications share this account.
};

inline constexpr SystemNames debian_names{"cron", "cron.service", "cron", "/var/spool/cron/crontabs", "nfs-kernel-server",
                                          "smbd", "nogroup",      33};
inline constexpr SystemNames red_hat_names{"cronie", "crond.service", "crond", "/var/spool/cron", "nfs-utils", "smb", "nobody", 48};

// Whether cron passes over a file with this name in /etc/cron.d and the similar directories.
inline bool cron_ignores(Family family, std::string_view name) {
    if (family == Family::debian) return name.find('.') != std::string_view::npos;
    constexpr std::array endings{"~", ".rpmnew", ".rpmorig", ".rpmsave"};
    return std::ranges::any_of(endings, [name](char const* ending) { return name.ends_with(ending); });
}

inline bool is_init_script(std::string_view path) {
    return path.starts_with("/etc/init.d/") || path.starts_with("/etc/rc.d/init.d/");
}

// The directory of the common libraries, as opposed to one of a program's modules.
inline bool is_library_directory(std::string_view path) {
    return path.ends_with("-linux-gnu") || path == "/usr/lib64";
}

// ---- PostgreSQL

// Red Hat's and PostgreSQL's own RPM packages have no clusters: their unit names a data directory that has the configuration.
struct DebianCluster {
    static constexpr char const* configurations = "/etc/postgresql";
    static constexpr char const* parent_unit = "postgresql.service";  // It stands for all clusters.

    std::string version, name;

    // From VERSION/NAME.
    static DebianCluster named(std::string const& cluster) {
        std::size_t const slash = cluster.find('/');
        return {cluster.substr(0, slash), slash == std::string::npos ? "" : cluster.substr(slash + 1)};
    }
    static std::optional<DebianCluster> of_unit(std::string_view unit) {
        constexpr std::string_view prefix = "postgresql@";
        if (unit.ends_with(".service")) unit.remove_suffix(8);
        std::size_t const dash = unit.find('-');
        if (!unit.starts_with(prefix) || dash == std::string_view::npos) return std::nullopt;
        return DebianCluster{std::string(unit.substr(prefix.size(), dash - prefix.size())), std::string(unit.substr(dash + 1))};
    }

    std::string unit() const { return "postgresql@" + version + "-" + name + ".service"; }
    std::string configuration() const { return std::string(configurations) + "/" + version + "/" + name; }
    std::string usual_data() const { return "/var/lib/postgresql/" + version + "/" + name; }
    std::string programs() const { return "/usr/lib/postgresql/" + version + "/bin"; }
    std::string log() const { return "/var/log/postgresql/postgresql-" + version + "-" + name + ".log"; }
};

// Those of Debian and of PostgreSQL's own RPM packages. Red Hat's packages have one version, in /usr/bin.
inline std::array<std::string, 2> postgres_program_directories(std::string const& version) {
    return {DebianCluster{version, ""}.programs(), "/usr/pgsql-" + version + "/bin"};
}

inline std::string postgres_package(Family family, std::string const& version, std::string const& programs) {
    if (family == Family::debian) return "postgresql-" + version;
    return programs == postgres_program_directories(version)[1] ? "postgresql" + version + "-server" : "postgresql-server";
}

// ---- MariaDB and MySQL

// A machine has only some of these. The first one that exists holds the server's settings.
inline constexpr std::array mariadb_configuration{"/etc/mysql", "/etc/my.cnf.d", "/etc/my.cnf"};
inline constexpr char const* mariadb_maintenance_login = "/etc/mysql/debian.cnf";
inline constexpr char const* mariadb_packages = "mariadb-server mariadb-backup";
inline constexpr std::array mysql_units{"mysql.service", "mysqld.service"};
// Red Hat keeps these out of the search path.
inline constexpr std::array hidden_programs{"/usr/libexec/mariadbd", "/usr/libexec/mysqld"};

// ---- Redis and Valkey. `product` is "redis" or "valkey", and `instance` is empty or begins with '@'.

inline constexpr std::array redis_configurations{"/etc/redis/redis.conf", "/etc/redis.conf", "/etc/valkey/valkey.conf",
                                                 "/etc/redis/*.conf", "/etc/valkey/*.conf"};

// Debian's name comes first. There, the second one is an alias.
inline std::array<std::string, 2> redis_units(std::string const& product, std::string const& instance = {}) {
    return {product + "-server" + instance + ".service", product + instance + ".service"};
}

inline std::string redis_package(Family family, std::string const& product) {
    return family == Family::debian ? product + "-server" : product;
}

}  // namespace clusterd::layouts
