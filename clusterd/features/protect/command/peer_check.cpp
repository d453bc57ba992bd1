#include "clusterd/features/protect/command/peer_check.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/ways.hpp"
#include "clusterd/programs/clusterctl/text/console_reports.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/stat.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::tool::protect {
namespace {

constexpr std::size_t most_named_differences = 10;
constexpr char host_keys_entry[] = "setting:ssh-server";

std::string target_of(Part const& link) {
    return link.facts.state.substr(std::string_view(link_state).size());
}

// The packages' scripts make these links.
bool is_alternative(Part const& part) {
    return part.kind == "link" &&
           (part.name.starts_with("/etc/alternatives/") || target_of(part).starts_with("/etc/alternatives/"));
}

procedures::NeededLink link_like(Part const& part) {
    struct stat status{};
    passwd const* const user = ::lstat(part.name.c_str(), &status) == 0 ? ::getpwuid(status.st_uid) : nullptr;
    return {part.name, target_of(part), user != nullptr ? user->pw_name : ""};
}

void supply_part(Part const& part, std::string const& state, Protection& protection) {
    if (!part.facts.package.empty()) {
        if (!part.facts.is_of_server) protection.plan.packages.insert(part.facts.package);
    } else if (part.kind == "link" && !is_alternative(part) && (state.empty() || state.starts_with(link_state))) {
        protection.plan.links.push_back(link_like(part));
        if (!state.empty()) protection.surroundings.replaced.push_back(part.name);
    } else if (part.kind == directory_state && state.empty()) {
        protection.facts.places.insert(part.name);
    }
}

// Clients know a server by its host keys, which belong to each machine.
void compare_host_keys(procedures::MachinePair& pair, ProtectOptions const& requested, Protection& protection) {
    Plan& plan = protection.plan;
    auto const is_new = [&plan](auto const& home) {
        return std::ranges::any_of(plan.data, [&home](std::string const& data) { return lies_within(home.first, data); });
    };
    if (std::ranges::none_of(protection.facts.ssh_homes, is_new)) return;
    Texts keys, differing;
    for (char const* const type : {"ed25519", "ecdsa", "rsa"})
        if (std::string key = fmt::format("/etc/ssh/ssh_host_{}_key.pub", type); !state_of_path(key, false).empty())
            keys.push_back(std::move(key));
    auto const states = keys.empty() ? std::nullopt : states_on_peer(pair, {keys, keys});
    if (!states) return;
    std::string const& peer = pair.nodes[1]->name;
    std::ranges::copy_if(keys, std::back_inserter(differing),
                         [&](std::string const& key) { return states->at(key) != state_of_path(key, true); });
    if (std::ranges::all_of(*states, [](auto const& key) { return key.second.empty(); })) {
        if (std::ranges::count(requested.without, host_keys_entry) == 0)
            plan.left.push_back(doubt_about(host_keys_entry, peer + " has no ssh server for those logins. Install one there"));
    } else if (!differing.empty()) {
        plan.notes.push_back(
            fmt::format("{} has other ssh host keys ({}), so clients will warn after a move. Give them the keys of both "
                        "nodes for {}.",
                        peer, listed(differing), protection.address));
    }
}

std::string remedy_for_part(Part const& part, std::string const& peer) {
    if (part.kind == "package") return "Install it there";
    if (part.facts.is_of_server) return fmt::format("Install {} on {}, and set it up as here", part.facts.package, peer);
    if (!part.facts.package.empty()) return fmt::format("Reinstall {} on {}", part.facts.package, peer);
    if (is_alternative(part)) return "Choose the same there with update-alternatives";
    if (part.fate == Fate::follows) return "See 'clusterctl files diff'";
    return "Make it equal on both nodes";
}

struct PartDifference {
    std::size_t index;
    LeftBehind risk;
};

std::vector<PartDifference> differences_on_peer(procedures::MachinePair& pair, Protection const& protection,
                                                PartStates const& states) {
    std::vector<Part> const& parts = protection.parts;
    std::vector<PartDifference> found;
    std::string const& peer = pair.nodes[1]->name;
    for (std::size_t index = 0; index < parts.size(); ++index) {
        Part const& part = parts[index];
        std::string const difference = difference_of(part, states, peer);
        // A temporary file may have gone here too.
        if (difference.empty() || (part.name.starts_with('/') && state_of_path(part.name, false).empty())) continue;
        AddedCertificate const* const added = certificate_of(part, protection.facts);
        std::string const cause = added != nullptr ? fmt::format("{0} lacks {1}. Once {0} has the packages, {2} there", peer,
                                                                 added->description, added->remedy)
                                                   : difference + ". " + remedy_for_part(part, peer);
        found.push_back({index, doubt_about(part.name, cause)});
    }
    return found;
}

bool will_be_supplied(Part const& part, Protection const& protection) {
    if (certificate_of(part, protection.facts) != nullptr) return false;
    return part.fate == Fate::follows || (protection.installs() && !part.facts.is_of_server) ||
           protection.facts.places.contains(part.name) ||
           std::ranges::count(protection.plan.links, part.name, &procedures::NeededLink::path) > 0;
}

}  // namespace

