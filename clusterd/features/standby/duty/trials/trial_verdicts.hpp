// Judges a trial by what is known from earlier trials and from real starts on this node. It makes no system calls.
#pragma once

#include "clusterd/wire/trial_records.hpp"

namespace clusterd {

struct TrialVerdict {
    TrialStatus status = {};
    std::string finding = {};  // It continues "A trial start of RESOURCE", and is empty if there is nothing to warn of.
    bool is_definite = false;  // It cancels a planned move.
};

struct TrialCircumstances {
    std::string node = {};
    bool has_just_run = false;  // The group ran here moments ago, and nothing has changed since it started.
    bool is_unchanged = false;  // The same, but at any time.
    bool is_complete = true;    // The trial had the same data as usual.
};

// It updates the record's baselines and names.
std::vector<TrialVerdict> judge_trial(TrialResult const& result, TrialCircumstances const& circumstances, GroupRecord& record);

}  // namespace clusterd
