// The first part of `clusterctl update`: an application's own packages migrate its real data, once (docs/internals/operations.md).
#pragma once

#include "clusterd/features/update/model/turn.hpp"

namespace clusterd::ops {

inline bool is_migration_step(StepKind kind) {
    return kind >= StepKind::survey;
}

// Whether the resource is a service that runs on one node, and is not one of clusterd's units for cron jobs.
bool is_application_unit(ResourceSpec const& resource);

std::vector<std::string> applications_with_state(Spec const& spec);
// The lines that packaging/update-application reads.
std::string describe_applications(Spec const& spec, std::vector<std::string> const& groups);

// Adds the steps for each node that owns an application with data, and the notes for the plan.
void plan_migrations(Operation& update, View const& view);
Verdict migration_step(Turn const& turn);

// What an update that stops or is aborted takes back. The groups of a stopped update stay pinned once a node has been changed.
std::vector<Command> commands_to_leave_migration(Turn const& turn);
// Call it when those commands are done.
void leave_migration(Operation& update);
// Sentences for an update that has stopped or was aborted, or nothing.
std::string migration_advice(Operation const& update);

}  // namespace clusterd::ops
