// The mount options that take rights away, which a <data> keeps in its attribute `options`. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace clusterd {

struct MountRestriction {
    std::string_view name;
    std::uint64_t flag;       // For statvfs(3).
    std::uint64_t attribute;  // For mount_setattr(2).
};

inline constexpr std::array<MountRestriction, 5> mount_restrictions{
    {{"ro", 1, 1}, {"nosuid", 2, 2}, {"nodev", 4, 4}, {"noexec", 8, 8}, {"nosymfollow", 0x2000, 0x200000}}};

// Such as "nosuid,noexec".
inline std::string restrictions_in_flags(std::uint64_t flags) {
    std::string options;
    for (MountRestriction const& each : mount_restrictions)
        if ((flags & each.flag) != 0) options.append(options.empty() ? "" : ",").append(each.name);
    return options;
}

inline std::uint64_t attributes_of_restrictions(std::string const& options) {
    std::uint64_t attributes = 0;
    for (MountRestriction const& each : mount_restrictions)
        if (("," + options + ",").find("," + std::string(each.name) + ",") != std::string::npos) attributes |= each.attribute;
    return attributes;
}

}  // namespace clusterd
