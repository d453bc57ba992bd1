// Keeps the driver from mounting another filesystem than the one that the pair knows.
#pragma once

#include "config/attributes.hpp"
#include "resources/storage/block_reader.hpp"
#include "resources/storage/disk_identity.hpp"
#include "resources/storage/mount_policy.hpp"

#include <fmt/format.h>

namespace clusterd {

// It is empty if the device has the right filesystem, or if nothing is known of either.
inline std::string objection_to_identity(ResourceSpec const& filesystem, MountPolicy const& policy, Instant deadline) {
    Attributes const given(filesystem.attributes);
    std::string const expected = given.text("uuid", policy.is_binding ? policy.uuid : "");
    if (expected.empty()) return {};
    auto const seen = BlockReader(given.text("device")).look(deadline);
    std::string const found = seen.device ? identify_disk(seen.device->first_bytes).uuid : "";
    auto const same_digit = [](char first, char second) { return std::tolower(first) == std::tolower(second); };
    if (found.empty() || std::ranges::equal(found, expected, same_digit)) return {};
    return fmt::format(
        "{} holds another filesystem than {} had before. Correct the device's name, or accept this filesystem: run 'clusterctl "
        "edit', and give the <filesystem> uuid=\"{}\"",
        given.text("device"), filesystem.name, found);
}

}  // namespace clusterd
