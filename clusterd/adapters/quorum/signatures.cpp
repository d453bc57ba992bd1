#include "clusterd/adapters/quorum/signatures.hpp"

#include "clusterd/platform/os/disk_signatures.hpp"
#include "clusterd/wire/disk.hpp"

#include <algorithm>
#include <map>

namespace clusterd {

namespace {

std::string name_for_people(os::DiskSignature const& found) {
    static std::map<std::string_view, std::string_view> const names{
        {"ext2", "an ext2, ext3 or ext4 filesystem"}, {"ext3", "an ext2, ext3 or ext4 filesystem"}, {"ext4", "an ext2, ext3 or ext4 filesystem"},
        {"xfs", "an XFS filesystem"}, {"btrfs", "a Btrfs filesystem"}, {"swap", "a swap area"}, {"zfs_member", "a ZFS pool"},
        {"dos", "a partition table (MBR)"}, {"PMBR", "a partition table (MBR)"}, {"gpt", "a partition table (GPT)"},
        {"crypto_LUKS", "an encrypted volume (LUKS)"}, {"LVM2_member", "an LVM2 physical volume"},
        {"linux_raid_member", "a member of a Linux RAID (md)"}, {"drbd", "a DRBD device"}};
    if (auto const name = names.find(found.type); name != names.end()) return std::string(name->second);
    bool const is_noun = found.usage == "filesystem" || found.usage == "partition table";
    return "a " + (is_noun ? found.usage : "volume") + " (" + found.type + ")";
}

// `quorum init --force` erases at least these parts.
constexpr std::uint64_t head_bytes = (4u << 20) + disk_block;
constexpr std::uint64_t tail_bytes = 192u << 10;
constexpr std::uint64_t first_mib = 1u << 20;

}  // namespace

Result<Contents> look_at(DiskFile& disk) {
    Contents contents;
    std::uint64_t const size = disk.facts().bytes;
    std::uint64_t const blocks = size / disk_block * disk_block;
    if (blocks == 0) return contents;
    BlockBuffer head(std::min<std::uint64_t>(head_bytes, blocks));
    if (auto const got = disk.read(0, head); !got) return Error{got.error()};
    std::uint64_t const begins = blocks > tail_bytes ? blocks - tail_bytes : 0;
    BlockBuffer tail(blocks - begins);
    if (auto const got = disk.read(begins, tail); !got) return Error{got.error()};
    auto const found = os::find_signatures({size, head.view(), tail.view(), begins});
    if (!found) return found.failure();
    for (os::DiskSignature const& each : *found) contents.signatures.push_back({name_for_people(each)});
    // libblkid overlooks a damaged backup table, which still shows that the disk was in use.
    if (found->empty() && tail.view().find("EFI PART") != std::string_view::npos) contents.signatures.push_back({name_for_people({"gpt"})});

    auto const first = head.view().substr(0, first_mib);
    auto const data = std::find_if(first.begin(), first.end(), [](char c) { return c != 0; });
    if (data != first.end()) contents.data_at = static_cast<std::uint64_t>(data - first.begin());
    return contents;
}

}  // namespace clusterd
