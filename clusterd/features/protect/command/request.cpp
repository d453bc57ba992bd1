#include "clusterd/features/protect/command/request.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/plan.hpp"
#include "config/edit/edits.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/database_type.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

constexpr std::string_view state_prefix = "state:";

[[noreturn]] void reject_name(char const* option, std::string const& name, char const* expected) {
    throw procedures::Stop{procedures::exit_usage, fmt::format("{}'{}': expected {}", option, name, expected)};
}

// `setup --database` has these names for the servers.
std::string unit_called(std::string const& name) {
    if (name == "postgres") return "postgresql";
    return name == "redis" ? "redis-server" : name;
}

bool is_unit_name(std::string const& name) {
    auto const is_allowed = [](unsigned char letter) {
        return std::isalnum(letter) != 0 || std::string_view(":._-+@\\").find(static_cast<char>(letter)) != std::string_view::npos;
    };
    return !name.empty() && !name.starts_with('-') && !name.starts_with('.') && name.size() <= 255 &&
           std::ranges::all_of(name, is_allowed);
}

Texts entry_names(char const* option, Texts const& given) {
    Texts names;
    for (std::string const& name : given) {
        bool const is_path = name.starts_with('/') && name.size() <= 1024 && plain_path(name) != "/" &&
                             std::ranges::none_of(name, [](unsigned char letter) { return letter < ' '; });
        bool const names_path = name.starts_with(setting_prefix) && name.find(":/") != std::string::npos;
        if (names_path) entry_names(option, {name.substr(name.find(":/") + 1)});
        if (!is_path && !names_path && !is_unit_name(name))
            reject_name(option, name, "a unit, or an absolute path such as /srv/uploads");
        std::string const plain = is_path ? plain_path(name)
                                  : name.starts_with(setting_prefix) || name == accounts_entry
                                      ? name
                                      : editing::unit_name(unit_called(name));
        if (std::ranges::count(names, plain) == 0) names.push_back(plain);
    }
    return names;
}

// It is empty for any other element. An entry without a group holds for all, but no new group inherits one for a server.
std::string left_out_by(editing::ElementText const& root, editing::ElementText const& element, std::string const& group) {
    std::string const name = element.tag == "expected-difference" ? element.value("in") : "";
    bool const is_old = std::ranges::any_of(
        root.children, [&group](auto const& each) { return each.tag == "group" && each.value("name") == group; });
    bool const applies = holds_for_group(element.value("values"), group) &&
                         (is_old || !name.ends_with(".service") || !element.value("values").empty());
    return applies && name.starts_with(state_prefix) ? name.substr(state_prefix.size()) : "";
}

}  // namespace

ProtectOptions normalised_options(ProtectOptions requested) {
    for (std::string& unit : requested.units) {
        if (!is_unit_name(unit)) reject_name("", unit, "the name of a running service, such as mosquitto");
        unit = unit_called(unit);
    }
    requested.with = entry_names("--with ", requested.with);
    requested.without = entry_names("--without ", requested.without);
    for (std::string const& name : requested.without) {
        auto const is_same = [&name](std::string const& unit) { return editing::unit_name(unit) == name; };
        if (std::ranges::count(requested.with, name) > 0 || std::ranges::any_of(requested.units, is_same))
            reject_name("--without ", name, "something that the command does not also protect");
    }
    return requested;
}

ProtectOptions edited_options(ProtectOptions requested, std::string const& edit) {
    if (!edit.starts_with('+') && !edit.starts_with('-') && !edit.starts_with('=')) reject_name("", edit, "+PATH or -PATH");
    std::string const name = entry_names("", {edit.substr(1)}).front();
    std::erase(requested.with, name);
    std::erase(requested.without, name);
    if (edit[0] != '=') (edit[0] == '+' ? requested.with : requested.without).push_back(name);
    return normalised_options(std::move(requested));
}

std::string command_of(Request const& request) {
    ProtectOptions const& requested = request.requested;
    Texts words = requested.units;
    auto const add = [&words](char const* option, std::string const& value) {
        if (!value.empty()) words.insert(words.end(), {option, value});
    };
    add("--address", requested.address);
    add("--group", requested.group);
    add("--storage", requested.storage);
    add("--replicate", request.replicate);
    add("--root-password-file", request.root_password_file);
    for (std::string const& each : requested.with) add("--with", each);
    for (std::string const& each : requested.without) add("--without", each);
    if (requested.no_test) words.emplace_back("--no-test");
    return "protect " + join_words(words);
}

ProtectOptions with_remembered_choices(ProtectOptions requested, std::string const& xml) {
    Names named(requested.with.begin(), requested.with.end());
    named.insert(requested.without.begin(), requested.without.end());
    for (std::string const& unit : requested.units) named.insert(editing::unit_name(unit));
    editing::ElementText const root = editing::outline_of(xml);
    for (editing::ElementText const& element : root.children) {
        std::string const name = left_out_by(root, element, requested.group);
        if (name.empty() || !named.insert(name).second) continue;
        requested.without.push_back(name);
        requested.remembered.insert(name);
    }
    return requested;
}

std::string remembering_choices(std::string const& xml, std::string const& group, Texts const& without) {
    Names missing(without.begin(), without.end());
    editing::TextEditor remover(xml);
    editing::ElementText const root = editing::outline_of(xml);
    for (editing::ElementText const& element : root.children)
        if (std::string const name = left_out_by(root, element, group); !name.empty() && missing.erase(name) == 0)
            remover.remove(element);
    std::string rest = remover.result();
    if (missing.empty()) return rest;
    Texts lines;
    for (std::string const& name : missing)
        lines.push_back(editing::start_tag("expected-difference",
                                           {{"in", std::string(state_prefix) + name}, {"values", group_mark + group}}, true));
    editing::TextEditor adder(rest);
    adder.append(editing::outline_of(rest), lines);
    return adder.result();
}

GroupSpec const* group_of_application(Spec const& spec, Texts const& units) {
    for (std::string const& unit : units)
        if (GroupSpec const* const group = group_of_unit(spec, editing::unit_name(unit))) return group;
    for (std::string const& unit : units)
        if (GroupSpec const* const group = applications::group_of_container(spec, unit)) return group;
    for (std::string const& unit : units)
        for (GroupSpec const& group : spec.groups)
            if (std::ranges::count(group.resources, database_type_of(unit), &ResourceSpec::type) > 0) return &group;
    return nullptr;
}

Texts virtual_addresses(Spec const& spec, std::string const& group) {
    Texts addresses;
    for (GroupSpec const& each : spec.groups)
        for (ResourceSpec const& resource : each.resources) {
            if (resource.type != "ip-address" || (!group.empty() && each.name != group)) continue;
            for (std::string const& word : split_blanks(resource.attributes.at("address")))
                if (word.find('=') == std::string::npos) addresses.push_back(word.substr(0, word.find('/')));
        }
    return addresses;
}

std::string proposed_group_of(Texts const& units) {
    return editing::name_for_directory(units.at(0).substr(0, units[0].find_first_of("@.")));
}

}  // namespace clusterd::tool::protect
