// Frees a former owner whose writes DRBD has suspended, and keeps the proof that it has acknowledged none of them.
//
// The record "releasing" exists from before the writes continue until the half is demoted, and the driver uses no half meanwhile.
// The record "released" then has DRBD's counters. It is the proof only while they are unchanged, and a promotion removes it.
#pragma once

#include "resources/storage/mirror_words.hpp"

#include <future>

namespace clusterd::mirrors {

// It throws std::runtime_error.
void resume_writes(MirrorState const& state);

class HalfRelease {
public:
    HalfRelease(std::string mirror, std::string const& state_directory);

    void begin(bool with_proof);
    // Call it with each new state, and every second while the release lasts.
    void advance(MirrorState const& state);

    [[nodiscard]] bool lasts() const { return releasing_.has_value(); }
    [[nodiscard]] bool has_proof(MirrorState const& state) const;

private:
    std::string obstacle(MirrorState const& state);

    std::string const mirror_;
    ReleaseRecords const paths_;
    std::optional<std::string> releasing_, released_;  // The records' contents.
    std::future<bool> probe_;
};

}  // namespace clusterd::mirrors
