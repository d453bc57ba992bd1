// A plan as a screen and as JSON.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/command/plan_output.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/reach.hpp"
#include "config/text/sizes.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

std::string first_few(Texts const& names) {
    constexpr std::ptrdiff_t most = 6;
    if (std::ssize(names) <= most + 1) return listed(names);
    return fmt::format("{} and {} more", fmt::join(names.begin(), names.begin() + most, ", "), std::ssize(names) - most);
}

template <class Item, class Member>
Texts each_of(std::vector<Item> const& items, Member member) {
    Texts texts;
    for (Item const& item : items) texts.push_back(item.*member);
    return texts;
}

Texts jobs_of(Plan const& plan) {
    Texts jobs = plan.timers;
    std::erase_if(jobs, applications::is_cron_unit);
    jobs.insert(jobs.end(), plan.cron_files.begin(), plan.cron_files.end());
    return jobs;
}

Texts containers_of(Plan const& plan) {
    Texts names;
    for (ContainerFacts const& each : plan.containers) names.push_back(each.definition.container.name);
    return names;
}

// The application's own packages come first.
std::string packages_in_words(Texts packages, Plan const& plan) {
    std::ranges::stable_sort(packages, {}, [&plan](std::string const& name) {
        return std::pair(name.starts_with("lib"), !plan.packages.contains(name));
    });
    return first_few(packages);
}

std::string check_in_words(HealthSpec const& check) {
    Attributes const given(check.attributes);
    if (check.type == "http") return "GET " + given.text("url");
    if (check.type == "tcp")
        return (given.text("send").empty() ? "a connection to port " : "a request to port ") + given.text("port");
    if (check.type == "process") return "a count of its processes";
    if (check.type == "smb") return "an SMB request";
    if (check.type == "command") return given.text("command");
    return fmt::format("a check of the type {}", check.type);
}

std::string followers_in_words(Followers const& followers) {
    Names names;
    for (auto const* const table : {&followers.users, &followers.groups})
        for (auto const& entry : *table) names.insert(entry.second);
    return fmt::format("All ordinary Unix users and groups follow, also later ones{}. ({})",
                       names.empty() ? "" : ": " + first_few({names.begin(), names.end()}), accounts_entry);
}

std::string data_in_words(std::string const& path, Facts const& facts) {
    std::int64_t const bytes = facts.paths.at(path).bytes;
    return fmt::format("{}, {}", path, bytes < (1 << 20) ? "less than 1 MiB" : disk_size_text(bytes));
}

}  // namespace

std::map<std::string, std::string> checks_of(Spec const& spec, Plan const& plan) {
    std::map<std::string, std::string> checks;
    for (ResourceSpec const& resource : find_group(spec, plan.group)->resources) {
        Texts words;
        for (HealthSpec const& check : resource.health) words.push_back(check_in_words(check));
        std::string const unit = Attributes(resource.attributes).text("unit");
        if (std::string const name = Attributes(resource.attributes).text("container");
            !words.empty() && std::ranges::count(containers_of(plan), name) > 0)
            checks[name] = listed(words);
        if (!words.empty() && std::ranges::count(plan.services, unit, &UnitFacts::name) > 0) checks[unit] = listed(words);
    }
    return checks;
}

std::vector<std::string_view> lines_of_promise(Plan const& plan, Surroundings const& surroundings) {
    return split_lines(plan.data.empty() ? std::string_view() : surroundings.promise);
}

