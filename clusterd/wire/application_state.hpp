// What the jobs that observe applications tell the duty "state" and `clusterctl protect`. pack() and unpack() encode them.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

// The files that units have used during a start and a stop in the sandbox.
struct SandboxedStart {
    std::string obstacle = {};  // Why there was no sandbox.
    bool has_started = false;
    Texts read = {}, written = {};
};

// A file that a program of the group was seen to write.
struct SeenWrite {
    std::string group = {}, path = {};
};

struct StateOrder {
    std::string xml = {}, state_directory = {};
    Texts groups = {};
    std::vector<SeenWrite> writes = {};          // They are added to those in the state directory.
    std::optional<bool> compares_services = {};  // Unused, but a worker of 0.7.0 sends it.
};

// Where a group's state could appear next.
struct WatchedGroup {
    std::string name = {};
    Texts units = {};
    std::vector<std::int64_t> users = {};
    Texts candidates = {};  // Its directories that hold no state yet.
    Texts settled = {};     // Writes in these directories are no news.
};

struct UnprotectedState {
    std::string group = {}, resource = {};
    std::string name = {};     // A path, or the unit of a database.
    std::string reason = {};   // A clause.
    std::string command = {};  // It protects the state.
    bool is_advice = false;    // It is a setting that the pair can do without.
    bool is_part = false;      // It is a package, a file or a unit that the other node would lack. The reason names it.
    std::string remedy = {};   // What to do if no command helps.
    bool is_definite = false;  // The service would start without its data, or not at all.
};

// It becomes a finding unless the other node describes the part as expected.
struct ExpectedPart {
    std::string name = {};
    std::string state = {};  // If it is empty, the part only has to exist.
    UnprotectedState finding = {};
};

struct WatchOrder {
    std::vector<WatchedGroup> groups = {};
    Texts mounts = {};  // Those of the cluster.
};

struct StateReport {
    std::string error = {};
    std::vector<UnprotectedState> states = {};
    WatchOrder watch = {};
    std::vector<ExpectedPart> parts = {};
    std::string question = {};  // The DescribeParts for the parts, in their order.
    Texts watched = {};         // The report is out of date when the stamp of these paths changes.
    std::uint32_t stamp = 0;
    std::vector<SeenWrite> left_out = {};  // Data and databases that would not follow, by an administrator's choice.
};

// The nodes tell each other what a group's owner has found last.
struct LeftOutOfGroup {
    std::string group = {};
    Texts names = {};
};

// The path of a <data> on a node that does not mount it, and the newest file that was written there. Times are the wall clock's.
struct StandbyDirectory {
    std::string path = {};
    std::int64_t since_ms = 0;
    std::string file = {};
    std::int64_t written_ms = 0;
};
using StandbyDirectories = std::vector<StandbyDirectory>;

// A unit that has failed because a path was sealed.
struct SealVictim {
    std::string path = {}, unit = {};
    std::string remedy = {};  // It is empty, but a worker of 0.7.0 expects it.
};

}  // namespace clusterd::procedures
