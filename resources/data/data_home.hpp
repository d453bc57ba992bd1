// One node's side of a data directory: its home, the moves of the data into and out of the home, and two marks.
//
// The marks are links to the home, named like the home, in these folders of /var/lib/clusterd-data:
// - prepared: this node's own directory has the newest data. Only such a node completes an adoption without asking its peer.
// - covered: this node has mounted the home, so its own directory is old, and must not be adopted or served.
// All failures throw runtime_error.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/wire/actions/data.hpp"

namespace clusterd {

class DataHome {
public:
    explicit DataHome(procedures::DataPlace place);

    procedures::DataFacts facts() const;
    bool has_files() const;
    std::string files() const;
    // Why the files are not the newest data, or empty.
    std::string objection_to_files() const;
    // A detached mount of the files with this node's ids, if they differ from the stored ones (id_mapping.hpp).
    UniqueFd mapped_files() const;

    // Waits for any other process that changes the home. The functions below need the lock, which this object then holds.
    DataHome& lock(Instant deadline = forever);

    // These are the actions of the same names.
    std::int64_t prepare();
    procedures::Texts retire() const;
    std::string copy_back(bool is_last) const;
    void discard_copy_back() const;
    void uncover() const;
    // Like the last copy_back(), but it needs no space if the files can be renamed.
    std::string move_back() const;
    // Whether the node's own directory is known to be old, without asking the peer.
    bool own_directory_is_old() const;

    // Completes the copy of this node's own directory, which nothing may write to any longer, and turns it into the files.
    void adopt(Instant deadline);
    // Call it before each mount.
    void cover() const;

private:
    bool is_copy() const;
    UniqueFd open_home() const;
    std::string replace_own_directory(int folder, char const* files_name) const;
    std::string mark_path(char const* kind) const;
    std::string marked_home(char const* kind) const;
    void set_mark(char const* kind) const;
    void clear_mark(char const* kind) const;

    procedures::DataPlace place_;
    UniqueFd lock_;
};

// Why this node must not adopt its own directory, or empty. It has no files, and is not prepared.
std::string objection_to_adoption(procedures::DataPlace const& place, procedures::DataFacts const& own,
                                  Result<procedures::DataPeer> const& peer);

}  // namespace clusterd
