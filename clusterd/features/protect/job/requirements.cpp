#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/job/actions.hpp"
#include "clusterd/features/protect/job/needed_places.hpp"
#include "clusterd/features/protect/job/packages.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/machine/mail_agent.hpp"
#include "clusterd/features/protect/machine/ways.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/account_marks.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/platform/os/own_service.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/unit_aliases.hpp"
#include "clusterd/wire/actions/applications.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <grp.h>
#include <pwd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::procedures {
namespace {

bool account_exists(NeededAccount const& account) {
    return account.is_group ? ::getgrnam(account.name.c_str()) != nullptr : ::getpwnam(account.name.c_str()) != nullptr;
}

bool is_id_taken(bool is_group, std::int64_t id) {
    return is_group ? ::getgrgid(static_cast<gid_t>(id)) != nullptr : ::getpwuid(static_cast<uid_t>(id)) != nullptr;
}

// It gets the same ID if that is free. A user gets no password.
void create_account(NeededAccount const& account) {
    std::int64_t id = account.id;
    if (id >= 1000 && is_id_taken(account.is_group, id))
        for (id = os::first_spare_id; is_id_taken(account.is_group, id);) ++id;
    Texts command{account.is_group ? "groupadd" : "useradd"};
    if (account.id < 1000) command.emplace_back("--system");
    if (!is_id_taken(account.is_group, id)) command.push_back(fmt::format("--{}id={}", account.is_group ? 'g' : 'u', id));
    if (!account.is_group)
        command =
            followed_by(command, {"--no-create-home", "--home-dir=" + account.home, "--shell=" + account.shell,
                                  "--gid=" + account.groups.at(0), fmt::format("--groups={}", fmt::join(account.groups, ","))});
    value_or_stop(os::output_of(followed_by(command, {"--", account.name}), installation_tool));
}

// The further groups of an existing user that it is not in here.
Texts missing_memberships(NeededAccount const& account) {
    if (account.is_group || account.groups.size() < 2 || !account_exists(account)) return {};
    Texts const present =
        machine::words_between(value_or_stop(os::output_of({"id", "-Gn", "--", account.name}, installation_tool)), " \n");
    Texts missing(account.groups.begin() + 1, account.groups.end());
    std::erase_if(missing, [&present](std::string const& group) { return std::ranges::count(present, group) > 0; });
    return missing;
}

PreviewRequirements::Reply preview_requirements(PreviewRequirements const& action) {
    PreviewRequirements::Reply preview = preview_packages(action.equipment.packages);
    for (NeededAccount const& account : action.equipment.accounts)
        if (!account_exists(account) && std::ranges::count(preview.accounts, account.name) == 0)
            preview.accounts.push_back(account.name);
    for (NeededAccount const& account : action.equipment.accounts)
        if (!account_exists(account) && account.id >= 1000 && is_id_taken(account.is_group, account.id) &&
            std::ranges::count(preview.other_ids, account.name) == 0)
            preview.other_ids.push_back(account.name);
    for (NeededAccount const& account : action.equipment.accounts)
        for (std::string const& group : missing_memberships(account)) preview.memberships.push_back(account.name + " to " + group);
    for (std::string const& unit : action.equipment.units)
        if (value_or_stop(systemctl::property(unit, "ActiveState")) == "active") preview.running.push_back(unit);
    return preview;
}

void require_system_service() {
    if (!os::is_system_service()) throw Stop{exit_failed, "clusterd does not run as clusterd.service"};
}

void adopt_mail_settings(AdoptMailSettings const& action) {
    require_system_service();
    auto const failure = failure_from(
        [&] { applications::run_mail_script({"adopt", incoming_archive(), action.keeps_reach ? "same" : "loopback"}); });
    std::filesystem::remove(incoming_archive());
    if (failure) throw Stop{*failure};
}

// The addresses become words of a script.
void forward_mail(ForwardMail const& action) {
    require_system_service();
    if (action.server.empty()) return applications::run_mail_script({"release"});
    applications::run_mail_script({"forward", format_address(value_or_stop(parse_address(action.server))),
                                   format_address(value_or_stop(parse_address(action.source)))});
}

void provision_node(ProvisionPeer const& action) {
    require_system_service();
    PeerRequirements const& equipment = action.equipment;
    for (NeededAccount const& account : equipment.accounts)
        if (!account_exists(account)) create_account(account);
    install_packages(equipment);
    for (NeededAccount const& account : equipment.accounts)
        for (std::string const& group : missing_memberships(account))
            value_or_stop(os::output_of({"usermod", "--append", "--groups=" + group, "--", account.name}, installation_tool));
    for (NeededPlace const& place : equipment.places) create_place(place);
    for (std::string const& directory : equipment.directories) std::filesystem::create_directories(directory);
    for (NeededLink const& link : equipment.links.value_or(std::vector<NeededLink>())) create_link(link);
    for (std::string const& unit : equipment.units) {
        if (os::is_kept_unit(unit)) continue;
        unit_files::keep_aliases(unit);
        bool const has_init_script = layouts::is_init_script(value_or_stop(systemctl::property(unit, "SourcePath")));
        if (has_init_script || value_or_stop(systemctl::property(unit, "UnitFileState")) == "enabled")
            value_or_stop(systemctl::order({"disable", "--no-reload", "--", unit}, installation_tool.timeout));
        if (value_or_stop(systemctl::property(unit, "ActiveState")) != "inactive")
            value_or_stop(systemctl::order({"stop", "--", unit}, installation_tool.timeout));
    }
    for (std::string const& unit : equipment.helpers)
        value_or_stop(systemctl::order({"enable", "--now", "--", unit}, installation_tool.timeout));
}

}  // namespace

void offer_requirement_actions(Performer& performer) {
    performer.offer<PreviewRequirements>(preview_requirements);
    performer.offer<ProvisionPeer>(provision_node);
    performer.offer<DescribeParts>(applications::describe_parts);
    performer.offer<FindOffers>(find_offers);
    performer.offer<AddRepository>([](AddRepository const& action) {
        require_system_service();
        add_repository(action);
    });
    performer.offer<StoreAnswers>([](StoreAnswers const& action) {
        require_system_service();
        store_answers(action.answers);
    });
    performer.offer<AdoptMailSettings>(adopt_mail_settings);
    performer.offer<ForwardMail>(forward_mail);
    performer.offer<ReleaseJobs>([](auto const& action) { applications::release_cron_jobs(action.unit); });
    performer.offer<ReloadUnitFiles>(
        [](ReloadUnitFiles const&) { value_or_stop(systemctl::order({"daemon-reload"}, installation_tool.timeout)); });
}

}  // namespace clusterd::procedures
