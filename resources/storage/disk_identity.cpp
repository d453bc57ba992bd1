#include "resources/storage/disk_identity.hpp"

#include "clusterd/platform/os/disk_signatures.hpp"

namespace clusterd {

DiskIdentity identify_disk(std::string_view first_bytes) {
    constexpr std::uint64_t any_size = std::uint64_t{1} << 56U;  // libblkid rejects a GPT that is larger than its disk.
    auto const found = os::find_signatures({.size = any_size, .head = first_bytes});
    if (!found) return {.kind = {}, .uuid = {}, .error = found.error()};
    for (os::DiskSignature const& each : *found) {
        std::string const uuid = each.uuid.empty() ? "00000000-0000-0000-0000-000000000000" : each.uuid;
        if (each.type.starts_with("ext") || each.type == "jbd") return {"ext", uuid};
        if (each.type == "xfs") return {"xfs", uuid};
        if (each.type == "gpt") return {"GPT", uuid};
    }
    return {};
}

}  // namespace clusterd
