// The memberships of Unix groups that no <accounts> keeps equal, and that give a user more access on one node than on the other.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/access/access_job.hpp"
#include "clusterd/features/data/machine/accounts/account_files.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/account_marks.hpp"
#include "config/profiles/profile.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::access_job {
namespace {

using accounts::Kind;
using accounts::Names;

constexpr std::size_t most_named_members = 5;

// As in "valid users = @staff" and "SystemGroup lpadmin".
void add_named_groups(std::string_view text, Names& groups) {
    for (std::string_view const line : split_lines(text)) {
        bool follows_keyword = false;
        for (std::string const& word : machine::words_between(line.substr(0, line.find_first_of("#;")), " \t\r=,:\"'")) {
            std::string const name(trim(word, "@+&%"));
            if (follows_keyword || name != word) groups.insert(name);
            follows_keyword = follows_keyword || matches_any({"*[Gg]roup", "*[Gg]roups"}, word);
        }
    }
}

Names groups_that_give_access(procedures::AccessOrder const& order, procedures::AccessFacts const& own) {
    Names groups(own.owning_groups.begin(), own.owning_groups.end());
    groups.insert(order.peers->owning_groups.begin(), order.peers->owning_groups.end());
    add_named_groups(order.share_users, groups);
    auto const search = [&groups](std::string const& file, struct stat const& /*status*/) {
        if (std::string const text = machine::text_of_file(file); text.find('\0') == std::string::npos)
            add_named_groups(text, groups);
        return false;
    };
    for (procedures::AccessPath const& each : order.paths)
        if (!each.is_data && each.path.starts_with("/etc/")) applications::files_in_tree(each.path, {}, search);
    return groups;
}

void describe_accounts(procedures::AccessOrder const& order, accounts::Tables const& tables, procedures::AccessFacts& facts) {
    for (auto const& [name, user] : tables.users) {
        if (!accounts::is_ordinary_id(user.id) || user.shell == os::shell_after_removal) continue;
        facts.users.push_back(name);
        for (auto const& [group_name, group] : tables.groups)
            if (group.members.contains(name) || group.id == user.group_id) facts.memberships.push_back(name + ":" + group_name);
    }
    for (procedures::ParentRights const& parent : facts.parents)
        if ((parent.mode & S_IXOTH) == 0) facts.owning_groups.push_back(parent.group);
    for (procedures::AccessPath const& each : order.paths)
        if (struct stat status{}; each.is_data && ::stat(each.path.c_str(), &status) == 0)
            facts.owning_groups.push_back(tables.holder_of(true, status.st_gid));
}

// By group, the members that it has only on this node.
std::map<std::string, procedures::Texts> surplus_members(procedures::AccessOrder const& order, accounts::Tables const& tables,
                                                         procedures::AccessFacts const& own) {
    Names const peers(order.peers->memberships.begin(), order.peers->memberships.end());
    accounts::Keys following;
    for (procedures::AccountSelection const& selection : order.selections)
        following.merge(accounts::eligible_among(accounts::covered_by(selection, accounts::facts_of(tables)), tables));
    std::optional<Names> relevant;
    std::map<std::string, procedures::Texts> surplus;
    for (std::string const& membership : own.memberships) {
        std::string const user = membership.substr(0, membership.find(':'));
        std::string const group = membership.substr(user.size() + 1);
        if (peers.contains(membership) || (following.contains({Kind::uid, user}) && following.contains({Kind::gid, group})))
            continue;
        if (!relevant) relevant = groups_that_give_access(order, own);
        // An account that clusterd has created is in a group only because it once was on the other node.
        bool const is_copy =
            tables.users.at(user).shell == os::shell_without_login && tables.groups.at(group).members.contains(user);
        if (is_copy || (relevant->contains(group) && std::ranges::binary_search(order.peers->users, user)))
            surplus[group].push_back(user);
    }
    return surplus;
}

}  // namespace

void examine_memberships(procedures::AccessOrder const& order, procedures::AccessReport& report) {
    if (order.step != procedures::AccessStep::watch || ::geteuid() != 0) return;
    accounts::Tables const tables = accounts::look_at_accounts().tables;
    describe_accounts(order, tables, report.facts);
    if (!order.peers) return;
    for (auto& [group, users] : surplus_members(order, tables, report.facts)) {
        if (std::size_t const count = users.size(); count > most_named_members) {
            users.resize(most_named_members);
            users.push_back(fmt::format("{} more", count - most_named_members));
        }
        report.problems.push_back(
            {fmt::format("{} {} in the Unix group {} on {}, but not on {}, so a move changes who has access.", listed(users),
                         users.size() == 1 ? "is" : "are", group, order.node, order.peer),
             fmt::format("This membership does not follow. Run 'gpasswd -d {0} {1}' on {2}, or 'gpasswd -a {0} {1}' on {3}.",
                         users.front(), group, order.node, order.peer),
             true});
    }
}

}  // namespace clusterd::access_job
