#include "clusterd/features/data/machine/accounts/selection.hpp"

#include "config/attributes.hpp"
#include "config/profiles/profile.hpp"
#include "config/resource_types/data.hpp"
#include "config/text/values.hpp"

#include <algorithm>

namespace clusterd::accounts {
namespace {

AccountSelection selection_of(GroupSpec const& group, ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    AccountSelection selection{group.name, resource.name, split_blanks(given.text("users")), split_blanks(given.text("groups")),
                               split_blanks(given.text("except"))};
    bool shows_ids = false;
    for (ResourceSpec const& each : group.resources) {
        Attributes const others(each.attributes);
        bool const is_filesystem = each.type == "filesystem" || each.type == "zfs";
        shows_ids = shows_ids || is_filesystem || (is_data(each) && has_numeric_owners(each)) ||
                    (each.type == "file-share" && others.text("protocol") == "nfs");
        if (each.type == "filesystem" && each.traits.on_shared_disk) selection.mounts.push_back(others.text("mount"));
        if (each.traits.copied && !has_numeric_owners(each)) selection.has_named_copies = true;
    }
    selection.needs_equal_ids = given.text("ids").empty() ? shows_ids : given.text("ids") == "equal";
    return selection;
}

}  // namespace

AccountSelections selections_in(Spec const& spec) {
    AccountSelections selections;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.type == "accounts") selections.push_back(selection_of(group, resource));
    return selections;
}

Keys covered_by(AccountSelection const& selection, Record const& facts) {
    Keys covered;
    auto const cover = [&](Key const& account) {
        if (facts.contains(account) && !matches_any(selection.except, account.name)) covered.insert(account);
    };
    for (auto const& [key, fact] : facts) {
        if (key.kind != Kind::gid) continue;
        bool const is_private = value_of(facts, {Kind::primary, key.name}) == key.name;
        if (is_private ? std::ranges::count(selection.groups, key.name) > 0 : matches_any(selection.groups, key.name)) cover(key);
    }
    for (auto const& [key, fact] : facts)
        if ((key.kind == Kind::uid && matches_any(selection.users, key.name)) ||
            (key.kind == Kind::member && covered.contains({Kind::gid, key.group})) ||
            (key.kind == Kind::primary && covered.contains({Kind::gid, fact.value})))
            cover(key.account());
    for (auto const& [key, fact] : facts)
        if (key.kind == Kind::primary && covered.contains(key.account())) cover({Kind::gid, fact.value});
    return covered;
}

Keys eligible_among(Keys covered, Tables const& tables) {
    std::erase_if(covered, [&tables](Key const& account) { return tables.is_privileged(account, tables.id_of(account)); });
    return covered;
}

}  // namespace clusterd::accounts
