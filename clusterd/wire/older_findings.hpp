// Older releases, and some stored formats, have only the sentences of a finding. This is the one place that reads them.
#pragma once

#include "clusterd/core/model/finding.hpp"

namespace clusterd {

// The commands of clusterctl that are quoted, or that end a sentence. Only the first 4 KiB are read.
std::vector<NextStep> steps_in_sentences(std::string_view text);

// Fills in the fault, the loss and the steps.
void recover_facts(Finding& finding);

}  // namespace clusterd
