// See mirror_step.hpp and mirror_position.hpp.
#include "clusterd/features/data/model/messages/mirror_step.hpp"

#include "clusterd/features/data/model/messages/backups.hpp"
#include "clusterd/features/data/model/messages/growth.hpp"
#include "clusterd/features/data/model/messages/mirrors.hpp"
#include "clusterd/features/data/model/messages/shared_disks.hpp"
#include "clusterd/wire/actions/codec.hpp"

#include <algorithm>
#include <array>

namespace clusterd {

BOOST_DESCRIBE_ENUM(MirrorStep, look, inspect, prepare, make_source, start, remove, inspect_room, reserve, enlarge, resize,
                    expect_verification, verify, follow_verification, measure_room, convert)
BOOST_DESCRIBE_ENUM(MirrorOverwrite, nothing, metadata, everything)
BOOST_DESCRIBE_STRUCT(MirrorPosition, (), (offset, number))
BOOST_DESCRIBE_STRUCT(MirrorMemory, (), (mirror, own, peer, alone_from, alone_to))
BOOST_DESCRIBE_STRUCT(MirrorMemories, (), (mirrors))
BOOST_DESCRIBE_STRUCT(PositionProbe, (), (mirror, blocks, mount, device, after, number_before, is_mirrored, error))
BOOST_DESCRIBE_STRUCT(MirrorLink, (), (own, peer))
BOOST_DESCRIBE_STRUCT(MirrorRecord, (),
                      (name, id, secret, number, port, link, disk, peer_disk, mount, node_id, file_bytes, volume_bytes,
                       sector_bytes))
BOOST_DESCRIBE_STRUCT(MirrorSurroundings, (), (links, reserved_devices, permit_ms))
BOOST_DESCRIBE_STRUCT(MirrorRequest, (),
                      (step, record, overwrite, fingerprint, filesystem, filesystem_bytes, reconnect, surroundings, file_bytes,
                       required, recheck, is_alone, by_standby))
BOOST_DESCRIBE_STRUCT(MirrorRoom, (), (ceiling, limit))
BOOST_DESCRIBE_STRUCT(MirrorDisk, (), (bytes, sector_bytes, contents, filesystem_bytes, mirror_id, fingerprint))
BOOST_DESCRIBE_STRUCT(MirrorVerification, (), (is_running, has_read_all, percent, different_bytes))
BOOST_DESCRIBE_STRUCT(MirrorReply, (),
                      (error, disk, record, disk_state, connected, used_names, used_numbers, used_ports, has_file, went_backwards,
                       missing_packages, verification, room, needs_conversion))

namespace {

template <class Message>
Result<Message> parse_mirror_message(std::string_view text, std::string_view what) {
    if (text.size() > longest_mirror_message) return Error{std::string(what) + " is longer than 1 MiB"};
    return json_fields::read<Message>(text, what, json_fields::read_struct<Message>);
}

bool is_plain_mirror_word(std::string const& word) {
    constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:";
    return !word.empty() && word.size() < 64 && word[0] != '-' && word[0] != '.' &&
           word.find_first_not_of(allowed) == std::string::npos;
}

bool is_mirror_file_size(std::int64_t bytes) {
    return bytes >= 0 && bytes <= std::int64_t{1} << 50 && bytes % mirror_file_unit == 0;
}

// The job creates and deletes this file, so it must be the mirror's own.
bool has_proper_file(MirrorRecord const& record) {
    if (!record.file_bytes) return true;
    MirrorRecord proper = record;
    std::size_t const folder = record.disk.rfind(mirror_files_folder);
    std::string const directory = record.disk.substr(0, folder == std::string::npos ? 0 : folder);
    proper.keep_in_files(*record.file_bytes, is_mirror_place(directory) ? directory : "");
    return is_mirror_file_size(*record.file_bytes) && record.disk == proper.disk && record.peer_disk == proper.disk;
}

bool is_complete_mirror_record(MirrorRecord const& record) {
    auto const words = {record.name, record.id, record.secret, record.link.own, record.link.peer};
    // To drbdadm, "all" means every mirror.
    return std::ranges::all_of(words, is_plain_mirror_word) && record.name != "all" && record.id.size() == 16 &&
           record.node_id.value_or(0) <= 1 && record.disk.starts_with('/') && has_proper_file(record) &&
           is_mirror_file_size(record.volume_bytes.value_or(0)) && (record.mount.empty() || record.mount.starts_with('/'));
}

}  // namespace

MirrorRecord MirrorRecord::for_peer() const {
    MirrorRecord swapped = *this;
    std::swap(swapped.link.own, swapped.link.peer);
    std::swap(swapped.disk, swapped.peer_disk);
    if (node_id) swapped.node_id = static_cast<std::uint8_t>(1 - *node_id);
    return swapped;
}

void MirrorRecord::keep_in_files(std::int64_t bytes, std::string const& directory) {
    file_bytes = bytes;
    disk = peer_disk = directory + std::string(directory.empty() ? mirror_files_directory : mirror_files_folder) + name + ".img";
    mount = std::string(mirror_mounts_directory) + name;
}

void MirrorRecord::keep_in(std::string const& place, std::int64_t bytes) {
    bool const is_disk = place.starts_with("/dev/");
    if (place.empty() || (place.starts_with('/') && !is_disk)) return keep_in_files(bytes, place);
    if (!is_disk) volume_bytes = bytes;
    disk = peer_disk = is_disk ? place : "/dev/" + place + "/" + name;
    mount = std::string(mirror_mounts_directory) + name;
}

bool is_mirror_place(std::string const& place) {
    if (!place.starts_with('/')) return is_plain_mirror_word(place);
    auto const is_plain = [](char letter) { return letter == '/' || is_plain_mirror_word({'a', letter}); };
    return std::ranges::all_of(place, is_plain) && place.size() < 256 && place.find("/.") == std::string::npos &&
           (place + "/").find("//") == std::string::npos;
}

std::int64_t mirror_capacity(std::int64_t disk_bytes) {
    // The bitmap has one bit for each block. The activity log and the superblock take nine blocks.
    constexpr std::int64_t block = 4096;
    constexpr std::int64_t covered_by_block = block * block * 8;
    return (disk_bytes / block - (disk_bytes + covered_by_block - 1) / covered_by_block - 9) * block;
}

std::string mirror_json(MirrorRecord const& record) {
    return json_fields::write(json_fields::object_of(record));
}

std::string mirror_json(MirrorRequest const& request) {
    return json_fields::write(json_fields::object_of(request));
}

std::string mirror_json(MirrorReply const& reply) {
    return json_fields::write(json_fields::object_of(reply));
}

MirrorPosition required_position(MirrorMemory const& own, MirrorMemory const& peer) {
    // The peer went on from less than it is known to have had. DRBD would merge the halves, so this one is kept from it.
    if (own.peer.offset != 0 && peer.alone_from < own.peer.number && own.peer.number < peer.alone_to)
        return unreachable_position(peer.alone_to);
    return own.own.number >= peer.peer.number ? own.own : peer.peer;
}

std::string mirror_json(MirrorMemories const& memories) {
    return json_fields::write(json_fields::object_of(memories));
}

std::string mirror_json(PositionProbe const& probe) {
    return json_fields::write(json_fields::object_of(probe));
}

Result<MirrorMemories> parse_mirror_memories(std::string_view text) {
    return parse_mirror_message<MirrorMemories>(text, "the mirrors' positions");
}

Result<PositionProbe> parse_position_probe(std::string_view text) {
    auto probe = parse_mirror_message<PositionProbe>(text, "the mirror's positions");
    if (probe && !is_plain_mirror_word(probe->mirror)) return Error{"the mirror has an invalid name"};
    return probe;
}

Result<MirrorRecord> parse_mirror_record(std::string_view text) {
    auto record = parse_mirror_message<MirrorRecord>(text, "the mirror's record");
    if (record && !is_complete_mirror_record(*record)) return Error{"the mirror's record has an invalid name, address or path"};
    return record;
}

Result<MirrorRequest> parse_mirror_request(std::string_view text) {
    auto request = parse_mirror_message<MirrorRequest>(text, "the request");
    if (!request) return request;
    using enum MirrorStep;
    constexpr std::array by_name{look, start, reserve, enlarge, resize, expect_verification, verify, follow_verification, convert};
    bool const name_suffices = std::ranges::count(by_name, request->step) > 0;
    if (name_suffices ? !is_plain_mirror_word(request->record.name) : !is_complete_mirror_record(request->record))
        return Error{"the mirror has an invalid name, address or path"};
    if (!request->filesystem.empty() && request->filesystem != "ext4" && request->filesystem != "xfs")
        return Error{"a new filesystem must be ext4 or xfs"};
    if (!is_mirror_file_size(request->file_bytes.value_or(0))) return Error{"the size of the mirror's file is invalid"};
    return request;
}

Result<MirrorReply> parse_mirror_reply(std::string_view text) {
    return parse_mirror_message<MirrorReply>(text, "the answer about the mirror");
}

}  // namespace clusterd

