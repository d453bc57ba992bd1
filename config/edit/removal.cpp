// Removes a group or a resource, and deals with everything that refers to it (docs/reference/reconfiguring.md).
#include "clusterd/core/model/text.hpp"
#include "config/builder/depends.hpp"
#include "config/default_access.hpp"
#include "config/edit/edits.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

namespace clusterd::editing {
namespace {

using NameSet = std::set<std::string>;

std::string element_name(ElementText const& element) {
    return std::string(trim(element.value("name")));
}

// A group's health checks and hooks are not resources.
bool is_resource_element(ElementText const& element) {
    return element.attribute("name") != nullptr && element.tag != "health" && element.tag != "hook";
}

Dependency written_dependency(ElementText const& resource) {
    auto parsed = parse_depends(resource.value("depends"));
    return parsed ? std::move(*parsed) : Dependency();
}

bool can_be_met_without(Dependency const& dependency, NameSet const& removed) {
    auto const can_be_met = [&removed](Dependency const& child) { return can_be_met_without(child, removed); };
    if (dependency.kind == Dependency::Kind::name) return !removed.contains(dependency.name);
    return dependency.kind == Dependency::Kind::all ? std::ranges::all_of(dependency.children, can_be_met)
                                                    : std::ranges::any_of(dependency.children, can_be_met);
}

// The text of the expression without the removed names. A removed name that has no alternative is replaced by `inherited`, so
// that the remaining resources keep their start order.
std::string dependency_text(Dependency const& dependency, NameSet const& removed, std::string const& inherited) {
    if (dependency.kind == Dependency::Kind::name) return removed.contains(dependency.name) ? inherited : dependency.name;
    bool const any = dependency.kind == Dependency::Kind::any;
    bool const has_alternative = any && can_be_met_without(dependency, removed);
    std::vector<std::string> parts;
    for (Dependency const& child : dependency.children) {
        if (has_alternative && !can_be_met_without(child, removed)) continue;
        std::string part = dependency_text(child, removed, inherited);
        if (!part.empty() && std::ranges::count(parts, part) == 0) parts.push_back(std::move(part));
    }
    for (std::string& part : parts)
        if (!any && parts.size() > 1 && part.find(" or ") != std::string::npos) part = fmt::format("({})", part);
    return fmt::format("{}", fmt::join(parts, any ? " or " : " "));
}

class Remover {
public:
    Remover(std::string const& xml, std::string const& name, Dependents dependents)
        : root_(outline_of(xml)), editor_(xml), name_(name), dependents_(dependents) {}

    Result<Edit> run() {
        ElementText const* const group = find_group();
        if (group == nullptr) return Error{fmt::format("there is no group or resource '{}'; nothing was changed", name_)};
        removed_.insert(name_);
        if (dependents_ == Dependents::remove) add_dependents(*group);
        auto const stays = [this](ElementText const& each) {
            return is_resource_element(each) && each.tag != "files" && !removed_.contains(element_name(each));
        };
        if (element_name(*group) == name_ || std::ranges::none_of(group->children, stays))
            remove_group(*group);
        else
            remove_resources(*group);
        for (ElementText const& other : root_.children)
            if (other.tag == "group" && !removed_.contains(element_name(other))) remove_relations(other);
        if (dependents_ == Dependents::refuse && !references_.empty())
            return Error{
                fmt::format("{0} is still needed:\n  {1}\nTo remove only these dependencies, add --keep-dependents. To "
                            "also remove the resources that cannot run without {0}, add --with-dependents.",
                            name_, fmt::join(references_, "\n  "))};
        return Edit{editor_.result(), {}, notes_};
    }

private:
    ElementText const* find_group() const {
        auto const named = [this](ElementText const& each) { return is_resource_element(each) && element_name(each) == name_; };
        for (ElementText const& group : root_.children)
            if (group.tag == "group" && (named(group) || std::ranges::any_of(group.children, named))) return &group;
        return nullptr;
    }

    void add_dependents(ElementText const& group) {
        std::map<std::string, Dependency> dependencies;
        std::multimap<std::string, std::string> users;
        for (ElementText const& resource : group.children) {
            Dependency const& dependency = dependencies[element_name(resource)] = written_dependency(resource);
            for (std::string const& needed : names_in(dependency)) users.emplace(needed, element_name(resource));
        }
        for (std::vector<std::string> pending{name_}; !pending.empty();) {
            auto const [first, last] = users.equal_range(pending.back());
            pending.pop_back();
            for (auto user = first; user != last; ++user)
                if (!can_be_met_without(dependencies[user->second], removed_) && removed_.insert(user->second).second)
                    pending.push_back(user->second);
        }
    }

    void remove_group(ElementText const& group) {
        if (removed_.insert(element_name(group)).second)
            notes_.push_back(fmt::format("The group {} is removed too, because no resource remains in it.", element_name(group)));
        for (ElementText const& resource : group.children) removed_.insert(element_name(resource));
        editor_.remove(group);
    }

    void remove_resources(ElementText const& group) {
        std::string inherited;
        bool is_share = false;
        for (ElementText const& resource : group.children) {
            if (element_name(resource) != name_) continue;
            inherited = dependency_text(written_dependency(resource), {}, "");
            is_share = resource.tag == "file-share" || resource.tag == "print-queue";
        }
        for (ElementText const& resource : group.children) {
            if (!is_resource_element(resource)) continue;
            Dependency const dependency = written_dependency(resource);
            if (removed_.contains(element_name(resource))) {
                editor_.remove(resource);
            } else if (resource.tag == "files" && removed_.contains(std::string(trim(resource.value("reload"))))) {
                notes_.push_back(fmt::format("The files {} are still kept equal.", element_name(resource)));
                editor_.change(*resource.attribute("reload"), "");
            } else if (std::ranges::any_of(names_in(dependency), [this](auto const& each) { return removed_.contains(each); })) {
                // An address only waits for a share, so that no client arrives early.
                if (!is_share || resource.tag != "ip-address")
                    references_.push_back(
                        fmt::format("the resource {} has depends=\"{}\"", element_name(resource), resource.value("depends")));
                editor_.change(*resource.attribute("depends"), dependency_text(dependency, removed_, inherited));
            }
        }
    }

    // Another group is never removed because of a relation. The group only loses the relation.
    void remove_relations(ElementText const& group) {
        for (char const* const relation : {"after", "apart", "with", "follows-replica"}) {
            AttributeText const* const attribute = group.attribute(relation);
            if (attribute == nullptr || !removed_.contains(std::string(trim(attribute->value)))) continue;
            references_.push_back(fmt::format("the group {} has {}=\"{}\"", element_name(group), relation, attribute->value));
            notes_.push_back(
                fmt::format("The group {} stays, and loses {}=\"{}\".", element_name(group), relation, attribute->value));
            editor_.change(*attribute, "");
        }
    }

    ElementText const root_;
    TextEditor editor_;
    std::string const& name_;
    Dependents const dependents_;
    NameSet removed_;
    std::vector<std::string> references_;  // What refers to a removed name, in words.
    std::vector<std::string> notes_;
};

}  // namespace

Result<Edit> with_removal(std::string const& xml, std::string const& name, Dependents dependents) {
    Result<Edit> edit = Remover(xml, name, dependents).run();
    if (edit) edit->xml = with_same_reach(std::move(edit->xml), xml);
    return edit;
}

}  // namespace clusterd::editing
