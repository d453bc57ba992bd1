#include "clusterd/features/protect/machine/followers.hpp"

#include "clusterd/features/data/machine/accounts/account_files.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/os/account_marks.hpp"

#include <pwd.h>
#include <algorithm>

namespace clusterd::applications {

Followers find_followers(Facts const& facts, std::string const& ids) {
    accounts::Tables const tables = accounts::look_at_accounts().tables;
    accounts::Keys const covered = accounts::covered_by({.users = {"*"}, .groups = {"*"}}, accounts::facts_of(tables));
    accounts::Keys const eligible = accounts::eligible_among(covered, tables);
    Followers found{.ids = ids};
    for (accounts::Key const& account : covered) {
        auto const id = static_cast<std::uint32_t>(tables.id_of(account));
        if (!account.is_of_group() && tables.users.at(account.name).shell == os::shell_after_removal) continue;
        if (eligible.contains(account))
            (account.is_of_group() ? found.groups : found.users)[id] = account.name;
        else if (!account.is_of_group())
            found.left.push_back(account.name);
    }
    for (auto const& [name, group] : tables.groups) {
        auto const owns_files = [id = static_cast<std::uint32_t>(group.id)](auto const& path) {
            return path.second.groups.contains(id);
        };
        auto const follows = [&eligible](std::string const& member) { return eligible.contains({accounts::Kind::uid, member}); };
        if (tables.is_privileged_group(name, group.id) && std::ranges::any_of(facts.paths, owns_files) &&
            std::ranges::any_of(group.members, follows))
            found.left.push_back("the members of " + name);
    }
    return found;
}

void add_followers(std::vector<procedures::NeededAccount>& needed, Followers const& followers) {
    auto const is_new = [&needed](bool is_group, std::string const& name) {
        return std::ranges::none_of(needed, [&](auto const& each) { return each.is_group == is_group && each.name == name; });
    };
    for (auto const& [id, name] : followers.groups)
        if (is_new(true, name)) needed.insert(needed.begin(), {true, name, id});
    for (auto const& [id, name] : followers.users) {
        passwd const* const user = ::getpwuid(id);
        if (user == nullptr || !is_new(false, name)) continue;
        auto const primary = followers.groups.find(user->pw_gid);
        needed.push_back({false,
                          name,
                          id,
                          user->pw_dir,
                          std::string(os::shell_without_login),
                          {primary == followers.groups.end() ? machine::system_names().group_of_nobody : primary->second}});
    }
}

}  // namespace clusterd::applications
