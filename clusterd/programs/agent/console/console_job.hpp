// The job of the duty `console`. Its line is a verb, a space and a ConsoleRequest. Its parts throw std::runtime_error.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"
#include "clusterd/wire/console_messages.hpp"

namespace clusterd::console_job {

// Responds with a ConsoleReply, or with the text of an error.
void run(JobChannel& channel);

// The output and the errors of a program that has succeeded.
Result<std::string> output_of(std::vector<std::string> const& argv);

// Each excerpt has at most 200 lines and 64 KiB.
LogExcerpt log_of_unit(std::string const& unit);
std::vector<LogExcerpt> logs_of(ResourceSpec const& resource);

ConsoleReply enable_console(ConsoleSetup const& setup);
ConsoleReply disable_console();

}  // namespace clusterd::console_job
