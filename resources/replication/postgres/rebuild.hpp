// Makes a new copy in DATA.clusterd/new, on a thread of its own, and exchanges it with the data directory in one atomic step.
//
// The data directory is only read until the new copy has reached a consistent state. After a failure or a crash at any point, it
// therefore holds either the complete old copy or the complete new one.
#pragma once

#include "resources/replication/postgres/survey.hpp"
#include "resources/replication/postgres/tools.hpp"

#include <atomic>
#include <mutex>

namespace clusterd::postgres {

class Rebuild {
public:
    enum class Task : std::uint8_t {
        create,  // The data directory is empty, and gets an empty database.
        rewind,  // If the rewind fails, a base backup follows.
        base_backup,
        clean_up,  // Removes what an earlier task has left: an incomplete new copy, or the replaced old one.
    };

    // A rewind is tried only if the primary still has the history `compared_history`.
    Rebuild(Installation const& installation, DriverContext const& context, Task task, std::string compared_history = {});
    Rebuild(Rebuild const&) = delete;
    Rebuild& operator=(Rebuild const&) = delete;
    // Cancels the task, and waits for its thread.
    ~Rebuild();

    Task task() const { return task_; }
    // Returns the outcome once the task has ended. It also cancels a task whose primary has gone.
    std::optional<Result<Done>> poll();
    std::string progress() const;

    static bool has_leftovers(Installation const& installation) { return installation.work.contains("new"); }

private:
    Result<Done> run();
    Result<Done> create();
    Result<Done> rebuild();
    Result<Done> rewind(Survey const& survey);
    Result<Done> base_backup(Survey const& survey, std::string const& rewind_failure);
    Result<Done> catch_up(Survey const& survey, bool same_system);
    Result<Done> keep_configuration();
    Result<Done> install(bool keep_old);
    Result<Done> remove_new_copy();
    Result<Done> step(std::string const& description, Arguments command, Duration limit);
    void watch_primary();

    Installation const installation_;
    Task const task_;
    std::string const compared_history_;
    DataDirectory const new_copy_;
    Tools tools_;
    Instant const began_;
    std::atomic<bool> cancelled_ = false;

    mutable std::mutex mutex_;  // It guards the next two members.
    std::string step_;
    std::string source_history_;

    Surveyor surveyor_;
    Instant primary_seen_;
    std::string backup_progress_;
    std::string cancel_cause_;
    std::future<Result<Done>> outcome_;
};

}  // namespace clusterd::postgres
