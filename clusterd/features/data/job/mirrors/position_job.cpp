#include "clusterd/features/data/job/mirrors/position_job.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/mirrors/backing_file.hpp"
#include "clusterd/features/data/job/mirrors/drbd_file.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "resources/storage/mirror_words.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <algorithm>
#include <array>
#include <charconv>

namespace clusterd::mirrors {
namespace {

constexpr std::string_view position_label = "clusterd's position of this mirror: ";
constexpr char const* position_file = "clusterd-position";
constexpr unsigned drbd_major = 147;

struct alignas(position_block_bytes) PositionBlock : std::array<char, position_block_bytes> {};

void write_position(UniqueFd const& file, std::int64_t offset, std::int64_t number) {
    PositionBlock block{};
    fmt::format_to(block.data(), "{}{}\n", position_label, number);
    if (::pwrite(file.get(), block.data(), block.size(), offset) != position_block_bytes)
        throw std::runtime_error("cannot write the position: " + errno_text());
}

// Users may be able to write to the top of the filesystem, so the folder must be root's alone. Without one, there is no file.
UniqueFd open_position_file(PositionProbe const& probe) {
    struct stat facts{};
    auto const is_on_mirror = [&](UniqueFd const& entry) {
        return entry && ::fstat(entry.get(), &facts) == 0 && facts.st_dev == makedev(drbd_major, probe.device);
    };
    UniqueFd const top(::open(probe.mount.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!is_on_mirror(top)) throw std::runtime_error(probe.mount + " is not mounted");
    UniqueFd const folder(::openat(top.get(), "lost+found", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!folder && errno == EIO) throw std::runtime_error(probe.mount + " cannot be read");
    if (!is_on_mirror(folder) || facts.st_uid != 0 || (facts.st_mode & (S_IWGRP | S_IWOTH)) != 0) return {};
    UniqueFd file(::openat(folder.get(), position_file, O_RDWR | O_CREAT | O_NOFOLLOW | O_DIRECT | O_SYNC | O_CLOEXEC, 0600));
    if (!file && errno != ENOSPC) throw std::runtime_error("cannot open the position: " + errno_text());
    if (!is_on_mirror(file) || !S_ISREG(facts.st_mode) || facts.st_nlink != 1) return {};
    if (facts.st_size < 2 * position_block_bytes)
        for (std::int64_t const offset : {std::int64_t{0}, position_block_bytes}) write_position(file, offset, 1);
    return file;
}

void advance_position(PositionProbe& probe) {
    UniqueFd const file = open_position_file(probe);
    if (!file) return;
    std::string const disk = disk_link(probe.mirror);
    std::int64_t const place = offset_on_disk(file, position_file, 0) == probe.after.offset ? position_block_bytes : 0;
    MirrorPosition spared{offset_on_disk(file, position_file, position_block_bytes - place)};
    MirrorPosition written{offset_on_disk(file, position_file, place)};
    if (spared.offset % position_block_bytes != 0 || written.offset % position_block_bytes != 0) return;
    spared.number = position_number_on(disk, spared.offset);
    probe.number_before = std::max(spared.number, position_number_on(disk, written.offset));
    written.number = std::max(probe.number_before, probe.after.number) + 1;
    write_position(file, place, written.number);
    bool const is_in_place = position_number_on(disk, written.offset) == written.number;  // With data=journal, it is not.
    MirrorState const state = read_mirror_state(value_or_throw(try_tool({"drbdsetup", "events2", "--now", probe.mirror})));
    if (state.disk != "UpToDate") throw std::runtime_error("this node's disk is " + state.disk);
    probe.is_mirrored = state.mirrored();
    if (is_in_place) probe.blocks = {spared, written};
}

}  // namespace

std::int64_t position_number_on(std::string const& disk, std::int64_t offset) {
    PositionBlock block{};
    UniqueFd const device(::open(disk.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    if (!device || ::pread(device.get(), block.data(), block.size(), offset) < 0)
        throw std::runtime_error(fmt::format("cannot read {}: {}", disk, errno_text()));
    constexpr std::size_t most_digits = 18;
    std::int64_t number = 0;
    char const* const digits = block.data() + position_label.size();
    if (std::string_view(block.data(), block.size()).starts_with(position_label))
        std::from_chars(digits, digits + most_digits, number);
    return number;
}

void run_position_job(JobChannel& channel) {
    PositionProbe probe;
    try {
        probe = value_or_throw(parse_position_probe(channel.receive()));
        for (MirrorPosition& block : probe.blocks) block.number = position_number_on(disk_link(probe.mirror), block.offset);
        if (!probe.mount.empty()) advance_position(probe);
    } catch (std::runtime_error const& error) {
        probe.error = error.what();
    }
    channel.send(mirror_json(probe));
}

}  // namespace clusterd::mirrors
