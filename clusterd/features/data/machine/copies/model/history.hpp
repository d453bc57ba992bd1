// Tells whether a copy has gone backwards, as after a restore (docs/internals/data.md).
//
// Each home has its position beside its files. The state directory has the newest position that both copies have reached.
#pragma once

#include "clusterd/features/data/machine/copies/model/homes.hpp"

namespace clusterd::copying {

// The functions throw Failure if the homes' disk fails.
class CopyHistory {
public:
    CopyHistory(Homes homes, std::string const& state_directory, std::string run_directory);

    CopyPosition position(std::string const& home) const;
    // The newest position that both copies are known to have reached. A node without files knows none.
    CopyPosition known(std::string const& home);
    bool is_behind(std::string const& home);
    // Takes what the other node knows.
    void learn(std::string const& home, CopyPosition const& known_there);

    // Returns the position of the next moment. If that cannot be stored, as on a full disk, it returns the known one.
    CopyPosition advance(std::string const& home);
    // Both copies have this position now. The second function also gives it to the files.
    void remember(std::string const& home, CopyPosition const& reached);
    void reach(std::string const& home, CopyPosition const& reached);
    // An operator wants these files, so they begin a history that is newer than every known one.
    void choose(std::string const& home);
    // Another program has changed the standby's files, so they are behind until the next moment.
    void distrust(std::string const& home) const;

    // Whether the files have lost no write since the last moment. A reboot ends that knowledge, unless the stop was noted.
    bool is_unbroken(std::string const& home) const;
    void set_unbroken(std::string const& home, bool is_unbroken) const;
    // The services have stopped without a last copy.
    void note_stop(std::string const& home) const;
    void note_start(std::string const& home) const;

private:
    std::string stop_file(std::string const& home) const;
    std::string position_file(std::string const& home) const;

    Homes homes_;
    std::string memory_directory_, run_directory_;
    std::map<std::string, CopyPosition> known_;
};

}  // namespace clusterd::copying
