// The duty that keeps files equal on both nodes (docs/files.md). A job does the work (features/data/machine/files). The duty tells the job who
// owns each group, and carries its messages, its findings and the operator's requests.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_files_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
