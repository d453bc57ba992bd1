// The user account that owns a database, and a way for one thread to act as that user.
//
// That user can put symbolic links into the data directory, so root must not open files there. The server also identifies a local
// client by its user.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <sys/types.h>
#include <string>
#include <vector>

namespace clusterd::postgres {

struct Account {
    std::string name;
    uid_t uid = 0;
    gid_t gid = 0;
};
Result<Account> find_account(std::string const& name);

// Changes the effective user and groups of the calling thread until it is destroyed. The thread must not start another meanwhile.
class ActingAs {
public:
    explicit ActingAs(Account const& account);
    ActingAs(ActingAs const&) = delete;
    ActingAs& operator=(ActingAs const&) = delete;
    ~ActingAs();

private:
    bool changed_ = false;
    gid_t previous_group_ = 0;
    std::vector<gid_t> previous_groups_;
};

}  // namespace clusterd::postgres
