#include "resources/replication/packaged_units.hpp"

#include "clusterd/platform/machine/databases/postgres_units.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/profiles/layouts.hpp"
#include "config/resource_types/server_instance.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/replication/postgres/formats.hpp"
#include "resources/replication/redis/settings.hpp"

#include <set>

namespace clusterd {
namespace {

bool is_same_path(std::filesystem::path const& one, std::filesystem::path const& another) {
    if (one.empty() || another.empty()) return false;
    std::error_code error;
    return one == another || std::filesystem::equivalent(one, another, error);
}

std::vector<PackagedUnit> postgres_units(Attributes const& given) {
    std::string const data = given.text("data");
    std::vector<PackagedUnit> units;
    for (auto const& version : unit_files::entries_of_directory(layouts::DebianCluster::configurations)) {
        for (auto const& cluster : unit_files::entries_of_directory(version)) {
            std::string const text = read_inspected_file(cluster / "postgresql.conf").value_or("");
            bool const is_named = version.filename() / cluster.filename() == given.text("cluster");
            units.push_back({layouts::DebianCluster{version.filename(), cluster.filename()}.unit(),
                             is_named || is_same_path(postgres::setting_in(text, "data_directory").value_or(""), data),
                             postgres::setting_in(text, "port") == given.text("port")});
        }
    }
    if (data.empty()) return units;
    for (machine::PostgresUnit const& unit : machine::postgres_units()) units.push_back({unit.name, is_same_path(unit.data, data)});
    return units;
}

// The instances of mariadb@.service whose service or socket is enabled.
std::set<std::string> enabled_mariadb_instances() {
    constexpr std::string_view prefix = "mariadb@";
    std::set<std::string> instances;
    for (char const* const wants : {"multi-user.target.wants", "sockets.target.wants"}) {
        for (auto const& link : unit_files::entries_of_directory(unit_files::unit_directories().front() / wants))
            if (std::string const name = link.stem(); name.starts_with(prefix)) instances.insert(name.substr(prefix.size()));
    }
    return instances;
}

PackagedUnit mariadb_unit(Attributes const& given, std::string const& instance) {
    std::vector<std::string> command{"my_print_defaults", "--mysqld"};
    if (!instance.empty()) command.insert(command.begin() + 1, "--defaults-group-suffix=." + instance);
    std::string const printed = "\n" + run_for_inspection(command).output;
    auto const option = [&printed](std::string const& name, std::string const& fallback) {
        std::string const start = "\n--" + name + "=";
        std::size_t const line = printed.rfind(start);
        if (line == std::string::npos) return fallback;
        std::string const rest = printed.substr(line + start.size());
        return rest.substr(0, rest.find('\n'));
    };
    std::string const suffix = instance.empty() ? "" : "@" + instance;
    return {"mariadb" + suffix + ".service",
            is_same_path(option("datadir", instance.empty() ? "/var/lib/mysql" : ""), given.text("data")),
            option("port", instance.empty() ? "3306" : "") == given.text("port"),
            {"mariadb" + suffix + ".socket", "mariadb-extra" + suffix + ".socket"}};
}

// An instance inherits the options of the main unit. If the main unit matches, the instances are therefore other servers.
std::vector<PackagedUnit> mariadb_units(Attributes const& given) {
    std::vector<PackagedUnit> units{mariadb_unit(given, "")};
    if (units.front().same_data) return units;
    for (std::string const& instance : enabled_mariadb_instances()) units.push_back(mariadb_unit(given, instance));
    return units;
}

// Debian's instances share a directory, and differ in their configuration files and ports.
std::vector<PackagedUnit> redis_units(redis::Settings const& settings) {
    auto const own = settings.own_configuration();
    std::vector<PackagedUnit> units;
    for (RedisConfiguration const& installed : installed_redis_configurations()) {
        std::string const name = std::filesystem::path(installed.path).stem();
        std::string const product = name.substr(0, name.find('-'));
        if (product != "redis" && product != "valkey") continue;
        std::string const instance = name == product ? "" : "@" + name.substr(product.size() + 1);
        bool const same_port = installed.value("port", instance.empty() ? "6379" : "") == std::to_string(settings.port);
        bool const same_data =
            settings.has_directory_of(installed) && (same_port || (own && is_same_path(own->path, installed.path)));
        for (std::string const& unit : layouts::redis_units(product, instance)) units.push_back({unit, same_data, same_port});
    }
    return units;
}

}  // namespace

std::vector<PackagedUnit> packaged_units(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    std::vector<PackagedUnit> units;
    if (resource.type == "postgres") units = postgres_units(given);
    if (resource.type == "mariadb") units = mariadb_units(given);
    if (resource.type == "redis") units = redis_units(redis::Settings(resource));
    bool const owns_port = listens_on_all_addresses(resource);
    std::erase_if(units, [owns_port](PackagedUnit const& unit) { return !unit.same_data && !(unit.same_port && owns_port); });
    // A file such as "redis-a (copy).conf" belongs to no unit.
    constexpr char const* allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:_-.@\\";
    std::erase_if(units, [](PackagedUnit const& unit) { return unit.service.find_first_not_of(allowed) != std::string::npos; });
    return units;
}

}  // namespace clusterd
