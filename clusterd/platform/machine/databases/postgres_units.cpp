#include "clusterd/platform/machine/databases/postgres_units.hpp"

#include "clusterd/platform/machine/service/description.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "config/file_sets.hpp"

#include <algorithm>
#include <filesystem>

namespace clusterd::machine {
namespace {

// A disabled unit is only a file, and an instance of a template has none.
std::set<std::string> units_named_postgres() {
    std::set<std::string> names;
    for (char const* const verb : {"list-unit-files", "list-units"}) {
        auto const units = systemctl::list({verb, "--all", "postgres*.service"}, systemctl::query_timeout);
        if (!units) continue;
        for (systemctl::ListedUnit const& unit : *units)
            if (!unit.name.ends_with("@.service")) names.insert(unit.name);
    }
    return names;
}

std::optional<PostgresUnit> postgres_unit_called(std::string const& name) {
    ServiceDescription service = describe_service({.unit = name}, {.command = true});
    if (service.property("Id") != name || service.command.empty()) return std::nullopt;
    std::vector<std::string> const& command = service.command;
    std::filesystem::path const program = command.front();
    bool const is_server = program.filename() == "postgres" || program.filename() == "postmaster";
    if (!program.is_absolute() || (!is_server && program.filename() != "pg_ctl")) return std::nullopt;
    auto const option = std::ranges::find(command, "-D");
    bool const names_data = option != command.end() && option + 1 != command.end();
    std::string const data = names_data ? option[1] : service.variables["PGDATA"];
    if (!data.starts_with('/') || service.property("User").empty()) return std::nullopt;
    return PostgresUnit{.name = name,
                        .data = plain_path(data),
                        .programs = program.parent_path(),
                        .user = service.property("User"),
                        .port = service.variables["PGPORT"],
                        .has_options = is_server ? command.size() > (names_data ? 3U : 1U) : std::ranges::count(command, "-o") > 0};
}

}  // namespace

std::vector<PostgresUnit> postgres_units() {
    std::vector<PostgresUnit> units;
    for (std::string const& name : units_named_postgres())
        if (auto unit = postgres_unit_called(name)) units.push_back(std::move(*unit));
    return units;
}

}  // namespace clusterd::machine