std::optional<PartStates> states_on_peer(procedures::MachinePair& pair, procedures::DescribeParts const& question) {
    Texts answers;
    if (auto const failure = procedures::failure_from([&] { answers = pair.nodes[1]->perform(question).states; })) {
        if (failure->message.find(procedures::DescribeParts::name) == std::string::npos) throw Stop{*failure};
        return std::nullopt;
    }
    PartStates states;
    for (std::size_t index = 0; index < std::min(answers.size(), question.names.size()); ++index)
        states[question.names[index]] = answers[index];
    return states;
}

void supply_missing_parts(Site const& site, ProtectOptions const& requested, Protection& protection) {
    compare_host_keys(site.pair, requested, protection);
    auto const list_parts = [&] { protection.parts = parts_of(protection.facts, protection.plan, requested, site.active.spec); };
    list_parts();
    auto const states = states_on_peer(site.pair, question_about(protection.parts));
    if (!states) {
        protection.plan.left.push_back({site.pair.nodes[1]->name,
                                        "its clusterd is too old to compare the application's files. Upgrade it, "
                                        "and repeat the command"});
        return;
    }
    for (UnitFacts const& unit : protection.plan.services) {
        std::error_code error;
        std::string const link = "/etc/systemd/system/" + unit.name, target = std::filesystem::read_symlink(link, error);
        if (!error && !unit.linked_file.empty() && !protection.plan.unit_copies.contains(link))
            protection.plan.links.push_back({"/usr/local/lib/systemd/system/" + unit.name, target, "root"});
    }
    for (Part const& part : protection.parts)
        if (part.fate == Fate::equal && !difference_of(part, *states, "").empty() && states->contains(part.name))
            supply_part(part, states->at(part.name), protection);
    list_parts();
}

void list_differences(procedures::MachinePair& pair, Protection& protection, bool is_equipped) {
    auto const states = states_on_peer(pair, question_about(protection.parts));
    if (!states) return;
    std::size_t named = 0;
    for (auto const& [index, risk] : differences_on_peer(pair, protection, *states)) {
        Part& part = protection.parts[index];
        if (!is_equipped && will_be_supplied(part, protection)) continue;
        part = {part.name, part.kind, Fate::at_risk, risk.reason};
        if (++named <= most_named_differences) protection.plan.left.push_back(risk);
    }
}

void verify_peer(procedures::MachinePair& pair, Protection const& protection) {
    auto const states = states_on_peer(pair, question_about(protection.parts));
    if (!states) return;
    std::string lines;
    std::size_t named = 0;
    for (auto const& [index, risk] : differences_on_peer(pair, protection, *states))
        if (Part const& part = protection.parts[index]; part.facts.is_used && ++named <= most_named_differences) {
            report_avoidable(part.name);
            lines += fmt::format("\n  {}: {}.", part.name, risk.reason);
        }
    if (named > 0)
        throw Stop{exit_failed, fmt::format("{} does not have all that the application uses:{}", pair.nodes[1]->name, lines)};
}

Texts administrators_homes_on_peer(procedures::MachinePair& pair) {
    Texts homes;
    pair.attempt([&] { homes = pair.nodes[1]->perform(procedures::DescribeParts{}).administrators_homes; });
    return homes;
}

}  // namespace clusterd::tool::protect
