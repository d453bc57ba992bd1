// Rewinds or replaces the copy, on a thread of its own.
//
// A rewind changes the data in place. A base backup is made beside the old copy, and takes its place once it is consistent. After a
// failure or a crash at any point, the data directory has the complete old copy or the complete new one, or is marked as
// incomplete.
#pragma once

#include "resources/replication/postgres/layout.hpp"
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
        backup_beside_old,  // The same, but the old copy is set aside, because it differs.
        clean_up,           // Removes what an earlier task has left: an incomplete new copy, or the replaced old one.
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

    static bool has_leftovers(Installation const& installation) { return !rebuild_leftovers(installation).empty(); }

private:
    static constexpr Duration longest_step = std::chrono::hours(24 * 7);
    static constexpr Duration peer_statement_timeout = std::chrono::seconds(3);

    Result<Done> run();
    Result<Done> create();
    Result<Done> rebuild();
    Result<Done> base_backup(Survey const& survey, bool same_system, std::string const& rewind_failure);
    Result<Done> catch_up(DataDirectory const& copy, Survey const& survey);
    Result<Done> install(Layout const& layout, bool keep_old);
    Result<Done> install_in_parts(Layout const& layout, std::string const& kept_as);
    Result<Done> complete_in_place();

    // These are in rewind.cpp.
    Result<Done> rewind(Survey const& survey);
    Result<Done> await_source(Survey const& survey);
    Result<Done> prepare_rewound_log();

    Result<Done> save_configuration(bool same_system);
    Result<Done> remove_configuration(DataDirectory const& copy);
    Result<Done> restore_configuration(DataDirectory const& copy);
    Result<Done> flush(DataDirectory const& copy);
    Result<Done> remove_all(Arguments const& paths);
    void announce(std::string const& description);
    Result<Done> step(std::string const& description, Arguments command, Duration limit = longest_step);
    void watch_primary();

    Installation const installation_;
    Task const task_;
    std::string const compared_history_;
    DataDirectory const new_copy_;
    DataDirectory const saved_configuration_;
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
