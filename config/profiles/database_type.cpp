#include "config/profiles/database_type.hpp"

#include <array>
#include <cstdlib>
#include <utility>

namespace clusterd {
namespace {

struct OldestServer {
    std::string_view type;
    char const* title;
    char const* series;
};
constexpr std::array<OldestServer, 3> oldest_servers{
    {{"postgres", "PostgreSQL", "15"}, {"mariadb", "MariaDB", "10.11"}, {"redis", "Redis", "7.0"}}};

std::pair<long, long> numbers_of_series(char const* series) {
    char* rest = nullptr;
    long const major = std::strtol(series, &rest, 10);
    return {major, *rest == '.' ? std::strtol(rest + 1, nullptr, 10) : 0};
}

}  // namespace

std::string database_type_of(std::string_view name) {
    if (name.ends_with(".service")) name.remove_suffix(8);
    name = name.substr(0, name.find('@'));
    // PostgreSQL's own RPM packages have a unit for each version.
    if (name.starts_with("postgresql-") && name.find_first_not_of("0123456789.", 11) == std::string_view::npos) return "postgres";
    if (name == "postgres" || name == "postgresql") return "postgres";
    if (name == "mariadb" || name == "mysql" || name == "mysqld") return "mariadb";
    return name == "redis" || name == "redis-server" || name == "valkey" || name == "valkey-server" ? "redis" : "";
}

std::string obstacle_in_version(std::string_view type, std::string const& series) {
    for (OldestServer const& oldest : oldest_servers)
        if (oldest.type == type && !series.empty() && numbers_of_series(series.c_str()) < numbers_of_series(oldest.series))
            return std::string("it is ") + oldest.title + " " + series + ", and clusterd replicates only version " + oldest.series +
                   " and later";
    return {};
}

}  // namespace clusterd
