// Decides what follows an application's group. Pure.
#pragma once

#include "clusterd/adapters/applications/facts.hpp"

namespace clusterd::applications {

struct LeftBehind {
    std::string name, reason;
};

// It has only what is new.
struct Plan {
    std::string group = {};
    std::vector<UnitFacts> services = {};
    Texts timers = {};  // And the unit of the cron files.
    Texts cron_files = {};
    Texts databases = {};  // Their units.
    Texts data = {};
    std::vector<FilesSpec> files = {};
    Names packages = {};
    Texts local = {};                   // Logs and caches.
    std::vector<LeftBehind> left = {};  // It may be state, so no test is run.
    Texts notes = {};

    bool restarts() const { return !services.empty() || !timers.empty() || !data.empty(); }
    bool changes() const { return restarts() || !databases.empty() || !files.empty() || !cron_files.empty(); }
};

enum class Treatment : std::uint8_t { none, local, doubt, files, data };

// What would suit the path, before the configuration and the user's wishes are considered.
Treatment treatment_of(std::string const& path, PathFacts const& facts);

// `group` need not exist yet.
Plan make_plan(Facts const& facts, Wishes const& wishes, Spec const& spec, std::string const& group);

// The directories of all filesystems, <data> and replicated databases.
Texts places_that_follow(Spec const& spec);

// The group that has the unit, or null.
GroupSpec const* group_of_unit(Spec const& spec, std::string const& unit);

}  // namespace clusterd::applications
