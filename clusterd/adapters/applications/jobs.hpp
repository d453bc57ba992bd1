// Finds an application's timers and cron jobs. All functions block.
#pragma once

#include "clusterd/adapters/applications/facts.hpp"

namespace clusterd::applications {

// A job is the application's if it has one of these.
struct JobMarks {
    Names users, packages;
    Names paths;  // The job or its script names something there.
    Names stems;  // The units' names without their suffix. The job's name begins with one.
    Names wanted;
};

// Adds the paths that the jobs name to `named`.
std::vector<JobFacts> find_jobs(JobMarks const& marks, Names& named);

// Makes the jobs of a cron file run only where the unit is active. Throws Stop.
void guard_cron_file(std::string const& path, std::string const& unit);
// Takes the guard that names the unit out of every cron file. Throws Stop.
void release_cron_jobs(std::string const& unit);

// A unit's file and drop-ins that no package has, except those of clusterd and of generators.
Texts own_unit_files(std::map<std::string, std::string>& properties);

// The paths in a unit's commands and environment.
Names paths_of_commands(std::map<std::string, std::string> const& properties);

}  // namespace clusterd::applications
