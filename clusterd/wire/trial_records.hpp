// What a node knows about its own starts and trials, and the documents in which the job `trial` and the duty `trials` keep it.
#pragma once

#include "clusterd/wire/trial.hpp"

#include <optional>

namespace clusterd {

// How far a trial got, in ascending order.
enum class TrialReach : std::uint8_t { nothing, tested, started, passed };

// What the earlier trials of a resource on this node lead us to expect.
struct TrialBaseline {
    std::string resource = {};
    TrialReach reach = TrialReach::nothing;
    std::int64_t start_ms = 0;  // How long it took to start and to pass its checks, or 0.
    bool is_limit = false;      // The trial failed there although a real start worked, so the sandbox is to blame.
    bool is_failing = false;
};

struct TrialTask {
    TrialOrder order = {};
    bool only_looks = false;   // The job tries nothing, and only says whether something has changed.
    bool with_copies = false;  // This node's copies of the group's <data> are complete.
    std::vector<TrialBaseline> baselines = {};
};

struct TrialAttempt {
    TrialStatus status = {};
    TrialReach reach = TrialReach::nothing;
    std::int64_t start_ms = 0;
    bool is_explained = false;  // It was seen to need something that the sandbox lacks.
    bool is_rejected = false;   // The server's own test has rejected the configuration.
    bool has_hung = false;
};

struct LookedUpName {
    std::string name = {};
    bool v6 = false;
    bool found = false;
    bool operator==(LookedUpName const&) const = default;
};

struct TrialResult {
    bool postponed = false;                   // Packages are being installed.
    std::vector<TrialAttempt> attempts = {};  // It is empty if the job has only looked.
    std::vector<LookedUpName> names = {};
    std::vector<std::string> name_servers = {};
    std::vector<std::string> files = {};  // Those that the sandbox has read. They do not leave the job, and neither do the next.
    std::vector<std::string> written = {};
    bool has_changed = false;  // Since the previous trial.
    bool has_new_questions = false;
    bool is_disturbed = false;          // Something changed during the trial.
    std::int64_t newest_change_ms = 0;  // Of the files that the start depends on.
};

// The times are on the wall clock, and 0 if they are not known.
struct GroupRecord {
    std::string group = {};
    std::int64_t started_ms = 0, ran_ms = 0;  // When it last started here, and when it was last seen to run.
    std::string ran_as = {}, tried_as = {};   // Hashes of the group's definition.
    bool is_running = false;
    bool is_compared = false;  // The files have been examined since it ran.
    bool has_changed = false;
    std::vector<TrialBaseline> baselines = {};
    std::vector<LookedUpName> names = {};  // Those that trials have resolved.
};

// The state directory stores this.
struct GroupRecords {
    std::int64_t since_ms = 0;  // It is 0 if the records go back to the node's first start.
    std::vector<GroupRecord> groups = {};
};

struct GroupRun {
    std::string group = {};
    std::int64_t ran_ms = 0;
    bool is_unchanged = false;
};

// The standby's message to the owner. It extends a TrialReport.
struct StandbyReport {
    std::vector<GroupTrial> groups = {};
    bool postponed = false;
    std::optional<std::vector<GroupRun>> runs = {};
    std::optional<std::int64_t> since_ms = {};
    std::optional<std::vector<std::string>> outdated = {};  // The groups whose files or questions have changed since their trial.
};

enum class TrialInputKind : std::uint8_t {
    place,   // Only its existence, owner and mode count.
    data,    // The same, but the application may delete it.
    folder,  // A file, or a directory with its entries.
    tree,
};

// A path that a start depends on.
struct TrialInput {
    std::string path = {};
    TrialInputKind kind = TrialInputKind::place;
    std::string stamp = {};
};
struct TrialInputs {
    std::string machine = {};  // A stamp of what is not a file.
    std::string questions = {};
    std::vector<TrialInput> inputs = {};
};

// Defined for TrialTask, TrialResult, GroupRecords, StandbyReport and TrialInputs. A document has at most 8 MiB.
template <class Document>
std::string trial_document_json(Document const& document);
template <class Document>
Result<Document> parse_trial_document(std::string_view json);

}  // namespace clusterd
