// What Samba needs of this machine to open its shares. Pure. Only the first MiB of a text is read.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::clients {

struct ShareNeed {
    enum class Kind : std::uint8_t { directory, module, user, group };
    std::string share;  // "global" stands for all shares.
    Kind kind;
    std::string name;
};

// From smb.conf or the output of testparm. It leaves out a share that is turned off, a directory that need not exist before a
// client connects, a name with variables, and an account that Samba may find elsewhere than in the machine's name service.
std::vector<ShareNeed> needs_of_shares(std::string_view text);

struct SambaModules {
    std::string directory;
    std::set<std::string> built_in;
};

// The VFS modules, from the output of `smbd -b`.
SambaModules modules_of_samba(std::string_view text);

}  // namespace clusterd::clients
