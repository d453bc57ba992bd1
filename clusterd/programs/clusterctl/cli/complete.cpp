// What could stand where the cursor is, for bash and zsh (packaging/completion): read from the same command line that main parses by, and
// names of groups, resources and nodes from the daemon, where one answers at once. It never complains: nothing is an answer, too.
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/diagnosis/glossary.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "config/types.hpp"
#include "clusterd/platform/os/systemctl.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdio>
#include <set>
#include <optional>

namespace clusterd::tool {
namespace {

constexpr Duration patience = std::chrono::milliseconds(500);  // longer than it ever takes, shorter than one who types waits

struct Candidate {
    std::string word, about;
};
using Candidates = std::vector<Candidate>;

// What stands before the last word, as far as it matters for that.
struct Place {
    CLI::App const* verb = nullptr;
    CLI::Option const* waits = nullptr;  // an option whose value comes next
    std::vector<std::string> words;      // of the verb, options left out
};

bool takes_value(CLI::Option const& option) {
    return option.get_items_expected_max() > 0;
}

// The verb's own or a global one; null: there is none of the name.
CLI::Option const* find_option(CLI::App const* verb, std::string const& name) {
    for (; verb != nullptr; verb = verb->get_parent()) {
        for (CLI::Option const* option : verb->get_options()) {
            if (option->nonpositional() && option->check_name(name)) return option;
        }
    }
    return nullptr;
}

std::vector<CLI::App const*> verbs_of(CLI::App const& app) {
    return app.get_subcommands([](CLI::App const* verb) { return !verb->get_group().empty(); });
}

// Also tells `options` of a --socket that was typed, for it says which daemon to ask.
Place place_of(CLI::App const& app, std::vector<std::string> const& words, Options& options) {
    Place place{.verb = &app};
    for (std::size_t i = 0; i + 1 < words.size(); ++i) {
        std::string const& word = words[i];
        if (place.waits != nullptr) {
            if (word == "=") continue;  // bash makes three words of --to=beta
            if (place.waits->check_lname("socket")) options.socket = word;
            place.waits = nullptr;
        } else if (word.starts_with("-")) {
            std::size_t const equals = word.find('=');
            CLI::Option const* const option = find_option(place.verb, word.substr(0, equals));
            if (option != nullptr && takes_value(*option) && equals == std::string::npos) place.waits = option;
            if (option != nullptr && equals != std::string::npos && option->check_lname("socket")) options.socket = word.substr(equals + 1);
        } else {
            auto const verbs = verbs_of(*place.verb);
            auto const verb = std::find_if(verbs.begin(), verbs.end(), [&](CLI::App const* v) { return v->get_name() == word; });
            if (verb != verbs.end()) place.verb = *verb;
            else place.words.push_back(word);
        }
    }
    return place;
}

void add_types(Candidates& found, std::vector<TypeInfo> const& types) {
    for (TypeInfo const& type : types) found.push_back({std::string(type.name), std::string(type.description)});
}

void add_live(Candidates& found, std::string_view what, Options const& options) {
    Daemon daemon(options.socket);
    if (what == "ID") {
        auto const failovers = parse_failovers(daemon.get("/v1/failovers", patience));
        for (auto const& f : failovers ? *failovers : std::vector<FailoverRecord>{}) found.push_back({f.id, f.group + ": " + f.cause});
        return;
    }
    auto const status = parse_status(daemon.get("/v1/status", patience));
    if (!status) return;
    if (what == "NODE") {
        for (auto const& node : status->nodes) found.push_back({node.name, "node"});
    }
    for (auto const& group : status->groups) {
        if (what == "GROUP") found.push_back({group.name, "group"});
        if (what != "RESOURCE") continue;
        for (auto const& resource : group.resources) found.push_back({resource.name, resource.type + " of " + group.name});
    }
}

void add_running_units(Candidates& found) {
    auto const units = systemctl::list({"list-units", "--type=service", "--state=running"}, patience);
    if (!units) return;
    for (auto const& unit : *units) found.push_back({unit.name.substr(0, unit.name.rfind('.')), unit.description});
}

// What a placeholder of the help text stands for: RESOURCE|GROUP, FILE, TYPE ...
void add_values(Candidates& found, std::string const& placeholder, Options const& options) {
    for (std::size_t at = 0; at <= placeholder.size();) {
        std::size_t const end = std::min(placeholder.find('|', at), placeholder.size());
        std::string const what = placeholder.substr(at, end - at);
        at = end + 1;
        if (what == "FILE" || what == "PATH") found.push_back({":files", ""});
        if (what == "UNIT") add_running_units(found);
        if (what == "TYPE") add_types(found, resource_types());
        if (what == "TYPE" || what == "AGENT") add_types(found, agents());
        if (what == "KIND") {
            std::set<std::string> offered;
            for (auto const& entry : glossary())
                if (offered.insert(entry.name).second) found.push_back({entry.name, entry.title});
        }
        if (what == "GROUP" || what == "RESOURCE" || what == "NODE" || what == "ID") add_live(found, what, options);
    }
}

void add_options(Candidates& found, CLI::App const* verb) {
    for (; verb != nullptr; verb = verb->get_parent()) {
        for (CLI::Option const* option : verb->get_options()) {
            if (!option->nonpositional() || option->get_group().empty()) continue;
            std::string const name = option->get_lnames().empty() ? "-" + option->get_snames().front() : "--" + option->get_lnames().front();
            if (std::none_of(found.begin(), found.end(), [&](Candidate const& c) { return c.word == name; })) found.push_back({name, option->get_description()});
        }
    }
}

// `help quorum in`: the words so far name a command, and the next one is among its subcommands.
void add_commands_for_help(Candidates& found, Place const& place) {
    auto verbs = verbs_of(*place.verb->get_parent());
    for (std::string const& word : place.words) {
        auto const named = std::find_if(verbs.begin(), verbs.end(), [&](CLI::App const* v) { return v->get_name() == word; });
        if (named == verbs.end()) return;
        verbs = verbs_of(**named);
    }
    for (CLI::App const* verb : verbs) found.push_back({verb->get_name(), verb->get_description()});
}

// The verb's arguments: the first, the second ..., and for one that takes several, any.
void add_arguments(Candidates& found, Place const& place, Options const& options) {
    auto const arguments = place.verb->get_options([](CLI::Option const* o) { return o->get_positional(); });
    if (arguments.empty()) return;
    CLI::Option const& argument = *arguments[std::min(place.words.size(), arguments.size() - 1)];
    if (place.words.size() >= arguments.size() && argument.get_items_expected_max() <= 1) return;
    std::string const name = argument.get_name(true);
    if (name == "COMMAND") return add_commands_for_help(found, place);
    TypeInfo const* const agent = name == "AGENT" && !place.words.empty() ? find_agent(place.words.front()) : nullptr;
    if (agent == nullptr) return add_values(found, name, options);
    for (Attribute const& row : agent->attributes) found.push_back({std::string(row.name) + "=", std::string(row.description)});
    found.push_back({"timeout=", "the time limit of the health check"});
}

}  // namespace

int complete(CLI::App const& app, Options options, std::vector<std::string> words) {
    if (words.empty()) words.emplace_back();
    Place const place = place_of(app, words, options);
    std::string begun = words.back() == "=" ? "" : words.back();
    std::string before;  // zsh leaves --to=beta one word
    CLI::Option const* waits = place.waits;
    if (std::size_t const equals = begun.find('='); waits == nullptr && begun.starts_with("-") && equals != std::string::npos) {
        waits = find_option(place.verb, begun.substr(0, equals));
        before = begun.substr(0, equals + 1);
        begun.erase(0, equals + 1);
        if (waits == nullptr) return exit_done;
    }
    Candidates found;
    try {
        if (waits != nullptr) {
            add_values(found, waits->get_type_name(), options);
        } else if (begun.starts_with("-")) {
            add_options(found, place.verb);
        } else {
            for (CLI::App const* verb : verbs_of(*place.verb)) found.push_back({verb->get_name(), verb->get_description()});
            add_arguments(found, place, options);
        }
    } catch (Stop const&) {
        // No daemon, or none that this user may ask: then without live names.
    }
    for (Candidate const& c : found) {
        if (c.word == ":files" || c.word.starts_with(begun)) std::printf("%s%s\t%s\n", c.word == ":files" ? "" : before.c_str(), printable(c.word).c_str(), printable(c.about).c_str());
    }
    return exit_done;
}

}  // namespace clusterd::tool
