#include "clusterd/programs/worker/permit/frozen_units.hpp"

#include "clusterd/platform/os/frozen_unit_files.hpp"
#include "clusterd/platform/os/own_stops.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>

namespace clusterd {

FrozenUnits::FrozenUnits(std::string const& run_dir) : records_(unit_files::frozen_units_directory(run_dir)) {}

void FrozenUnits::record(std::vector<FrozenUnit> const& units) const {
    for (FrozenUnit const& unit : units)
        unit_files::replace_text(records_ / unit.name,
                                 fmt::format("{} {}\n", unit.resource, unit.may_be_stopped ? "stop" : "refuse"));
}

std::vector<std::string> FrozenUnits::withdraw() const {
    std::vector<std::string> units;
    for (auto const& record : unit_files::entries_of_directory(records_)) {
        units.push_back(record.filename());
        ::unlink(record.c_str());
    }
    return units;
}

std::vector<FrozenUnit> FrozenUnits::completed(SystemdManager& systemd, std::vector<FrozenUnit> units) {
    for (FrozenUnit& unit : units)
        if (unit.name.empty())
            for (std::string const& stand_in : systemd.related(companion_of_database(unit.resource), "PartOf"))
                unit.name = stand_in;
    std::erase_if(units, [](FrozenUnit const& unit) { return unit.name.empty(); });
    for (FrozenUnit const& unit : std::vector(units)) {
        std::size_t const instance = unit.name.find('@');
        if (instance == std::string::npos) continue;
        std::string const wrapper = unit.name.substr(0, instance) + ".service";
        if (!std::ranges::contains(units, wrapper, &FrozenUnit::name) &&
            std::ranges::contains(systemd.related(unit.name, "PartOf"), wrapper))
            units.push_back({.name = wrapper, .resource = unit.resource, .may_be_stopped = unit.may_be_stopped});
    }
    return units;
}

void FrozenUnits::order_watchers(SystemdManager& systemd, std::string const& unit, bool start) {
    for (char const* const job : {"reload", "stop"})
        systemd.order_alone(fmt::format("clusterd-frozen-{}@{}.service", job, unit), start);
}

}  // namespace clusterd
