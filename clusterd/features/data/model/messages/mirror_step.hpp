// The steps by which a node creates, starts and removes its half of a mirror (docs/reference/types/mirror.md). clusterctl sends
// them to the duty "mirror" of either node, which passes them to the job "mirror".
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/features/data/model/messages/mirror_position.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

inline constexpr std::size_t longest_mirror_message = 1U << 20U;

// The files of mirrors are in the first folder, and are mounted in the second. Their sizes are multiples of the unit.
inline constexpr std::string_view mirror_files_directory = "/var/lib/clusterd-data/mirrors/";
inline constexpr std::string_view mirror_mounts_directory = "/var/lib/clusterd-data/volumes/";
inline constexpr std::string_view mirror_files_folder = "/clusterd-mirrors/";  // In a directory that the user has chosen.
inline constexpr std::int64_t mirror_file_unit = 1 << 20;
inline constexpr std::int64_t small_sector_bytes = 512;

struct MirrorLink {
    std::string own = {};
    std::string peer = {};
    bool operator==(MirrorLink const&) const = default;
};

// What a node stores about a mirror. Either node's record is enough to rebuild the other half.
struct MirrorRecord {
    std::string name = {};
    std::string id = {};       // 16 hexadecimal digits in DRBD's metadata. They identify the disk, whatever its name is.
    std::string secret = {};   // DRBD authenticates its peer with it.
    std::uint16_t number = 0;  // The device is /dev/drbdNUMBER.
    std::uint16_t port = 0;
    MirrorLink link = {};
    std::string disk = {};  // The path that the disk had when it was added.
    std::string peer_disk = {};
    std::string mount = {};
    std::optional<std::uint8_t> node_id = {};  // For DRBD 9: 0 or 1. It is set only if it does not follow from `link`.
    // It is set if both disks are files. A file may have grown since, but DRBD's metadata never ends before this size.
    std::optional<std::int64_t> file_bytes = {};
    // It is set if the disk is /dev/GROUP/NAME, a logical volume that is created with this size unless it exists.
    std::optional<std::int64_t> volume_bytes = {};
    std::optional<std::int64_t> sector_bytes = {};  // Of a file's loop device. Without it, they are 4096.

    // `mirror restore` may have given the record another disk.
    bool has_own_volume() const { return volume_bytes && disk.ends_with("/" + name); }
    bool can_be_enlarged() const { return file_bytes || has_own_volume(); }
    std::int64_t own_bytes() const { return file_bytes.value_or(volume_bytes.value_or(0)); }
    MirrorRecord for_peer() const;
    // Also sets the paths, which follow from the name.
    void keep_in_files(std::int64_t bytes, std::string const& directory = "");
    // For a group's volume. The place is empty, a directory, the name of a volume group, or a disk.
    void keep_in(std::string const& place, std::int64_t bytes);
};

enum class MirrorStep : std::uint8_t {
    look,          // Reports the record and DRBD's state, and the names and numbers that are in use.
    inspect,       // Reports what the disk holds. It fails if the disk, the mount point or the port is unusable.
    prepare,       // Stores the record, writes to the disk, and starts DRBD.
    make_source,   // Declares this half of a new mirror to be the data. In two new files, it creates the filesystem instead.
    start,         // Finds the disk, and starts DRBD. A mirror without a record is left alone.
    remove,        // Stops DRBD, and deletes the record. A file whose contents would be erased is deleted.
    inspect_room,  // Fails unless the record's file can have the record's size, or its disk is blank.
    reserve,       // Fills the file's holes. With `file_bytes`, it also holds exactly the room for a half of that size.
    enlarge,       // Enlarges the file or logical volume to `file_bytes`.
    resize,        // Makes DRBD use what both disks have gained. With `file_bytes`, that came from `enlarge`.
    // A version whose `look` sends no `missing_packages` lacks these steps of job/mirrors/verification.hpp.
    expect_verification,
    verify,
    follow_verification,
    measure_room,
    convert,  // Converts the metadata only if the loaded module cannot read it.
};

