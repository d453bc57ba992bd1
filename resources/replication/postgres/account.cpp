#include "resources/replication/postgres/account.hpp"

#include <pwd.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstdlib>

namespace clusterd::postgres {

Result<Account> find_account(std::string const& name) {
    passwd entry{};
    passwd* found = nullptr;
    std::vector<char> buffer(16384);
    if (getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found) != 0 || found == nullptr)
        return Error{"the user " + name + " does not exist. Install PostgreSQL, or correct the attribute 'user'"};
    if (entry.pw_uid == 0) return Error{"PostgreSQL does not run as root. Correct the attribute 'user'"};
    return Account{name, entry.pw_uid, entry.pw_gid};
}

// The functions of the C library would change every thread of the process, so these are plain system calls.
ActingAs::ActingAs(Account const& account) : changed_(geteuid() == 0), previous_group_(getegid()) {
    if (!changed_) return;
    previous_groups_.resize(static_cast<std::size_t>(std::max(getgroups(0, nullptr), 0)));
    if (getgroups(static_cast<int>(previous_groups_.size()), previous_groups_.data()) < 0) previous_groups_.clear();
    syscall(SYS_setgroups, 0, nullptr);
    syscall(SYS_setresgid, -1, account.gid, -1);
    if (syscall(SYS_setresuid, -1, account.uid, -1) != 0) std::abort();
}

ActingAs::~ActingAs() {
    if (!changed_) return;
    int const error = errno;
    if (syscall(SYS_setresuid, -1, 0, -1) != 0) std::abort();
    syscall(SYS_setresgid, -1, previous_group_, -1);
    syscall(SYS_setgroups, previous_groups_.size(), previous_groups_.data());
    errno = error;
}

}  // namespace clusterd::postgres