namespace clusterd::procedures {

CLUSTERD_PACKABLE(MirrorReply);
CLUSTERD_PACKABLE(MirrorDisk);
CLUSTERD_MESSAGE(ReadMirror, (mirror));
CLUSTERD_MESSAGE(InspectMirrorDisk, (record, filesystem));
CLUSTERD_MESSAGE(ShrinkFilesystem, (disk, bytes));
CLUSTERD_MESSAGE(PrepareMirror, (record, overwrite, fingerprint, filesystem, filesystem_bytes));
CLUSTERD_MESSAGE(RemoveMirror, (mirror, id, overwrite));
CLUSTERD_MESSAGE(MakeMirrorSource, (record, filesystem));
CLUSTERD_MESSAGE(InspectMirrorRoom, (record));
CLUSTERD_MESSAGE(ReserveMirrorRoom, (mirror, bytes));
CLUSTERD_MESSAGE(EnlargeMirrorFile, (mirror, bytes));
CLUSTERD_MESSAGE(ResizeMirror, (mirror, enlarged_to, is_alone, by_standby));
CLUSTERD_PACKABLE(MirrorRoom);
CLUSTERD_MESSAGE(MeasureMirrorRoom, (record));
CLUSTERD_MESSAGE(StartMirror, (mirror, reconnect));
CLUSTERD_MESSAGE(MirrorAddition, (mirror, id, mount, source, target, resources, revision, proposed, timeout));
CLUSTERD_MESSAGE(MirrorRestoration, (mirror, target));
BOOST_DESCRIBE_STRUCT(ReleasedHalf, (), (node, removal))
CLUSTERD_MESSAGE(MirrorRelease, (mirror, halves));

BOOST_DESCRIBE_STRUCT(MountedFilesystem, (), (device, mount, type))
CLUSTERD_MESSAGE(DiskSize, (bytes));
CLUSTERD_MESSAGE(RescanDisk, (device, must_hold_filesystem));
CLUSTERD_MESSAGE(MirrorSizes, (disk, usable, is_synchronised));
CLUSTERD_MESSAGE(MeasureMirror, (mirror));
CLUSTERD_MESSAGE(FilesystemSizes, (device, occupied, total, available, percent));
CLUSTERD_MESSAGE(MeasureFilesystem, (filesystem));
CLUSTERD_MESSAGE(GrowFilesystem, (filesystem));
CLUSTERD_MESSAGE(StorageGrowth, (subject, owner, mirror, filesystem, file_bytes, mirror_bytes, filesystem_bytes, is_alone));

BOOST_DESCRIBE_STRUCT(BackupJob, (), (name, file, tool, path, skips_mount))
CLUSTERD_MESSAGE(FindBackups, (mounts, copies));
CLUSTERD_MESSAGE(FindBackups::Reply, (jobs, watched, stamp));

BOOST_DESCRIBE_STRUCT(DiskMount, (), (device, mount, type, options))
CLUSTERD_MESSAGE(SharedDisk, (bytes, names, contents, uuid, is_mounted, is_in_fstab, options, reservation_obstacle, objection));
CLUSTERD_MESSAGE(ExamineSharedDisk, (device, mount, reserved));
CLUSTERD_MESSAGE(ExamineMountPoint, (mount));
CLUSTERD_MESSAGE(SetMountPoint, (mount, exists));
CLUSTERD_MESSAGE(SetFstabLine, (mount, is_active));
CLUSTERD_MESSAGE(SetMounted, (filesystem, is_mounted));
CLUSTERD_MESSAGE(FormatDisk, (device, type, uuid));
CLUSTERD_MESSAGE(UnformatDisk, (device, uuid));
CLUSTERD_MESSAGE(DiskToken, (offset, text));
CLUSTERD_MESSAGE(WriteDiskToken, (filesystem));
CLUSTERD_MESSAGE(HasDiskToken, (device, token));
CLUSTERD_MESSAGE(SetDiskKey, (device, key, is_registered));
CLUSTERD_MESSAGE(HasDiskKey, (device, key));
CLUSTERD_MESSAGE(RequireQuotas, (type));
CLUSTERD_MESSAGE(FilesystemAddition, (filesystem, source, target, resources, revision, proposed, timeout, was_mounted));

}  // namespace clusterd::procedures
