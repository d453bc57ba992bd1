#include "clusterd/adapters/applications/followers.hpp"

#include "clusterd/adapters/accounts/account_files.hpp"
#include "clusterd/platform/os/account_marks.hpp"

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

}  // namespace clusterd::applications
