// The actions on data directories, and what the journals store about their addition and hand-back. The job "data" performs them.
#pragma once

#include "clusterd/wire/actions/containers.hpp"

#include <optional>

namespace clusterd::procedures {

struct DataPlace {
    std::string path = {}, home = {};  // config/resource_types/data_layout.hpp
};

enum class DataContents : std::uint8_t { missing, empty, filled };

struct DataDetails {
    std::string disk = {};            // The local disk that is or was mounted on the path (resources/data/own_disk.hpp).
    std::string original = {};        // Where the directory or the disk from before the cluster is now.
    std::string transferred_to = {};  // A home that was filled from the copies. This node has not mounted its copy since.
    std::string partial = {};         // The folder of an unfinished copy into the home.
    std::int64_t copied_entries = 0, copied_bytes = 0;  // How far the present pass has come.
};

struct DataFacts {
    DataContents contents = {};   // What this node sees at the path.
    bool has_files = false;       // The home is complete.
    bool prepared = false;        // This node's own directory has the newest data, and is meant for this home.
    std::string covered_by = {};  // The home that this node has mounted on the path at some time. Its own directory is old.
    std::optional<DataDetails> details = {};

    DataDetails more() const { return details.value_or(DataDetails()); }
};

// Whether a program that starts without the <data> would miss writes, by the facts of the two nodes.
inline bool own_directories_are_old(DataFacts const& first, DataFacts const& second) {
    bool const was_served = !first.covered_by.empty() || !second.covered_by.empty();
    return was_served || ((first.has_files || second.has_files) && !first.prepared && !second.prepared);
}

// An owner of files. The id is -1 if the node has no such account, and the name is empty if the id has none.
struct DataAccount {
    bool is_group = false;
    std::string name = {};
    std::int64_t id = -1;
    bool operator==(DataAccount const&) const = default;
};
using DataAccounts = std::vector<DataAccount>;

struct DataSize {
    std::int64_t entries = 0, bytes = 0;
    DataAccounts accounts = {};
};

struct LookAtData {
    static constexpr char const* name = "look_at_data";
    using Reply = DataFacts;
    DataPlace place;
};

// The real path of a directory, whose own path may lead through links that only root can change.
struct ResolveDataPath {
    static constexpr char const* name = "resolve_data_path";
    using Reply = std::string;
    std::string path;
};

// Measures what is visible at the path.
struct MeasureData {
    static constexpr char const* name = "measure_data";
    using Reply = DataSize;
    std::string path;
};

// Whether the node could mount the path, and store the data in `directory`, which need not exist.
struct InspectDataTarget {
    static constexpr char const* name = "inspect_data_target";
    struct Reply {
        std::string obstacle = {};  // To a mount on the path.
        std::int64_t free_bytes = 0;
        std::int64_t free_entries = -1;  // -1 if there is no limit.
        DataAccounts accounts = {};      // With this node's ids.
        std::string mapping_obstacle = {};
    };
    std::string path, directory;
    DataAccounts accounts = {};
};

// Whether the disks below each place are encrypted. A place is a path, which need not exist, a device, or a volume group.
struct FindEncryption {
    static constexpr char const* name = "find_encryption";
    static constexpr char encrypted = 'e', plain = 'p', absent = '?';  // A device or volume group is absent.
    using Reply = std::string;                                         // One of these for each place.
    Texts places;
};

// Marks the node as prepared, and brings the home's staging folder up to date. The reply is the number of bytes written.
struct PrepareData {
    static constexpr char const* name = "prepare_data";
    using Reply = std::int64_t;
    DataPlace place;
};

// Forgets the path: deletes its staging folders and marks, and renames its homes. The reply has their new names.
struct RetireData {
    static constexpr char const* name = "retire_data";
    using Reply = Texts;
    DataPlace place;
    std::optional<bool> keeps_partial = {};  // An unfinished copy stays, so that the next attempt continues it.
};

// resources/data/added_disks.hpp describes the next three.
struct AddedDisk {
    std::string point = {}, device = {};
    bool is_seen = false;  // It is mounted, and nothing hides it.
};

struct FindAddedDisks {
    static constexpr char const* name = "find_added_disks";
    using Reply = std::vector<AddedDisk>;
    std::string path;
};

struct AdoptDisk {
    static constexpr char const* name = "adopt_disk";
    struct Reply {
        std::string parking = {}, replaced = {};
    };
    DataPlace place;
    std::string point;
    bool copies = false;
};

// Allows the node to move the local disk that is mounted on the path out of the data's way. RetireData takes that back.
struct YieldDataDisk {
    static constexpr char const* name = "yield_data_disk";
    using Reply = NoReply;
    DataPlace place;
};

enum class TransferStage : std::uint8_t {
    early,    // The owner brings the new home's staging folder up to date.
    consent,  // The standby sets its mark `transferred`.
    last,     // The owner completes the new home, and sets its mark. The path must be unmounted.
    cancel,   // The copies stay in use.
    finish,   // The new home is in use. The node sets its copy aside.
};

// Moves copied data to the home `place` on a filesystem.
struct TransferData {
    static constexpr char const* name = "transfer_data";
    struct Reply {
        std::int64_t written = 0;
        std::string kept = {};  // The new name of a home that was set aside.
    };
    DataPlace place;
    TransferStage stage = {};
};

// Brings a staging folder beside the path up to date from the home. The last pass needs the path unmounted. It exchanges the two
// directories, marks the node as prepared and not covered, and replies with the new name of the covered directory.
struct CopyDataBack {
    static constexpr char const* name = "copy_data_back";
    using Reply = std::string;
    DataPlace place;
    bool is_last = false;
};

// Deletes the staging folder of CopyDataBack.
struct DiscardCopyBack {
    static constexpr char const* name = "discard_copy_back";
    using Reply = NoReply;
    DataPlace place;
};

// The standby forgets that it has mounted the path. Its next mount marks it again.
struct UncoverData {
    static constexpr char const* name = "uncover_data";
    using Reply = NoReply;
    DataPlace place;
};

// Enables and starts a unit that has left the configuration.
struct StartReleasedUnit {
    static constexpr char const* name = "start_released_unit";
    using Reply = NoReply;
    std::string unit;
};

// Lets the cron jobs that have followed the unit run without a condition.
struct ReleaseJobs {
    static constexpr char const* name = "release_jobs";
    using Reply = NoReply;
    std::string unit;
};

// An action may take hours. The caller repeats its request, with the same unique id, until the answer is not empty.
struct DataRequest {
    std::string id = {};
    PackedAction action = {};
};

// The reply to the verb "peer", by which the driver learns whether its node may adopt a directory.
struct DataPeer {
    std::string node = {};
    bool owns_group = false;
    DataFacts facts = {};
};

struct HandedData {
    std::string resource = {};
    DataPlace place = {};
};

struct DataAddition {
    std::string command = {};
    HandedData data = {};
    std::string group = {}, source = {};
    Texts serving = {};  // The resources that were online, and restart.
    Duration timeout = {};
};

struct StorageChange {
    std::string command = {}, group = {}, owner = {};
    std::vector<HandedData> directories = {};  // With their new homes.
    Texts serving = {};
    Duration timeout = {};
};

struct DataHandBack {
    std::string name = {};  // As in the command.
    std::string group = {}, owner = {};
    std::vector<HandedData> directories = {};
    Texts serving = {};
    Texts units = {};  // They leave the cluster, and then run under systemd.
    Duration timeout = {};
    Texts job_units = {};  // The cron jobs that follow these lose their condition. Their files are no longer copied.
    std::optional<std::vector<HandedContainer>> containers = {};
};

}  // namespace clusterd::procedures
