// A half whose metadata was made by another major version of DRBD than the loaded one (docs/internals/mirrors.md).
#pragma once

#include "clusterd/features/data/model/messages/mirror_step.hpp"

#include <stdexcept>
#include <string>

namespace clusterd::mirrors {

struct NeedsConversion : std::runtime_error {
    using std::runtime_error::runtime_error;
};

// It throws NeedsConversion unless the loaded module can read the metadata on this disk.
void require_readable_metadata(std::string const& disk);

// drbdadm cannot attach the metadata of 8.4 to DRBD 9, so this does it. `drbdadm adjust` must follow. In any other case, it does
// nothing. The mirror must have no disk yet, and its link must lead to one.
void attach_old_metadata(MirrorRecord const& record, MirrorLink const& link);

// Gives the disk's metadata the other format. DRBD must not have the disk.
void convert_metadata(std::string const& disk, MirrorRecord const& record);

}  // namespace clusterd::mirrors
