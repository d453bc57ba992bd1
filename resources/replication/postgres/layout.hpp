// The parts of a copy that are outside its data directory: tablespaces, and a WAL directory that is a link or a mount point.
//
// Each may be a volume of its own, so the new copy's part is made inside it, in the subdirectory clusterd.new.
#pragma once

#include "resources/replication/postgres/tools.hpp"

#include <set>

namespace clusterd::postgres {

// Where pg_wal leads, if it is a link.
std::string wal_link_target(DataDirectory const& data);
std::set<std::string> outside_directories(DataDirectory const& data);
// Remembers that these belong to this copy, also after somebody has emptied the data directory.
Result<Done> note_outside_directories(Installation const& installation, std::set<std::string> directories);
// The existing directories with an unfinished new copy or a replaced old one.
Arguments rebuild_leftovers(Installation const& installation);
// The directories with the copy's tables.
Arguments table_directories(Installation const& installation);
// pg_rewind would delete a file that is in an outside directory but is not a part of the copy.
Result<Done> check_no_other_files(Installation const& installation);

class Layout {
public:
    // `primary` has the location of each tablespace by its oid, "wal" and "version". It is empty for a new database.
    static Result<Layout> plan(Installation const& installation, ControlData primary, bool same_system);

    // Both copies are single directories, so they can be exchanged in one step.
    bool is_plain() const { return options_.empty() && old_tablespaces_.empty(); }
    // For pg_basebackup and initdb.
    Arguments const& options() const { return options_; }
    // Moves the old copy to `old_path`, and the new one into its place. The data must be marked as incomplete, and stays so.
    Result<Done> move_in(DataDirectory const& new_copy, std::string const& old_path, bool keep_old) const;
    // Where move_in() leaves the old copy's WAL. It is empty if the WAL was moved with the rest.
    std::string old_wal() const;

private:
    void move_tablespaces(DataDirectory const& new_copy, bool keep_old) const;
    void retire_tablespace(std::string const& location, bool keep_old) const;

    DataDirectory data_;
    bool was_incomplete_ = false;
    std::string version_prefix_;
    std::map<std::string, std::string> old_tablespaces_;
    std::string wal_;
    Arguments options_;
};

}  // namespace clusterd::postgres
