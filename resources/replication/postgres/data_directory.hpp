// The files of one copy. Every access is made as the database's owner.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/replication/postgres/account.hpp"
#include "resources/replication/postgres/formats.hpp"

namespace clusterd::postgres {

inline constexpr char const* id_file = "clusterd.id";
inline constexpr char const* promotions_file = "clusterd.promotions";

// Replaces a file atomically, unless it has this content already. An existing file keeps its mode.
Result<Done> write_as(Account const& owner, std::string const& path, std::string const& content);
Result<std::string> read_as(Account const& owner, std::string const& path);

class DataDirectory {
public:
    DataDirectory() = default;
    DataDirectory(std::string path, Account owner) : path_(std::move(path)), owner_(std::move(owner)) {}

    std::string const& path() const { return path_; }
    Account const& owner() const { return owner_; }
    // It is false if the directory cannot be read. An empty pg_wal does not count, because a mount point cannot be removed.
    bool is_empty() const;
    bool contains(std::string const& name) const;
    // The names in a subdirectory. The list is empty if the subdirectory cannot be read.
    std::vector<std::string> list(std::string const& name = ".") const;
    // The text is empty if the file cannot be read.
    std::string read(std::string const& name) const;
    Result<Done> write(std::string const& name, std::string const& content) const;
    Result<Done> remove(std::string const& name) const;
    // Changes postgresql.auto.conf. The server must be unable to run ALTER SYSTEM meanwhile.
    Result<Done> write_settings(std::map<std::string, std::string> const& settings) const;

    // The file also names the node, so a copy of the peer's directory does not have the peer's id.
    CopyId id(std::string const& node) const;
    Result<Done> draw_id(std::string const& node) const;
    Result<Done> drop_id() const;

    Promotions promotions() const { return parse_promotions(read(promotions_file)); }
    Result<Done> set_promotions(Promotions const& promotions) const {
        return write(promotions_file, format_promotions(promotions));
    }
    // The last of the timelines after `timeline` whose history files are present. A promotion chooses the next number.
    Timeline newest_timeline(Timeline timeline) const;

    LockFile lock_file() const { return parse_lock_file(read("postmaster.pid")); }
    // The id of a process that runs a server on this directory, or 0.
    int running_server() const;

    // A copy that is changed in place is marked in PG_VERSION. pg_rewind leaves that file alone, every restore replaces it, and no
    // server starts while it says `unusable`.
    enum class Condition : std::uint8_t { complete, unusable, recovering };
    Result<Done> set_condition(Condition condition, std::uint64_t major) const;
    bool is_incomplete() const;
    // The major version, or 0.
    std::uint64_t version() const;

    // Opens the parent directory for a change that root must make. The owner can redirect the path at any time, so this fails
    // unless the directory that was opened really contains a data directory of the owner.
    UniqueFd open_parent() const;
    std::string name() const { return path_.substr(path_.rfind('/') + 1); }

private:
    std::string path_;
    Account owner_;
};

}  // namespace clusterd::postgres
