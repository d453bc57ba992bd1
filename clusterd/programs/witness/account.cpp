#include "clusterd/programs/witness/account.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/witness/directory.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>

namespace clusterd::witness {

void create_witness_directory(std::string const& directory) {
    if (::access(directory.c_str(), F_OK) == 0) return;
    bool const for_service = directory == default_directory;
    passwd const* const user = for_service ? ::getpwnam("clusterd-witness") : nullptr;
    if (for_service && user == nullptr)
        throw Failure{Failure::failed, "the user clusterd-witness does not exist. Run: systemd-sysusers clusterd.conf"};
    if (::mkdir(directory.c_str(), 0700) != 0 || (for_service && ::lchown(directory.c_str(), user->pw_uid, user->pw_gid) != 0))
        throw Failure{Failure::failed,
                      directory + " cannot be created: " + errno_text() + (errno == EACCES ? ". Run this command as root" : "")};
    must(os::sync_directory_of(directory));
}

void become_owner_of(std::string const& directory) {
    struct stat facts = {};
    if (::geteuid() != 0 || ::stat(directory.c_str(), &facts) != 0 || facts.st_uid == 0) return;
    if (::setgroups(0, nullptr) != 0 || ::setgid(facts.st_gid) != 0 || ::setuid(facts.st_uid) != 0)
        throw Failure{Failure::failed, "this process cannot become the owner of " + directory + ": " + errno_text()};
}

}  // namespace clusterd::witness
