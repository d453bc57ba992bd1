#include "resources/storage/disk_identity.hpp"

#include "clusterd/platform/os/disk_signatures.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

// libblkid needs a GPT's entries, which may lie beyond the bytes that were read. The first three fields of the UUID are
// little-endian.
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

std::uint64_t big_endian_number(std::string_view bytes) {
    std::uint64_t number = 0;
    for (char const byte : bytes) number = number << 8U | static_cast<unsigned char>(byte);
    return number;
}

}  // namespace

std::uint32_t ext_superblock_field(std::string_view first_bytes, std::size_t offset) {
    constexpr std::size_t start = 1024, magic = 0x38;
    if (first_bytes.size() < 2 * start || offset + 4 > start || first_bytes.substr(start + magic, 2) != "\x53\xef") return 0;
    std::string_view const field = first_bytes.substr(start + offset, 4);
    return static_cast<std::uint32_t>(big_endian_number(std::string(field.rbegin(), field.rend())));
}

std::uint64_t filesystem_size(std::string_view type, std::string_view first_bytes) {
    if (type == "xfs" && first_bytes.size() >= 16)
        return big_endian_number(first_bytes.substr(4, 4)) * big_endian_number(first_bytes.substr(8, 8));
    if (!type.starts_with("ext")) return 0;
    auto const field = [&](std::size_t offset) -> std::uint64_t { return ext_superblock_field(first_bytes, offset); };
    bool const has_64_bits = (field(0x60) & 0x80U) != 0;
    std::uint64_t const blocks = field(0x04) | (has_64_bits ? field(0x150) << 32U : 0);
    return blocks << (10 + std::min<std::uint64_t>(field(0x18), 6));
}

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