std::vector<std::pair<std::string, std::string>> plan_rows(Plan const& plan, Facts const& facts, Surroundings const& surroundings) {
    std::vector<std::pair<std::string, std::string>> rows;
    std::string last;
    auto const add = [&](std::string const& label, std::string const& before, std::string const& names,
                         std::string const& after = {}) {
        if (names.empty()) return;
        rows.emplace_back(label == last ? "" : label, before + names + after);
        last = label;
    };
    for (UnitFacts const& unit : plan.services) {
        auto const check = surroundings.checks.find(unit.name);
        add("Services", "", unit.sockets.empty() ? unit.name : unit.name + " with " + listed(unit.sockets),
            check == surroundings.checks.end() ? ", watched by systemd" : ", checked with " + check->second);
    }
    Names former_units;
    for (ContainerFacts const& each : plan.containers) {
        procedures::HandedContainer const& container = each.definition.container;
        auto const check = surroundings.checks.find(container.name);
        add("Services", container.engine + " container ", container.name,
            check == surroundings.checks.end() ? "" : ", checked with " + check->second);
        if (!container.former_unit.empty()) former_units.insert(container.former_unit);
    }
    add("Services", "The cluster starts the containers itself, so no command of ",
        listed(Texts(former_units.begin(), former_units.end())), " will run.");
    add("Database", "", listed(plan.databases), ": replicated. It restarts once. " + reach_in_words(surroundings.reach));
    for (std::string const& path : plan.data) add("Data", "", data_in_words(path, facts));
    for (std::string_view const line : lines_of_promise(plan, surroundings)) add("Data", "", std::string(line));
    add("Files", "", listed(each_of(plan.files, &FilesSpec::path)), ": kept equal");
    for (ServerSetting const& each : plan.settings) add("Settings", "", each.text, " (" + each.name + ")");
    if (!plan.synced.empty())
        add("Settings", "Mount the storage with the option sync, so that a saved file is on disk (", sync_setting, ")");
    if (plan.adds_accounts && facts.followers) {
        add("Accounts", "", followers_in_words(*facts.followers));
        add("Accounts", "Changes do not follow for ", first_few(facts.followers->left), ".");
    }
    Texts timers = plan.timers;
    std::erase_if(timers, is_cron_unit);
    add("Jobs", "", listed(timers), ": on the owner only");
    add("Jobs", "", listed(plan.cron_files), ": edited to run on the owner only");
    std::string const peer = "On " + surroundings.peer;
    auto const& equipment = surroundings.equipment;
    bool const is_one = equipment.accounts.size() == 1;
    add(peer, is_one ? "create the account " : "create the accounts ", first_few(equipment.accounts),
        is_one ? ", without a password" : ", without passwords");
    if (plan.adds_accounts) add(peer, "these get other IDs, because theirs are in use: ", first_few(equipment.other_ids));
    add(peer, "add the account ", first_few(equipment.memberships));
    add(peer, "install ", packages_in_words(equipment.installed, plan));
    add(peer, "load the image ", listed(plan.images));
    add(peer, "create again the container ", listed(plan.renewed));
    add(peer, "upgrade ", listed(equipment.upgraded));
    add(peer, "stop and disable ", listed(equipment.running));
    add(peer, "replace or remove ", first_few(surroundings.replaced));
    add("Stays", "", listed(plan.local));
    for (LeftBehind const& each : plan.left) add("At risk", each.name + ": ", each.reason, ".");
    add("Note", surroundings.peer + " will have other versions of ", first_few(equipment.other_versions), ".");
    for (std::string const& note : plan.notes) add("Note", "", note);
    return rows;
}

JsonObject plan_members(Plan const& plan, Surroundings const& surroundings) {
    JsonArray left;
    for (LeftBehind const& each : plan.left) left.push_back(JsonObject{{"name", each.name}, {"reason", each.reason}});
    Texts settings = each_of(plan.settings, &ServerSetting::name);
    if (!plan.synced.empty()) settings.emplace_back(sync_setting);
    JsonObject checks;
    for (auto const& [unit, words] : surroundings.checks) checks.add(unit, words);
    return {{"group", plan.group},
            {"services", each_of(plan.services, &UnitFacts::name)},
            {"databases", plan.databases},
            {"data", plan.data},
            {"files", each_of(plan.files, &FilesSpec::path)},
            {"jobs", jobs_of(plan)},
            {"stays", plan.local},
            {"at_risk", left},
            {"notes", plan.notes},
            {"peer", JsonValue::encoded(procedures::pack(surroundings.equipment))},
            {"replaced", surroundings.replaced},
            {"checks", checks},
            {"containers", containers_of(plan)},
            {"settings", settings},
            {"adds_accounts", plan.adds_accounts}};
}

}  // namespace clusterd::tool::protect
