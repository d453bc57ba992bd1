// Tells the machine's own accounts from those of a directory service, such as winbind or LDAP.
#pragma once

#include <grp.h>
#include <pwd.h>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <vector>

namespace clusterd::os {

// A directory gives both nodes the same IDs, but a standby may not know the names, because the service moves with the group.
// systemd lends the IDs from 61184 to 65519 to local units.
inline bool is_directory_id(bool is_group, std::uint32_t id) {
    if (id < 1000 || (id >= 61184 && id <= 65534)) return false;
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

}  // namespace clusterd::os
