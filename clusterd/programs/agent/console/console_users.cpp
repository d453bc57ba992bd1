// Who may log in to the permanent console on this node, and with which role.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/administrators.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/programs/agent/console/console_job.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <grp.h>
#include <shadow.h>
#include <algorithm>
#include <array>
#include <map>

namespace clusterd::console_job {
namespace {

using UserNames = std::vector<std::string>;

constexpr std::array role_groups{"clusterd", "clusterd-admin"};

void store_administrators(std::set<std::string> const& lines) {
    if (lines != os::administrator_lines())
        required(os::replace_file(os::administrators_file, lines.empty() ? "" : fmt::format("{}\n", fmt::join(lines, "\n"))));
}

UserNames members_of(char const* name) {
    UserNames members;
    if (group const* const found = ::getgrnam(name))
        for (char* const* member = found->gr_mem; *member != nullptr; ++member) members.emplace_back(*member);
    return members;
}

// Each user has the highest of their roles.
std::map<std::string, char const*> roles_of_users() {
    std::map<std::string, char const*> roles;
    for (std::string const& user : members_of("clusterd")) roles[user] = "read-only";
    for (std::string const& user : members_of("clusterd-admin")) roles[user] = "operator";
    for (std::string const& line : os::administrator_lines())
        if (os::administrator_line(os::administrator_name(line)) == line) roles[os::administrator_name(line)] = "administrator";
    return roles;
}

bool lacks_password(std::string const& user) {
    spwd const* const entry = ::getspnam(user.c_str());
    return entry != nullptr && (entry->sp_pwdp[0] == '!' || entry->sp_pwdp[0] == 0);
}

}  // namespace

void require_console_users(ConsoleSetup const& setup) {
    for (UserNames const& users : {setup.admins, setup.administrators.value_or(UserNames())})
        for (std::string const& user : users)
            if (os::administrator_line(user).empty())
                throw std::runtime_error("there is no user '" + user + "'. Each node needs the user, with a password");
}

std::set<std::string> console_role_holders() {
    std::set<std::string> holders;
    for (auto const& entry : roles_of_users()) holders.insert(entry.first);
    for (std::string const& line : os::administrator_lines()) holders.insert(os::administrator_name(line));
    return holders;
}

void take_console_roles(std::string const& user) {
    auto lines = os::administrator_lines();
    std::erase_if(lines, [&user](std::string const& line) { return os::administrator_name(line) == user; });
    store_administrators(lines);
    for (char const* const name : role_groups)
        if (std::ranges::count(members_of(name), user) > 0) os::run_program({"gpasswd", "--delete=" + user, name}, console_tool);
}

void grant_console_roles(ConsoleSetup const& setup) {
    for (std::string const& user : setup.admins)
        required(os::output_of({"gpasswd", "--add=" + user, "clusterd-admin"}, console_tool));
    auto lines = os::administrator_lines();
    for (std::string const& user : setup.administrators.value_or(UserNames())) lines.insert(os::administrator_line(user));
    store_administrators(lines);
}

// A primary group, or a group of a directory service, cannot be left with gpasswd.
void require_roles_revoked(ConsoleSetup const& setup) {
    for (std::string const& user : setup.revoked.value_or(UserNames())) {
        auto const groups = os::output_of({"id", "-Gn", "--", user}, console_tool);
        for (char const* const name : role_groups)
            if (groups && std::ranges::count(split_blanks(trim(*groups)), name) != 0)
                throw std::runtime_error(
                    fmt::format("{} is no administrator, but is still in the group {}. Remove the user from it", user, name));
    }
}

bool has_console_administrators() {
    return !os::administrator_lines().empty();
}

void describe_console_users(ConsoleReply& reply) {
    UserNames described;
    UserNames& users = reply.users.emplace();
    for (auto const& [user, role] : roles_of_users()) {
        users.push_back(user);
        described.push_back(fmt::format("{} ({})", user, role));
    }
    reply.notes.push_back(users.empty() ? "No user may log in yet. To add one, run 'clusterctl console --enable' with "
                                          "--administrator USER or --operator USER."
                                        : fmt::format("These users log in with their Linux passwords: {}.", listed(described)));
    for (std::string const& user : users)
        if (lacks_password(user))
            reply.notes.push_back(fmt::format("{0} cannot log in, because the account has no password. Run 'passwd {0}'.", user));
        else if (os::lines_of_roots_file(os::suspended_users_file).contains(user))
            reply.notes.push_back(user + " cannot log in, because the account is locked or expired on one of the nodes.");
}

}  // namespace clusterd::console_job
