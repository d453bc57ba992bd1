// The paths that a group's start depends on. A trial is repeated only if one of them has changed.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/wire/trial_records.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>

namespace clusterd::trial {

class Inputs {
public:
    // `inotify_fd` is the worker's. Each path that is stamped gets a watch there, so no process has to stay.
    Inputs(GroupSpec const& group, std::string const& state_dir, int inotify_fd);

    // Stamps the paths again, and returns whether they differ from the previous stamps, or from the stored ones.
    bool have_changed();
    // Returns whether the stamp of the questions differs from the stored one.
    bool take_questions(std::string const& stamp) { return std::exchange(questions_, stamp) != stamp; }
    // The wall-clock time of the newest change that the last call of have_changed() saw.
    std::int64_t newest_change_ms() const { return newest_change_ms_; }

    // Adds the machine's settings, the group's <files> and the servers' configurations, with the paths that they name.
    void add_expected();
    // A trial that did not pass has seen only a part, so the earlier paths are then kept.
    void add_observed(TrialResult const& result);
    // All the paths that add_expected() has read, whether they exist or not.
    std::set<std::string> const& named() const { return named_; }
    // Without stamps, the next trial is not skipped.
    void store(bool with_stamps) const;

private:
    void add(std::string const& path, TrialInputKind kind);
    void add_named_path(std::string path);
    void add_paths_in_text(std::string const& text);
    void add_paths_named_in(std::string const& tree);
    void add_unit(std::string const& unit);
    void add_used_file(std::string const& path, TrialInputKind kind);

    GroupSpec const& group_;
    std::string const file_;
    int const inotify_fd_;
    std::string machine_, questions_;
    std::map<std::string, TrialInput> inputs_;  // By path.
    std::set<std::string> named_;
    std::int64_t newest_change_ms_ = 0;
};

}  // namespace clusterd::trial
