// Finds an application's timers and cron jobs. All functions block.
#pragma once

#include "clusterd/features/protect/machine/processes.hpp"

namespace clusterd::applications {

// A job is the application's if it has one of these.
struct JobMarks {
    Names users, packages;
    Names paths;  // The job or its script names something there.
    Names stems;  // The units' names without their suffix. The job's name begins with one.
    Names wanted;
    std::string web_user = {};   // This one of the users says nothing about another package's job.
    bool omits_backups = false;  // Also those of only `paths`, which the duty "backups" judges.
};

// Each path has the cron file or script that names it, or an empty text for a unit.
using NamedPaths = std::set<std::pair<std::string, std::string>>;

// Adds the paths that the jobs name to `named`.
std::vector<JobFacts> find_jobs(JobMarks const& marks, NamedPaths& named);

// The cron jobs of a group run only where this unit is active. It is a resource of the group, and no part of the application.
inline std::string cron_unit_of(std::string const& group) {
    return "clusterd-cron@" + group + ".service";
}
inline bool is_cron_unit(std::string const& unit) {
    return unit.starts_with("clusterd-cron@");
}

// `starts_unit` keeps the jobs running on this node until the cluster has their unit. Throws Stop.
void guard_cron_files(Texts const& paths, std::string const& group, bool starts_unit);
// Takes the guard out of this node's cron files that depend on the unit, if there are any. Throws Stop.
void release_cron_jobs(std::string const& unit);
void release_cron_jobs_except(Names const& units);

// A unit's file and drop-ins that no package has, except those of clusterd and of generators.
Texts own_unit_files(ServiceDescription const& service);

// The paths in a unit's commands and environment.
Names paths_of_commands(ServiceDescription const& service);

}  // namespace clusterd::applications
