// Who may do what through the API: the caller's credentials, as the kernel tells them, against what a request needs.
//
// Group clusterd may look, group clusterd-admin may operate as well; root, and the user that the daemon itself runs as, may do everything.
// The role is checked here, on the node where the caller is; what is forwarded to the leader was allowed before.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/time.hpp"

#include <sys/types.h>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd::api {

enum class Access : std::uint8_t { none, look, operate, all };  // each may what the one before it may

struct AccessGroups {
    std::optional<gid_t> look, operate;  // nullopt: there is no such group, so nobody has that role
};
// Of /etc/group and nowhere else: a directory service that doesn't answer must not delay a start.
AccessGroups find_access_groups(std::string const& file = "/etc/group");

struct Caller {
    std::string name;  // "uid 1000", or what it calls itself beside that: for the record
    Access access = Access::none;
    std::string user = name;  // "uid 1000", by the kernel's word and whatever it calls itself
    bool vouches = false;  // for the name that stands in a command: sudo tells it, and who is root could write anything anyway
};
Caller caller_of(int socket, AccessGroups const& groups);
// What a caller says of itself in the header `Clusterd-As: look ann`. It can only give up rights, so anybody may say it; the remote API does.
Caller narrowed(Caller caller, std::string_view as);

// Lets the groups connect, by the socket's group and an access control list. Without groups it stays the owner's alone.
void open_to(std::string const& socket_path, AccessGroups const& groups);

Access needed_for(Verb verb);  // what a route needs stands with it, in routes.cpp

// Why not, and what to do about it.
std::string refusal(std::string_view what, Access needed, Caller const& caller);

// Which refused calls are recorded: the first few of each caller, then one a minute that counts the others, so that nobody can fill the history.
class RefusalLog {
public:
    // The event's text; nullopt: only counted.
    std::optional<std::string> refused(Caller const& caller, std::string_view what, Instant now);

private:
    struct Known {
        double left = 0;  // events that may be recorded at once
        Instant at;       // when that was so
        std::uint64_t untold = 0;
    };
    std::map<std::string, Known> callers_;
};

}  // namespace clusterd::api
