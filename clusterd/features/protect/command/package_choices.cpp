#include "clusterd/features/protect/command/package_choices.hpp"

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

using OwnPackages = std::map<std::string, machine::PackageVersion>;

// The first installed package that meets the dependency, or an empty text.
std::string package_meeting(Texts const& relation, OwnPackages const& installed,
                            std::map<std::string, std::string> const& providers) {
    for (std::string const& name : relation) {
        if (installed.contains(name)) return name;
        if (providers.contains(name)) return providers.at(name);
    }
    return {};
}

Names strangers_in(procedures::PreviewRequirements::Reply const& preview, OwnPackages const& installed) {
    Names strangers;
    for (std::string const& name : preview.installed)
        if (!installed.contains(name.substr(0, name.find(':')))) strangers.insert(name);
    return strangers;
}

}  // namespace

Names chosen_alternatives(Texts wanted, OwnPackages const& installed, Names const& strangers, bool guesses) {
    std::map<std::string, std::string> providers;
    for (auto const& [name, package] : installed)
        for (std::string const& provided : package.provides) providers.try_emplace(provided, name);
    Names chosen, seen(wanted.begin(), wanted.end());
    Names const named = seen;
    while (!wanted.empty()) {
        auto const package = installed.find(wanted.back());
        wanted.pop_back();
        if (package == installed.end()) continue;
        for (Texts const& relation : package->second.relations) {
            std::string const own = package_meeting(relation, installed, providers);
            if (own.empty()) continue;
            if (seen.insert(own).second) wanted.push_back(own);
            bool const is_displaced = std::ranges::find_first_of(relation, strangers) != relation.end();
            if (!named.contains(own) && (is_displaced || (guesses && std::ranges::count(relation, own) == 0))) chosen.insert(own);
        }
    }
    return chosen;
}

void follow_own_choices(procedures::MachinePair& pair, Protection& protection) {
    procedures::PreviewRequirements::Reply& preview = protection.surroundings.equipment;
    if (preview.installed.empty()) return;
    OwnPackages const installed = procedures::value_or_stop(machine::installed_versions());
    // A choice can bring further ones.
    for (bool const guesses : {false, false, true}) {
        Names const strangers = strangers_in(preview, installed);
        if (strangers.empty()) return;
        procedures::PreviewRequirements question{protection.equipment};
        Texts wanted;
        for (procedures::NeededPackage const& each : question.equipment.packages) wanted.push_back(each.name);
        Names const chosen = chosen_alternatives(wanted, installed, strangers, guesses);
        for (std::string const& name : chosen) question.equipment.packages.push_back({name, installed.at(name).version});
        procedures::PreviewRequirements::Reply other;
        if (chosen.empty() || pair.attempt([&] { other = pair.nodes[1]->perform(question); })) continue;
        if (!other.removed.empty() || strangers_in(other, installed).size() >= strangers.size()) continue;
        protection.equipment = std::move(question.equipment);
        preview = std::move(other);
    }
}

}  // namespace clusterd::tool::protect
