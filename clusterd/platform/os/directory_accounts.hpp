// Tells the machine's own accounts from those of a directory service, such as winbind or LDAP.
#pragma once

#include <grp.h>
#include <pwd.h>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <vector>

namespace clusterd::os {

// systemd lends these IDs to units with DynamicUser=. Such an ID has a name only while its unit runs.
inline bool is_dynamic_id(std::uint32_t id) {
    return id >= 61184 && id <= 65519;
}

// Whether /etc/passwd or /etc/group can be read, and lacks the ID.
inline bool is_unlisted_id(bool is_group, std::uint32_t id) {
    std::unique_ptr<FILE, int (*)(FILE*)> const file(std::fopen(is_group ? "/etc/group" : "/etc/passwd", "re"), std::fclose);
    if (!file) return false;
    std::vector<char> buffer(1U << 20U);
    if (is_group) {
        for (group entry{}, *found = nullptr; ::fgetgrent_r(file.get(), &entry, buffer.data(), buffer.size(), &found) == 0;)
            if (entry.gr_gid == id) return false;
    } else {
        for (passwd entry{}, *found = nullptr; ::fgetpwent_r(file.get(), &entry, buffer.data(), buffer.size(), &found) == 0;)
            if (entry.pw_uid == id) return false;
    }
    return true;
}

// A directory gives both nodes the same IDs, but a standby may not know the names, because the service moves with the group.
inline bool is_directory_id(bool is_group, std::uint32_t id) {
    bool const is_reserved = id < 1000 || (id >= 61184 && id <= 65534);
    return !is_reserved && is_unlisted_id(is_group, id);
}

}  // namespace clusterd::os
