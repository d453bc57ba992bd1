#include "config/edit/accounts_edit.hpp"

#include "clusterd/core/model/names.hpp"
#include "config/profiles/profile.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::editing {
namespace {

using AccountNames = std::vector<std::string>;

std::string changed_account_list(std::string const& text, AccountNames const& added, AccountNames const& dropped) {
    AccountNames names = split_blanks(text);
    std::erase_if(names, [&dropped](std::string const& name) { return std::ranges::count(dropped, name) > 0; });
    for (std::string const& name : added)
        if (!matches_any(names, name)) names.push_back(name);
    return fmt::format("{}", fmt::join(names, " "));
}

Attributes changed_selection(ElementText const& element, AccountsAddition const& addition) {
    AccountNames selected = addition.users;
    selected.insert(selected.end(), addition.groups.begin(), addition.groups.end());
    Attributes attributes{{"name", element.value("name")},
                          {"users", changed_account_list(element.value("users"), addition.users, addition.except)},
                          {"groups", changed_account_list(element.value("groups"), addition.groups, addition.except)},
                          {"except", changed_account_list(element.value("except"), addition.except, selected)},
                          {"ids", addition.ids.empty() ? element.value("ids") : addition.ids}};
    for (AttributeText const& other : element.attributes)
        if (std::ranges::count(attributes, other.name, &Attributes::value_type::first) == 0)
            attributes.emplace_back(other.name, other.value);
    std::erase_if(attributes, [](auto const& attribute) { return attribute.second.empty(); });
    return attributes;
}

ElementText new_accounts_element(Spec const& spec, AccountsAddition const& addition) {
    std::string const stem = addition.group.substr(0, 50) + "-accounts";
    std::string name = stem;
    for (int number = 2; find_by_name(spec, name).group != nullptr; ++number) name = fmt::format("{}-{}", stem, number);
    ElementText element;
    element.attributes.push_back({"name", name});
    if (addition.users.empty() && addition.groups.empty())
        for (char const* const list : {"users", "groups"}) element.attributes.push_back({list, "*"});
    return element;
}

}  // namespace

Result<Edit> with_accounts(std::string const& xml, Spec const& spec, AccountsAddition const& addition) {
    ElementText const root = outline_of(xml);
    auto const group = std::ranges::find_if(root.children, [&addition](ElementText const& each) {
        return each.tag == "group" && each.value("name") == addition.group;
    });
    if (group == root.children.end()) return Error{fmt::format("there is no group '{}'", addition.group)};
    auto const present = std::ranges::find(group->children, "accounts", &ElementText::tag);
    bool const is_new = present == group->children.end();
    Attributes const attributes = changed_selection(is_new ? new_accounts_element(spec, addition) : *present, addition);
    Edit edit{.xml = xml,
              .added = {start_tag("accounts", attributes, true)},
              .notes = {},
              .resource = attributes[0].second,
              .group = addition.group};
    if (is_new) {
        TextEditor editor(xml);
        editor.append(*group, edit.added);
        edit.xml = editor.result();
    } else if (attributes == changed_selection(*present, {})) {
        edit.added.clear();
    } else {
        std::string const tag = start_tag("accounts", attributes, false);
        edit.xml.replace(present->begin, present->attributes.back().end - present->begin, tag, 0, tag.size() - 1);
    }
    return edit;
}

}  // namespace clusterd::editing
