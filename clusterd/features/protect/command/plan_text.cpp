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
        auto const is_namesake = [&name](std::string const& unit) { return unit.substr(0, unit.find_first_of("@.")) == name; };
        bool const is_main =
            std::ranges::any_of(plan.services, is_namesake, &UnitFacts::name) || std::ranges::any_of(plan.databases, is_namesake);
        return std::tuple(!is_main, name.starts_with("lib"), !plan.packages.contains(name));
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
    return fmt::format("All ordinary Unix users and groups follow, also later ones{}.",
                       names.empty() ? "" : ": " + first_few({names.begin(), names.end()}));
}

std::string data_in_words(std::string const& path, Facts const& facts) {
    std::int64_t const bytes = facts.paths.at(path).bytes;
    return fmt::format("{}, {}", path, bytes < (1 << 20) ? "less than 1 MiB" : disk_size_text(bytes));
}

struct RowAdder {
    // Without names, there is no row.
    void operator()(std::string const& label, std::string const& before, std::string const& names, std::string const& after = {}) {
        if (!names.empty()) rows.push_back({label, before + names + after});
    }

    // The last row is about this one part.
    void is_about(std::string const& name, bool is_fixed = false) {
        rows.back().entries = std::vector{PlanEntry{name, rows.back().text, is_fixed}};
    }

    // A terminal also shows the name, which the text does not have.
    void option(std::string const& label, std::string const& text, std::string const& name) {
        rows.push_back({label, fmt::format("{} ({})", text, name), std::vector{PlanEntry{name, text}}});
    }

    void list(std::string const& label, Texts const& names, std::string const& after, Names const& fixed = {},
              bool included = true) {
        if (names.empty()) return;
        std::vector<PlanEntry> entries;
        for (std::string const& name : names) entries.push_back({name, name + after, fixed.contains(name), included});
        rows.push_back({label, listed(names) + after, entries});
    }

    std::vector<PlanRow> rows;
};

// These follow their job, unit, container or mount, whatever the options say about them. A lone database is the application.
Names fixed_parts(Plan const& plan, Facts const& facts) {
    Names fixed;
    for (JobFacts const& job : facts.jobs) fixed.insert(job.files.begin(), job.files.end());
    for (auto const& copy : plan.unit_copies) fixed.insert(copy.first);
    for (std::string const& path : plan.local)
        if (auto const found = facts.paths.find(path);
            found != facts.paths.end() && (found->second.is_remote || found->second.is_of_container))
            fixed.insert(path);
    if (facts.units.empty() && facts.containers.empty()) fixed.insert(plan.databases.begin(), plan.databases.end());
    return fixed;
}

void add_row_of_mail(RowAdder& add, Plan const& plan, MailFacts const& agent, std::string const& peer) {
    Texts sources;
    for (auto const& entry : plan.mail_sources) sources.push_back(entry.second);
    if (plan.mail == MailPlan::own_agent)
        add.option("Mail",
                   fmt::format("{} gets its own {} with this node's settings, under its own name. Mail leaves it {}", peer,
                               agent.name, procedures::route_in_words(agent.route)),
                   procedures::mail_entry);
    if (plan.mail == MailPlan::forwarding)
        add.option("Mail",
                   fmt::format("The standby hands its own mail to the owner. For that, both nodes get msmtp, and {} relays for {}",
                               agent.name, listed(sources)),
                   procedures::mail_entry);
}

