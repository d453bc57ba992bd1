// Takes a standby from one moment to the next, whole or not at all, also across a power cut.
//
// Until the commit, only a folder of its own is written to. It has a hard link to each file that the moment touches, and a
// journal. The commit renames the journal, and whoever finds a renamed journal applies it again from its start.
#pragma once

#include "clusterd/features/data/machine/copies/model/stand_ins.hpp"
#include "clusterd/features/data/machine/files/disk/tree.hpp"

namespace clusterd::copying {

// It is called before each step that changes the tree. Tests throw from it.
using BeforeStep = std::function<void()>;

// What a moment does to the paths of one home.
struct MomentChanges {
    struct Description {
        bool is_directory = false;
        std::size_t attributes = 0;
    };
    std::set<std::string> cleared;                 // What is at these paths or below them is removed or replaced.
    std::set<std::string> rewritten;               // The files at these paths lose some of their content.
    std::map<std::string, Description> described;  // The directories, and the files that stay at their paths.
};
using ChangesByHome = std::map<std::string, MomentChanges>;

class IncomingMoment {
public:
    // No other moment of the group may exist.
    IncomingMoment(Homes homes, std::string const& group, std::set<std::string> allowed_homes);

    void add(Record const& record);
    ChangesByHome const& changes() const { return changes_; }
    // A path below the homes' directory. A folder there gets the given name in the home if the moment is committed.
    std::string draft_of(std::string const& home, std::string const& name) const;
    // Makes the moment durable. settle_moment() then applies it.
    void commit();

private:
    void add_file(Record const& record);
    void add_content(Record const& record);
    void add_name(Record const& record);
    void write_journal();
    void note_written(std::uint64_t bytes);

    Homes homes_;
    files::Tree tree_;
    std::set<std::string> allowed_homes_;
    ChangesByHome changes_;
    std::string folder_;
    UniqueFd directory_, journal_;
    HomeMetadata metadata_;
    std::vector<std::string> former_paths_;  // By the file's number less one. A new file's is empty.
    std::string unwritten_;
    std::uint64_t needed_bytes_ = 0, unflushed_bytes_ = 0;
};

// Applies the group's committed moment, or drops one that is incomplete. Afterwards the tree is a whole moment.
// It returns the paths whose owner or attributes could not be set.
std::set<std::string> settle_moment(Homes const& homes, std::string const& group, BeforeStep const& before_step = {});
// The groups that have a moment to settle. They may have been renamed since.
std::vector<std::string> groups_with_moments(Homes const& homes);

}  // namespace clusterd::copying
