#include "resources/storage/disk_identity.hpp"

#include "clusterd/platform/os/disk_signatures.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

// libblkid needs a GPT's entries, which may lie beyond the bytes that were read. The first three fields of the UUID are little-endian.
DiskIdentity identity_in_gpt_header(std::string_view bytes) {
    constexpr std::size_t uuid_offset = 56, uuid_size = 16;
    for (std::size_t const sector : {512U, 4096U}) {
        if (bytes.size() < sector + uuid_offset + uuid_size || !bytes.substr(sector).starts_with("EFI PART")) continue;
        std::string uuid;
        for (int const index : {3, 2, 1, 0, -1, 5, 4, -1, 7, 6, -1, 8, 9, -1, 10, 11, 12, 13, 14, 15})
            uuid += index < 0 ? "-" : fmt::format("{:02x}", static_cast<unsigned char>(bytes[sector + uuid_offset + index]));
        return {"GPT", uuid};
    }
    return {};
}

}  // namespace

DiskIdentity identify_disk(std::string_view first_bytes) {
    constexpr std::uint64_t any_size = std::uint64_t{1} << 56U;  // libblkid skips the formats that a small disk cannot hold.
    auto const found = os::find_signatures({.size = any_size, .head = first_bytes});
    if (!found) return {.kind = {}, .uuid = {}, .error = found.error()};
    for (os::DiskSignature const& each : *found) {
        std::string const uuid = each.uuid.empty() ? "00000000-0000-0000-0000-000000000000" : each.uuid;
        if (each.type.starts_with("ext") || each.type == "jbd") return {"ext", uuid};
        if (each.type == "xfs") return {"xfs", uuid};
    }
    return identity_in_gpt_header(first_bytes);
}

}  // namespace clusterd