void add_rows_of_peer(RowAdder& add, Plan const& plan, Surroundings const& surroundings) {
    std::string const peer = "On " + surroundings.peer;
    auto const& equipment = surroundings.equipment;
    bool const is_one = equipment.accounts.size() == 1;
    add(peer, is_one ? "create the account " : "create the accounts ", first_few(equipment.accounts),
        is_one ? ", without a password" : ", without passwords");
    if (plan.adds_accounts) add(peer, "these get other IDs, because theirs are in use: ", first_few(equipment.other_ids));
    add(peer, "add the account ", first_few(equipment.memberships));
    add(peer, "install ", packages_in_words(equipment.installed, plan));
    add(peer, "take from this node, because it cannot download them: ", listed(surroundings.supplied),
        ". A package whose file is gone is rebuilt from the installed files, with your edits.");
    for (PlannedRepository const& each : surroundings.repositories)
        add.option(peer,
                   fmt::format("trust the repository {} for updates: copy {}{}{}", listed(each.addresses), each.file,
                               each.companions.empty() ? "" : ", ", listed(each.companions)),
                   each.entry);
    add(peer, "load the image ", listed(plan.images));
    add(peer, plan.links.size() == 1 ? "create the link " : "create the links ",
        first_few(each_of(plan.links, &procedures::NeededLink::path)));
    add(peer, "create again the container ", listed(plan.renewed));
    add(peer, "upgrade ", listed(equipment.upgraded));
    add(peer, "stop and disable ", listed(equipment.running));
    add(peer, "replace or remove ", first_few(surroundings.replaced));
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

std::vector<PlanRow> plan_rows(Plan const& plan, Facts const& facts, Surroundings const& surroundings) {
    RowAdder add;
    for (UnitFacts const& unit : plan.services) {
        auto const check = surroundings.checks.find(unit.name);
        add("Services", "", unit.sockets.empty() ? unit.name : unit.name + " with " + listed(unit.sockets),
            check == surroundings.checks.end() ? ", watched by systemd" : ", checked with " + check->second);
        add.is_about(unit.name, unit.reason.empty());
    }
    Names former_units;
    for (ContainerFacts const& each : plan.containers) {
        procedures::HandedContainer const& container = each.definition.container;
        auto const check = surroundings.checks.find(container.name);
        add("Services", container.engine + " container ", container.name,
            check == surroundings.checks.end() ? "" : ", checked with " + check->second);
        add.is_about(container.name, true);
        if (!container.former_unit.empty()) former_units.insert(container.former_unit);
    }
    add("Services", "The cluster starts the containers itself, so no command of ",
        listed(Texts(former_units.begin(), former_units.end())), " will run.");
    Names const fixed = fixed_parts(plan, facts);
    add.list("Database", plan.databases, ": replicated. It restarts once. " + reach_in_words(surroundings.reach), fixed);
    add.list("Database", surroundings.stored_databases,
             ": unchanged, and kept with the data. A failover includes its crash recovery.", fixed);
    for (std::string const& path : plan.data) {
        add("Data", "", data_in_words(path, facts));
        add.is_about(path);
    }
    for (std::string_view const line : lines_of_promise(plan, surroundings)) add("Data", "", std::string(line));
    add("Failover", "", surroundings.failover);
    add.list("Files", each_of(plan.files, &FilesSpec::path), ": kept equal", fixed);
    for (ServerSetting const& each : plan.settings) add.option("Settings", each.text, each.name);
    if (!plan.synced.empty())
        add.option("Settings", "Mount the storage with the option sync, so that a saved file is on disk", sync_setting);
    if (plan.adds_accounts && facts.followers) {
        add.option("Accounts", followers_in_words(*facts.followers), accounts_entry);
        add("Accounts", "Changes do not follow for ", first_few(facts.followers->left), ".");
    }
    Texts timers = plan.timers;
    std::erase_if(timers, is_cron_unit);
    add.list("Jobs", timers, ": on the owner only");
    add.list("Jobs", plan.cron_files, ": edited to run on the owner only");
    if (facts.mail) add_row_of_mail(add, plan, *facts.mail, surroundings.peer);
    add_rows_of_peer(add, plan, surroundings);
    add.list("Stays", plan.local, "", fixed, false);
    add("Stays", fmt::format("Services that {} does not run: ", surroundings.peer), listed(plan.staying));
    add("Backups", "", surroundings.backups);
    for (std::string const& risk : surroundings.backup_risks) add("At risk", "", risk);
    // A form lists the risks apart from the rows.
    for (LeftBehind const& each : plan.left)
        add.rows.push_back({"At risk", each.name + ": " + each.reason + ".", std::vector<PlanEntry>()});
    add("Note", surroundings.peer + " will have other versions of ", first_few(surroundings.equipment.other_versions), ".");
    for (std::string const& note : plan.notes) add("Note", "", note);
    return add.rows;
}

std::string parts_in_words(std::vector<Part> const& parts, std::string const& peer) {
    auto const count = [&parts](Fate fate) { return std::ranges::count(parts, fate, &Part::fate); };
    return fmt::format("{} following, {} equal on {}, {} staying, {} at risk. --json lists them.", count(Fate::follows),
                       count(Fate::equal), peer, count(Fate::stays), count(Fate::at_risk));
}

JsonArray parts_as_json(std::vector<Part> const& parts) {
    constexpr std::array words{"follows", "equal", "stays", "at-risk"};
    JsonArray list;
    for (Part const& part : parts)
        list.push_back(JsonObject{{"name", part.name},
                                  {"kind", part.kind},
                                  {"place", words.at(static_cast<std::size_t>(part.fate))},
                                  {"reason", part.reason}});
    return list;
}

JsonObject plan_members(Plan const& plan, Surroundings const& surroundings) {
    JsonArray left;
    for (LeftBehind const& each : plan.left) left.push_back(JsonObject{{"name", each.name}, {"reason", each.reason}});
    Texts settings = each_of(plan.settings, &ServerSetting::name);
    if (!plan.synced.empty()) settings.emplace_back(sync_setting);
    if (plan.mail != MailPlan::none) settings.emplace_back(procedures::mail_entry);
    JsonObject checks;
    for (auto const& [unit, words] : surroundings.checks) checks.add(unit, words);
    return {{"group", plan.group},
            {"services", each_of(plan.services, &UnitFacts::name)},
            {"databases", plan.databases},
            {"data", plan.data},
            {"files", each_of(plan.files, &FilesSpec::path)},
            {"jobs", jobs_of(plan)},
            {"stays", plan.local},
            {"staying_services", plan.staying},
            {"at_risk", left},
            {"backups", surroundings.backups},
            {"backup_risks", surroundings.backup_risks},
            {"notes", plan.notes},
            {"peer", JsonValue::encoded(procedures::pack(surroundings.equipment))},
            {"supplied_packages", surroundings.supplied},
            {"repositories", each_of(surroundings.repositories, &PlannedRepository::file)},
            {"replaced", surroundings.replaced},
            {"failover", surroundings.failover},
            {"checks", checks},
            {"containers", containers_of(plan)},
            {"settings", settings},
            {"links", each_of(plan.links, &procedures::NeededLink::path)},
            {"adds_accounts", plan.adds_accounts}};
}

}  // namespace clusterd::tool::protect
