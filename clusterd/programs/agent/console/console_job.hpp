// The job of the duty `console`. Its line is a verb, a space and a ConsoleRequest. Its parts throw std::runtime_error.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"
#include "clusterd/wire/console_messages.hpp"

#include <set>
#include <stdexcept>

namespace clusterd::console_job {

template <class Value>
Value required(Result<Value> result) {
    if (!result) throw std::runtime_error(result.error());
    return std::move(*result);
}

// Responds with a ConsoleReply, or with the text of an error.
void run(JobChannel& channel);
// The job `console-users`, which responds to a ConsoleUsersOrder with a ConsoleUsersReport.
void run_standings(JobChannel& channel);

// A container's log includes its standard error.
inline constexpr os::ProgramOptions console_tool{.timeout = std::chrono::minutes(1),
                                                 .max_output = 16U << 20U,
                                                 .errors = os::ErrorOutput::merged,
                                                 .locale = "C.UTF-8",
                                                 .ends_with_caller = false};

// Each excerpt has at most 200 lines and 64 KiB.
LogExcerpt log_of_unit(std::string const& unit);
std::vector<LogExcerpt> logs_of(ResourceSpec const& resource);

// `spec` tells which services are in a group.
std::vector<RunningService> running_services(Spec const& spec);

// The print queues of a group that runs on this node, and the room on its filesystems.
ConsoleReply describe_served(GroupSpec const& group);

// Throws if a user who is to get a role does not exist.
void require_console_users(ConsoleSetup const& setup);
// The users that are listed as administrators, or in one of the two groups.
std::set<std::string> console_role_holders();
void take_console_roles(std::string const& user);
// Records the revocations for both nodes, and carries them out on this one. A user who gets a role is no longer suspended.
void record_console_roles(ConsoleSetup const& setup, std::string const& state_directory, ConsoleReply& reply);
void grant_console_roles(ConsoleSetup const& setup);
// Throws if a user has kept a role through a group.
void require_roles_revoked(ConsoleSetup const& setup);
bool has_console_administrators();
// Sets the reply's `users`, and adds notes on their roles and passwords.
void describe_console_users(ConsoleReply& reply);

ConsoleReply enable_console(ConsoleSetup const& setup, std::string const& state_directory);
ConsoleReply disable_console();

}  // namespace clusterd::console_job
