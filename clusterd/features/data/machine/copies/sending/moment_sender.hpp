// The owner's side of a series of moments: it finds the changes, pauses the writers for the last of them, and sends them.
// After an exception, a new sender must begin another series.
#pragma once

#include "clusterd/features/data/machine/copies/model/change_watch.hpp"
#include "clusterd/features/data/machine/copies/model/history.hpp"
#include "clusterd/features/data/machine/copies/sending/freezer.hpp"
#include "clusterd/features/data/machine/copies/sending/open_writers.hpp"
#include "clusterd/features/data/machine/copies/sending/outbox.hpp"
#include "clusterd/features/data/machine/copies/sending/shrinkage.hpp"
#include "clusterd/features/data/machine/files/exchange/calls.hpp"

namespace clusterd::copying {

// Nothing is sent from a copy that has gone backwards.
struct WentBackwards : Failure {
    WentBackwards() : Failure("the copy is older than it was") {}
};

// What the standby must have after a moment.
struct Fingerprints {
    std::uint64_t seed = 0;
    std::map<std::string, std::uint64_t> by_path = {};
};

class MomentSender {
public:
    struct Means {
        Homes const& homes;
        CopyHistory& history;
        Cgroups const& cgroups;
        Freezer& freezer;
        files::CallLine peer;
        Proceed proceed;
    };
    // Asks the standby what it has.
    MomentSender(Means means, std::set<std::string> const& homes, std::optional<Fingerprints> const& expected = {});

    struct Round {
        std::optional<Instant> moment = {};  // The standby has stored the files as they were then.
        std::string obstacle = {};           // Why there was no consistent moment. The next round may find one.
        Duration pause = {};
    };
    // `closed` names the homes that nothing writes to any longer.
    Round send_moment(std::set<std::string> const& closed, bool may_pause = true);
    // The next moment gets a new position, which both nodes must write to their disks, even if no file has changed.
    void prove_next_moment();

    std::map<std::string, std::string> const& uncopied() { return index_.uncopied(); }
    std::string size_near_limit() const { return index_.size_near_limit(); }
    Fingerprints fingerprints() const { return {seed_, index_.fingerprints()}; }
    // The paths in which the two copies have differed for another reason than a write on this node.
    std::set<std::string> take_differences() { return std::exchange(differences_, {}); }

private:
    template <class Call>
    typename Call::Answer ask(Call const& call) {
        return files::unpacked<typename Call::Answer>(means_.peer(files::request_of(call)));
    }
    // Returns the roots of the homes in which the standby is behind its own history.
    std::set<std::string> begin_series(std::set<std::string> const& homes);
    void note_difference(std::string const& path);
    void check_roots() const;
    OpenWriters present_writers();
    OpenWriters writers_among(std::set<pid_t> const& processes);
    CgroupSet cgroups_to_pause() const;
    void search_all_processes();
    void use_shared_search();
    void learn_other_writers(std::set<pid_t> const& candidates, Instant searched);
    // Returns whether it found no change.
    bool pass(OpenWriters const& writers, bool examines_all = false);
    Round pass_in_pause(OpenWriters const& known);
    MomentCall describe_moment(std::set<std::string> const& closed);
    void commit(Instant moment, std::set<std::string> const& closed);

    Means means_;
    std::uint64_t seed_;
    std::set<std::string> differences_;
    RecordOutbox outbox_;
    ChangeWatch watch_;
    TreeIndex index_;
    std::map<std::string, std::uint64_t> roots_;  // The inode of each home's folder.
    std::map<std::string, Shrinkage> shrinkage_;
    std::set<std::string> changed_homes_;  // Since the last moment.
    std::set<std::string> closed_;         // In the last moment.
    std::uint64_t committed_records_ = 0;
    Instant examined_all_ = long_ago, searched_writers_ = long_ago, proved_ = long_ago;
    OpenWriters last_writers_;                      // A file may have been written just before it was unmapped or closed.
    std::set<pid_t> other_writers_;                 // Of the whole machine, when they were last searched for.
    std::map<std::string, Instant> other_cgroups_;  // With the time at which each last had a writer.
};

}  // namespace clusterd::copying