enum class MirrorOverwrite : std::uint8_t { nothing, metadata, everything };

// The duty fills this in from the active configuration, whatever the caller has sent.
struct MirrorSurroundings {
    std::vector<MirrorLink> links = {};
    std::vector<std::string> reserved_devices = {};
    std::int64_t permit_ms = 0;
    bool operator==(MirrorSurroundings const&) const = default;
};

struct MirrorRequest {
    MirrorStep step = MirrorStep::look;
    MirrorRecord record = {};                              // The steps that use the stored record need only the name.
    MirrorOverwrite overwrite = MirrorOverwrite::nothing;  // For `prepare` and `remove`.
    std::string fingerprint = {};                          // `prepare` refuses a disk that has changed since `inspect`.
    std::string filesystem = {};                           // The type that `prepare` or `make_source` creates, if any.
    std::int64_t filesystem_bytes = 0;
    bool reconnect = false;  // `start` also attaches and connects a mirror that DRBD already runs.
    MirrorSurroundings surroundings = {};
    std::optional<std::int64_t> file_bytes = {};
    // The duty sets these. A half that lacks the position is not attached. With `recheck`, `start` only detaches such a half.
    std::optional<MirrorPosition> required = {};
    std::optional<bool> recheck = {};
    std::optional<bool> is_alone = {};  // `resize` does without the peer.
    // A primary only expects the `resize`.
    std::optional<bool> by_standby = {};
};

struct MirrorDisk {
    std::int64_t bytes = 0;
    std::int64_t sector_bytes = 0;
    std::vector<std::string> contents = {};  // The types that blkid prints, or "unknown data". A blank disk has none.
    std::int64_t filesystem_bytes = 0;       // Only for ext3, ext4 and xfs.
    std::string mirror_id = {};
    std::string fingerprint = {};
};

// The sizes that a half could reach.
struct MirrorRoom {
    std::int64_t ceiling = 0;  // It leaves the machine room to work.
    std::int64_t limit = 0;    // A user may ask for so much.
};

struct MirrorVerification {
    bool is_running = false;
    bool has_read_all = false;
    std::int64_t percent = 0;
    std::int64_t different_bytes = 0;
};

struct MirrorReply {
    std::string error = {};
    MirrorDisk disk = {};                     // After `look`, it has the size and the sector size of the DRBD device.
    std::optional<MirrorRecord> record = {};  // `look` gives it the present size of its file or logical volume.
    std::string disk_state = {};              // DRBD's word. It is empty if DRBD does not run the mirror.
    bool connected = false;
    std::vector<std::string> used_names = {};
    std::vector<std::int64_t> used_numbers = {};
    std::vector<std::int64_t> used_ports = {};
    std::optional<bool> has_file = {};                              // After `look`.
    std::optional<bool> went_backwards = {};                        // The half lacks the required position.
    std::optional<std::vector<std::string>> missing_packages = {};  // After `look`.
    std::optional<MirrorVerification> verification = {};            // The duty follows it until it is absent.
    std::optional<MirrorRoom> room = {};
    std::optional<bool> needs_conversion = {};  // `start` has failed for that reason, or `convert` has acted.

    bool has_disk() const { return !disk_state.empty() && disk_state != "Diskless"; }
};

// Whether the text is a name or a plain path that needs no quoting.
bool is_mirror_place(std::string const& place);

// What DRBD's metadata leaves of a disk.
std::int64_t mirror_capacity(std::int64_t disk_bytes);

std::string mirror_json(MirrorRecord const& record);
std::string mirror_json(MirrorRequest const& request);
std::string mirror_json(MirrorReply const& reply);
// The names and addresses in a parsed record or request are safe in paths, command lines and DRBD's configuration.
Result<MirrorRecord> parse_mirror_record(std::string_view text);
Result<MirrorRequest> parse_mirror_request(std::string_view text);
Result<MirrorReply> parse_mirror_reply(std::string_view text);

}  // namespace clusterd
