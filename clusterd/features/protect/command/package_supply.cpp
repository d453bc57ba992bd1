#include "clusterd/features/protect/command/package_supply.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/protect/command/container_stages.hpp"
#include "clusterd/features/protect/command/package_choices.hpp"
#include "clusterd/features/protect/machine/installation_answers.hpp"
#include "clusterd/features/protect/machine/named_accounts.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/programs/clusterctl/text/console_reports.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::tool::protect {
namespace {

using procedures::NeededPackage;
using procedures::value_or_stop;
using InstalledVersions = std::map<std::string, machine::PackageVersion>;

// The packages that `counts` accepts, among the given ones and the dependencies of the accepted ones.
Names dependency_closure(Texts open, InstalledVersions const& installed, auto const& counts) {
    Names found;
    while (!open.empty()) {
        auto const package = installed.find(open.back());
        open.pop_back();
        if (package != installed.end() && counts(package->second) && found.insert(package->first).second)
            std::ranges::copy(package->second.depends, std::back_inserter(open));
    }
    return found;
}

// dpkg gives a file its owner by name. Without that account it uses the number, which may be somebody else's there.
void add_owners_of_packages(Names const& packages, std::vector<procedures::NeededAccount>& accounts) {
    PathFacts owners;
    for (std::string const& package : packages)
        for (std::string const& path : machine::package_manager().files(package))
            if (struct stat status{}; ::lstat(path.c_str(), &status) == 0) {
                if (status.st_uid != 0) owners.users.insert(status.st_uid);
                if (status.st_gid != 0) owners.groups.insert(status.st_gid);
            }
    for (procedures::NeededAccount const& account : accounts_of_application(owners, {}, {}, false))
        if (std::ranges::none_of(accounts,
                                 [&](auto const& each) { return each.is_group == account.is_group && each.name == account.name; }))
            accounts.insert(account.is_group ? accounts.begin() : accounts.end(), account);
}

void plan_supplied_packages(Protection& protection, Names const& supplied, InstalledVersions const& installed) {
    std::vector<NeededPackage>& packages = protection.equipment.packages;
    std::erase_if(packages, [&supplied](NeededPackage const& each) { return supplied.contains(each.name); });
    for (std::string const& name : supplied)
        packages.push_back({name, installed.at(name).version, value_or_stop(machine::record_of_package(name))});
    add_owners_of_packages(supplied, protection.equipment.accounts);
    protection.surroundings.supplied.assign(supplied.begin(), supplied.end());
}

void plan_repository(Protection& protection, machine::VendorRepository const& repository, Texts const& without) {
    std::string const entry =
        fmt::format("{}repository:{}", setting_prefix, std::filesystem::path(repository.file).stem().string());
    if (std::ranges::count(without, entry) > 0) return;
    if (repository.obstacle.empty())
        return protection.surroundings.repositories.push_back(
            {entry, repository.file, repository.addresses, repository.companions});
    protection.plan.notes.push_back(fmt::format(
        "{} gets no updates of {} until you add the repository in {} there yourself, because {}.", protection.surroundings.peer,
        listed(Texts(repository.packages.begin(), repository.packages.end())), repository.file, repository.obstacle));
}

// Returns whether any package comes from this node.
bool plan_supply(procedures::MachinePair& pair, Protection& protection, Texts const& without, bool lacks_versions) {
    Texts wanted;
    for (NeededPackage const& each : protection.equipment.packages) wanted.push_back(each.name);
    auto const repositories = value_or_stop(machine::repositories_of(wanted));
    if (!lacks_versions && repositories.empty()) return false;
    InstalledVersions const installed = value_or_stop(machine::installed_versions());
    procedures::FindOffers question;
    if (lacks_versions)
        std::ranges::copy(dependency_closure(wanted, installed, [](auto const&) { return true; }),
                          std::back_inserter(question.packages));
    for (machine::VendorRepository const& each : repositories) {
        question.repositories.push_back(each.file);
        if (each.address.find_first_of("@?") == std::string::npos) question.repositories.push_back(each.address);
    }
    procedures::FindOffers::Reply found;
    if (pair.attempt([&] { found = pair.nodes[1]->perform(question); })) return false;
    for (machine::VendorRepository const& each : repositories)
        if (std::ranges::count(found.repositories, each.file) + std::ranges::count(found.repositories, each.address) == 0)
            plan_repository(protection, each, without);
    Names of_vendors;
    for (machine::VendorRepository& each : value_or_stop(machine::repositories_of(question.packages)))
        of_vendors.merge(each.packages);
    Names const supplied = lacks_versions ? packages_to_supply(wanted, installed, of_vendors, found) : Names();
    plan_supplied_packages(protection, supplied, installed);
    return !supplied.empty();
}

// Links are followed, because a key may be one.
void send_files(procedures::Machine& peer, std::string const& directory, Texts const& paths) {
    machine::PackageFolder const folder;
    std::string const path = value_or_stop(folder.path()) + "/archive.tar";
    Texts command{"tar", "--dereference", "--hard-dereference", "--no-recursion", "-cf", path, "-C", directory};
    for (std::string const& each : paths) command.push_back("./" + std::filesystem::path(each).relative_path().string());
    value_or_stop(os::output_of(command, {.timeout = std::chrono::hours(1), .searches_path = false}));
    UniqueFd const archive(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    send_archive(peer, archive.get());
}

void send_packages(procedures::MachinePair& pair, Protection const& protection) {
    Texts versions, files;
    for (NeededPackage const& each : protection.equipment.packages) {
        if (!each.record) continue;
        versions.push_back(machine::package_manager().with_version(each.name, each.version));
        files.push_back(each.name + ".deb");
    }
    if (versions.empty()) return;
    std::string const names = listed(protection.surroundings.supplied);
    pair.say(fmt::format("Copying {} to {}", names, pair.nodes[1]->name));
    machine::PackageFolder const folder;
    std::string const directory = value_or_stop(folder.path());
    if (auto const packed = machine::pack_packages(directory, versions); !packed)
        throw Stop{exit_failed,
                   fmt::format("{} cannot be packed in /var/tmp ({}). Correct that, or install the vendor's files on {}", names,
                               packed.error(), pair.nodes[1]->name)};
    send_files(*pair.nodes[1], directory, files);
}

// "snap", "flatpak" or nothing.
std::string foreign_format_of(std::string const& path) {
    if (path == "/usr/bin/snap" || lies_within(path, "/snap") || lies_within(path, "/var/lib/snapd")) return "snap";
    return path == "/usr/bin/flatpak" || lies_within(path, "/var/lib/flatpak") ? "flatpak" : "";
}

std::string foreign_format_of_unit(std::string const& unit) {
    if (unit.starts_with("snap.")) return "snap";
    auto const command = systemctl::property(unit, "ExecStart");
    for (std::string const& word : machine::words_between(command ? *command : "", " =;"))
        if (std::string format = foreign_format_of(word); !format.empty()) return format;
    return {};
}

// An earlier version installed the application's own packages without their answers.
void send_answers(procedures::MachinePair& pair, Protection const& protection) {
    Names packages = protection.facts.own_packages;
    packages.insert(protection.surroundings.equipment.installed.begin(), protection.surroundings.equipment.installed.end());
    procedures::StoreAnswers const action{answers_for_peer(packages)};
    if (!action.answers.empty()) pair.nodes[1]->perform(action);
}

bool has_unpacked_all(procedures::MachinePair& pair, Protection const& protection) {
    procedures::DescribeParts question;
    for (procedures::NeededPackage const& each : protection.equipment.packages)
        question.names.push_back(std::string(package_prefix) + each.name);
    Texts versions;
    return !pair.attempt([&] { versions = pair.nodes[1]->perform(question).states; }) && std::ranges::count(versions, "") == 0;
}

}  // namespace

Names packages_to_supply(Texts wanted, InstalledVersions const& installed, Names const& of_vendors,
                         procedures::FindOffers::Reply const& peer) {
    return dependency_closure(std::move(wanted), installed, [&](machine::PackageVersion const& own) {
        auto const suits = [&](procedures::PackageOffer const& offer) {
            return offer.name == own.name &&
                   (offer.version == own.version || (offer.maintainer == own.maintainer && !of_vendors.contains(own.name)));
        };
        return std::ranges::count(peer.installed, own.name) == 0 && std::ranges::none_of(peer.offers, suits);
    });
}

void preview_installation(procedures::MachinePair& pair, Protection& protection, Texts const& without) {
    procedures::PreviewRequirements::Reply& preview = protection.surroundings.equipment;
    auto const ask = [&] { preview = pair.nodes[1]->perform(procedures::PreviewRequirements{protection.equipment}); };
    auto failure = pair.attempt(ask);
    bool const is_debian = machine::distribution_family() == layouts::Family::debian;
    if (is_debian && !failure) follow_own_choices(pair, protection);
    bool const lacks_versions =
        failure || std::ranges::find_first_of(preview.other_versions, preview.installed) != preview.other_versions.end();
    if (is_debian && plan_supply(pair, protection, without, lacks_versions)) {
        failure = pair.attempt(ask);
        if (!failure) follow_own_choices(pair, protection);
    }
    if (failure) throw data_refusal(failure->message);
}

void provision_with_packages(procedures::MachinePair& pair, Protection const& protection,
                             std::function<void()> const& copy_settings) {
    procedures::Machine& peer = *pair.nodes[1];
    send_answers(pair, protection);
    send_packages(pair, protection);
    procedures::ProvisionPeer const provision{protection.equipment};
    if (auto const failure = pair.attempt([&] { peer.perform(provision); })) {
        bool const has_settings = !protection.plan.files.empty() || protection.equipment.copied_settings.has_value();
        if (!protection.installs() || !has_settings || !has_unpacked_all(pair, protection)) throw Stop{*failure};
        pair.say("The installation did not finish. Trying again with the application's settings");
        if (pair.attempt(copy_settings)) throw Stop{*failure};
        send_packages(pair, protection);
        peer.perform(provision);
    }
    // The application runs without its repository, so a failure does not stop the command.
    for (PlannedRepository const& each : protection.surroundings.repositories) {
        auto const failure = pair.attempt([&] {
            Texts files = each.companions;
            files.push_back(each.file);
            send_files(peer, "/", files);
            peer.perform(procedures::AddRepository{each.file});
        });
        if (failure)
            pair.warn(
                fmt::format("The repository in {} was not added on {}, which gets no updates from it: {}. Correct that, and "
                            "repeat the command, or add '--without {}'.",
                            each.file, peer.name, trim_end(failure->message, ". \n"), each.entry));
    }
}

void exclude_foreign_software(Facts& facts, Spec const& spec) {
    for (UnitFacts const& unit : facts.units) {
        std::string const format = group_of_unit(spec, unit.name) == nullptr ? foreign_format_of_unit(unit.name) : "";
        if (format.empty()) continue;
        if (!unit.reason.empty()) report_avoidable(unit.name);
        throw data_refusal(fmt::format(
            "{0} runs a {1}, which this command cannot carry to the other node. Install the {1} there, and use 'clusterctl add "
            "service' and 'clusterctl add data'{2}",
            unit.name, format, unit.reason.empty() ? "" : fmt::format(". Or add '--without {}'", unit.name)));
    }
    std::erase_if(facts.paths, [&facts](auto const& entry) {
        std::string const format = entry.second.is_wanted ? "" : foreign_format_of(entry.first);
        if (!format.empty() && entry.second.clue >= Clue::used)
            facts.doubts.emplace_back(entry.first,
                                      fmt::format("it belongs to a {}, which you must install on the other node yourself", format));
        return !format.empty();
    });
}

}  // namespace clusterd::tool::protect
