// Remembers the settings of a running server, so that any later agent host can tell which of them have changed.
// Values may be secret, so the file in the run directory has only digests. It has at most 4 MiB.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace clusterd {

// BLAKE2b-128, in hexadecimal. Nodes of different versions compare it, so it must not change.
std::string short_digest(std::string const& text);

class SettingDigests {
public:
    using Values = std::map<std::string, std::string>;  // A name has no line break.

    SettingDigests(std::string const& kind, std::string const& resource);

    // It is false for a server that version 0.2.0 has started.
    [[nodiscard]] bool is_known() const { return known_; }
    void reset(Values const& values);
    // Remembers the values of these names, or their absence.
    void update(Values const& values, std::set<std::string> const& names);
    // The names that were added, changed or removed.
    [[nodiscard]] std::set<std::string> changes(Values const& values) const;

private:
    std::string path_;
    Values digests_;
    bool known_ = false;
};

// A text that changes when one of the files changes, or a file in one of the directories.
std::string stamp_of_files(std::vector<std::string> const& paths);

}  // namespace clusterd
