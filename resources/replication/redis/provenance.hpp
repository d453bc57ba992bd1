// Finds out whether only clusterd's server has written the data files.
//
// The files of a stopped server are recorded exactly. A running server replaces its files without notice, so if its end was not
// seen, each changed file is examined for the signs of a restore or of another server.
#pragma once

#include "resources/replication/redis/data_files.hpp"
#include "resources/replication/redis/info.hpp"

#include <future>
#include <set>

namespace clusterd::redis {

class Provenance {
public:
    using Phase = FilesRecord::Phase;

    explicit Provenance(DataDirectory const& directory) : directory_(directory) {}

    // A failed disk is no sign of foreign data, and must not hold up a failover. So check this before foreign_files().
    [[nodiscard]] bool is_readable() const;
    // The data files that something else has written since they were last recorded. The server must be stopped.
    [[nodiscard]] std::set<std::string> foreign_files(DataLayout const& layout) const;
    // Whether the record is that of a running server.
    [[nodiscard]] bool awaits_end() const;
    // Whether the record has append-only files.
    [[nodiscard]] bool had_log(DataLayout const& layout) const;
    // Accepts the files as they are now. On a full disk the record is emptied instead, which accepts any files.
    void record(DataLayout const& layout, Phase phase) const;
    // Notes which replication id the server's next snapshot will have. It does not wait for the disk.
    void observe(DataLayout const& layout, Info const& server);

    // The mark says that the copy is foreign. Setting it ends the id of the last clean stop.
    [[nodiscard]] bool is_marked() const;
    Result<Done> mark() const;
    Result<Done> clear_mark() const;

private:
    [[nodiscard]] bool is_own_work(FilesRecord const& record, DataLayout const& layout, FileStamps const& files,
                                   std::string const& name) const;
    [[nodiscard]] bool is_own_snapshot(std::string const& name, FileStamp const& stamp) const;

    DataDirectory const& directory_;
    std::string noted_;
    std::future<void> noting_;  // Even an unsynced write waits for a frozen filesystem.
};

// Whether the file was created at another time than its content, so that no server has saved it here.
bool is_copied_snapshot(SnapshotHeader const& header, FileStamp const& stamp);

}  // namespace clusterd::redis
