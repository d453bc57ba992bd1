// Reads credentials and groups from the kernel and /etc/group; says what each request needs.
#include "clusterd/adapters/api/access.hpp"

#include <grp.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <vector>

namespace clusterd::api {
namespace {

constexpr char look_group[] = "clusterd", operate_group[] = "clusterd-admin";
constexpr double recorded_at_once = 3;
constexpr Duration recorded_every = std::chrono::minutes(1);
constexpr std::size_t most_callers = 64;

std::vector<gid_t> groups_of(int socket, gid_t primary) {
    std::vector<gid_t> all(64);
    socklen_t size = static_cast<socklen_t>(all.size() * sizeof(gid_t));
    int result = getsockopt(socket, SOL_SOCKET, SO_PEERGROUPS, all.data(), &size);
    if (result != 0 && errno == ERANGE) {  // `size` says now how much room it takes
        all.resize(size / sizeof(gid_t));
        result = getsockopt(socket, SOL_SOCKET, SO_PEERGROUPS, all.data(), &size);
    }
    all.resize(result == 0 ? size / sizeof(gid_t) : 0);
    all.push_back(primary);
    return all;
}

// As the kernel stores it: version, then tag, permission and id of each entry, in this order.
std::string access_list(gid_t group) {
    std::string out;
    auto const put = [&out](auto value) { out.append(reinterpret_cast<char const*>(&value), sizeof value); };
    auto const read_write = static_cast<__le16>(ACL_READ | ACL_WRITE);
    put(posix_acl_xattr_header{POSIX_ACL_XATTR_VERSION});
    put(posix_acl_xattr_entry{ACL_USER_OBJ, read_write, static_cast<__le32>(ACL_UNDEFINED_ID)});
    put(posix_acl_xattr_entry{ACL_GROUP_OBJ, read_write, static_cast<__le32>(ACL_UNDEFINED_ID)});
    put(posix_acl_xattr_entry{ACL_GROUP, read_write, group});
    put(posix_acl_xattr_entry{ACL_MASK, read_write, static_cast<__le32>(ACL_UNDEFINED_ID)});
    put(posix_acl_xattr_entry{ACL_OTHER, 0, static_cast<__le32>(ACL_UNDEFINED_ID)});
    return out;
}

}  // namespace

AccessGroups find_access_groups(std::string const& file) {
    AccessGroups found;
    std::unique_ptr<FILE, int (*)(FILE*)> const in(std::fopen(file.c_str(), "re"), std::fclose);
    while (group const* const g = in ? fgetgrent(in.get()) : nullptr) {
        if (std::string_view(g->gr_name) == look_group) found.look = g->gr_gid;
        if (std::string_view(g->gr_name) == operate_group) found.operate = g->gr_gid;
    }
    return found;
}

Caller caller_of(int socket, AccessGroups const& groups) {
    ucred peer{};
    socklen_t length = sizeof peer;
    if (getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &length) != 0) return {"an unknown user"};
    Caller caller{"uid " + std::to_string(peer.uid)};
    if (peer.uid == 0 || peer.uid == geteuid()) {
        caller.access = Access::all;
        caller.vouches = true;
        return caller;
    }
    auto const in = groups_of(socket, peer.gid);
    auto const member = [&in](std::optional<gid_t> group) { return group && std::find(in.begin(), in.end(), *group) != in.end(); };
    caller.access = member(groups.operate) ? Access::operate : member(groups.look) ? Access::look : Access::none;
    return caller;
}

Caller narrowed(Caller caller, std::string_view as) {
    auto const space = as.find(' ');
    std::string_view const word = as.substr(0, space);
    Access const wanted = word == "operate" ? Access::operate : word == "look" ? Access::look : Access::none;
    caller.access = std::min(caller.access, wanted);
    caller.vouches = false;
    if (space != std::string_view::npos) caller.name = std::string(as.substr(space + 1, 150)) + ", via " + caller.name;
    return caller;
}

void open_to(std::string const& socket_path, AccessGroups const& groups) {
    std::optional<gid_t> const first = groups.look ? groups.look : groups.operate;
    // Only root can; without it the groups stay outside, and the kernel tells them so.
    if (!first || geteuid() != 0 || lchown(socket_path.c_str(), static_cast<uid_t>(-1), *first) != 0) return;
    if (chmod(socket_path.c_str(), 0660) != 0 || !groups.operate || groups.operate == first) return;
    std::string const list = access_list(*groups.operate);
    // A filesystem without such lists: clusterd-admin's members need to be in clusterd, too.
    (void)setxattr(socket_path.c_str(), "system.posix_acl_access", list.data(), list.size(), 0);
}

Access needed_for(Verb verb) {
    switch (verb) {
    case Verb::online:
    case Verb::offline:
    case Verb::move:
    case Verb::fail:
    case Verb::reset:
    case Verb::pause:
    case Verb::resume:
    case Verb::maintenance: return Access::operate;
    case Verb::apply:  // a configuration names commands that root runs
    case Verb::confirm:
    case Verb::accept_loss:
    case Verb::discard:
    case Verb::use:
    case Verb::rebuild:
    case Verb::verify:
    case Verb::hold:
    case Verb::outdate: return Access::all;
    }
    return Access::all;
}

std::string refusal(std::string_view what, Access needed, Caller const& caller) {
    std::string const start = std::string(what) + " is not permitted for " + caller.name + ": ";
    if (needed == Access::all) return start + "it requires root; try sudo";
    std::string const group = needed == Access::operate ? operate_group : look_group;
    return start + "you need to be in group " + group + " (sudo adduser NAME " + group + ", then log in again), or root";
}

std::optional<std::string> RefusalLog::refused(Caller const& caller, std::string_view what, Instant now) {
    if (callers_.size() >= most_callers && !callers_.contains(caller.user))
        callers_.erase(std::min_element(callers_.begin(), callers_.end(), [](auto const& a, auto const& b) { return a.second.at < b.second.at; }));
    auto const [it, fresh] = callers_.try_emplace(caller.user, Known{recorded_at_once, now});
    Known& known = it->second;
    known.left = std::min(recorded_at_once, known.left + std::chrono::duration<double>(now - known.at) / std::chrono::duration<double>(recorded_every));
    known.at = now;
    if (known.left < 1) {
        ++known.untold;
        return std::nullopt;
    }
    known.left -= 1;
    std::string text = caller.name + " was refused: " + std::string(what.substr(0, 200));
    if (known.untold > 0) text += " (and " + std::to_string(known.untold) + " earlier requests that were not recorded)";
    known.untold = 0;
    return text;
}

}  // namespace clusterd::api
