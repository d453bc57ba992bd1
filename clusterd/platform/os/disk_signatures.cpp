#include "clusterd/platform/os/disk_signatures.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/lazy_library.hpp"

#include <blkid.h>
#include <unistd.h>
#include <algorithm>
#include <memory>

namespace clusterd::os {
namespace {

constexpr char const* libblkid_file = "libblkid.so.1";

CLUSTERD_LAZY_FUNCTION(libblkid_file, blkid_do_probe);
CLUSTERD_LAZY_FUNCTION(libblkid_file, blkid_free_probe);
CLUSTERD_LAZY_FUNCTION(libblkid_file, blkid_new_probe);
CLUSTERD_LAZY_FUNCTION(libblkid_file, blkid_probe_enable_partitions);
CLUSTERD_LAZY_FUNCTION(libblkid_file, blkid_probe_enable_superblocks);
CLUSTERD_LAZY_FUNCTION(libblkid_file, blkid_probe_lookup_value);
CLUSTERD_LAZY_FUNCTION(libblkid_file, blkid_probe_set_device);
CLUSTERD_LAZY_FUNCTION(libblkid_file, blkid_probe_set_partitions_flags);
CLUSTERD_LAZY_FUNCTION(libblkid_file, blkid_probe_set_sectorsize);
CLUSTERD_LAZY_FUNCTION(libblkid_file, blkid_probe_set_superblocks_flags);

std::string probed_value(blkid_probe probe, char const* name) {
    char const* value = nullptr;
    return blkid_probe_lookup_value(probe, name, &value, nullptr) == 0 ? value : "";
}

bool probe_image(int image, unsigned sector_size, std::vector<DiskSignature>& found) {
    auto const release = [](blkid_probe each) { blkid_free_probe(each); };
    std::unique_ptr<blkid_struct_probe, decltype(release)> const owner(blkid_new_probe(), release);
    blkid_struct_probe* const probe = owner.get();
    if (probe == nullptr || blkid_probe_set_device(probe, image, 0, 0) != 0) return false;
    blkid_probe_set_sectorsize(probe, sector_size);
    blkid_probe_enable_superblocks(probe, sector_size == 512 ? 1 : 0);  // Only partition tables depend on the sector size.
    // A superblock that the other node is writing may have a bad checksum.
    blkid_probe_set_superblocks_flags(probe, BLKID_SUBLKS_TYPE | BLKID_SUBLKS_USAGE | BLKID_SUBLKS_UUID | BLKID_SUBLKS_BADCSUM);
    blkid_probe_enable_partitions(probe, 1);
    blkid_probe_set_partitions_flags(probe, BLKID_PARTS_FORCE_GPT);
    while (blkid_do_probe(probe) == 0) {
        DiskSignature signature{probed_value(probe, "PTTYPE"), "partition table", probed_value(probe, "PTUUID")};
        if (signature.type.empty())
            signature = {probed_value(probe, "TYPE"), probed_value(probe, "USAGE"), probed_value(probe, "UUID")};
        if (!signature.type.empty() && std::ranges::count(found, signature.type, &DiskSignature::type) == 0)
            found.push_back(std::move(signature));
    }
    return true;
}

}  // namespace

Result<std::vector<DiskSignature>> find_signatures(DiskExcerpt const& disk) {
    if (!blkid_new_probe.available()) return Error{"cannot load libblkid.so.1 to recognise the disk's contents. Install libblkid"};
    auto const image = memory_file("disk-excerpt", disk.head);
    std::vector<DiskSignature> found;
    bool const probed = image && ::ftruncate(image->get(), static_cast<off_t>(disk.size)) == 0 &&
                        ::lseek(image->get(), static_cast<off_t>(disk.tail_offset), SEEK_SET) >= 0 &&
                        write_all(image->get(), disk.tail) && probe_image(image->get(), 512, found) &&
                        probe_image(image->get(), 4096, found);
    if (!probed) return Error{"cannot examine the disk's contents: " + errno_text()};
    return found;
}

}  // namespace clusterd::os
