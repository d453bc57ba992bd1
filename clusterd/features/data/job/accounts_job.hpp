// The job "accounts": it watches the local accounts, keeps the record, and applies it (features/data/model/messages/accounts.hpp).
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd::accounts {

void run_accounts_job(JobChannel& channel);

}  // namespace clusterd::accounts
