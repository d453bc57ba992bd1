#include "clusterd/features/protect/machine/mail_agent.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/plan.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::applications {
namespace {

constexpr os::ProgramOptions mail_script_options{
    .timeout = std::chrono::minutes(3), .max_output = 1U << 20U, .searches_path = false};

std::string mail_script_output(Texts arguments) {
    arguments.insert(arguments.begin(), std::filesystem::path(machine::package_manager_script()).replace_filename("mail-agent"));
    return procedures::value_or_stop(os::output_of(std::move(arguments), mail_script_options));
}

// A command in the aliases, or in a file that they include, may be the only sign of the application.
Names paths_in_mail_settings(MailFacts const& agent) {
    Names paths;
    for (std::string const& file : agent.files) {
        std::string const text = machine::is_dormant(file) ? "" : machine::text_of_file(file);
        if (text.find('\0') == std::string::npos) paths.merge(paths_in(text));
    }
    for (std::string const& path : Names(paths))
        if (file_name_of(path).find("alias") != std::string::npos && !is_on_network_filesystem(path) &&
            state_of_path(path, false) == file_state)
            if (std::string const text = machine::text_of_file(path); text.find('\0') == std::string::npos)
                paths.merge(paths_in(text));
    return paths;
}

bool has_source_of(Names const& packages, std::string const& package, MachineInventory const& inventory) {
    auto const found = inventory.packages.find(package);
    return found != inventory.packages.end() && std::ranges::any_of(packages, [&](std::string const& own) {
               return inventory.packages.contains(own) && inventory.packages.at(own).source == found->second.source;
           });
}

// Such a place holds the mail of any application.
bool is_place_of_all_mail(std::string const& path) {
    return matches_any({"/var/mail*", "/var/spool/mail*", "/home", "/etc/ssl*", "/etc/letsencrypt*", "/etc/pki*"}, path);
}

}  // namespace

std::optional<MailFacts> find_mail_agent(std::map<std::string, machine::Package> const& installed) {
    if (::access("/usr/sbin/sendmail", F_OK) != 0) return std::nullopt;
    std::multimap<std::string, std::string> lines;
    std::string const output = mail_script_output({"describe"});
    for (std::string_view const line : split_lines(output))
        if (std::size_t const blank = line.find(' '); blank != std::string_view::npos)
            lines.emplace(line.substr(0, blank), line.substr(blank + 1));
    auto const value = [&lines](char const* key) { return lines.contains(key) ? lines.find(key)->second : ""; };
    MailFacts agent{.kind = value("kind"),
                    .name = value("name"),
                    .unit = value("unit"),
                    .queue = value("queue"),
                    .route = value("route"),
                    .obstacle = value("obstacle"),
                    .forwards = lines.contains("forwards"),
                    .is_fixed = lines.contains("fixed")};
    Texts extras;
    for (auto const& [key, text] : lines) {
        if (key == "file") agent.files.push_back(text);
        if (key == "extra") extras.push_back(text);
    }
    if (installed.empty()) return agent;
    agent.package = package_of(agent.kind == "msmtp" ? "/usr/sbin/sendmail" : value("program"));
    if (agent.kind == "postfix") agent.package = "postfix";
    for (auto const& [name, package] : installed)
        if (name == agent.package || name == "ca-certificates" || (matches_any(extras, name) && !name.ends_with("-doc")))
            agent.packages.insert(name);
    return agent;
}

std::string state_of_mail(std::optional<MailFacts> const& agent) {
    if (!agent) return procedures::missing_state;
    return agent->queue.empty() || !agent->unit.empty() ? agent->route : procedures::stopped_state;
}

GroupSpec const* group_of_mail(MailFacts const& agent, Spec const& spec) {
    for (char const* const unit : {"postfix@-.service", "postfix.service", "exim4.service", "exim.service"})
        if (GroupSpec const* const group = group_of_unit(spec, unit); group != nullptr && !agent.queue.empty()) return group;
    return nullptr;
}

std::string delivery_to(MailFacts const& agent, Facts const& facts, Names const& own_packages, MachineInventory const& inventory) {
    Names programs;
    for (std::string const& path : paths_in_mail_settings(agent)) {
        if (is_place_of_all_mail(path) || is_on_network_filesystem(path)) continue;
        auto const* const tree = tree_around(facts, path);
        bool const is_in_tree = tree != nullptr && tree->second.clue >= Clue::used && zone_of(tree->first) == Zone::state &&
                                treatment_of(tree->first, tree->second) >= Treatment::files && !is_mail_queue(tree->first);
        if (is_in_tree) return fmt::format("its configuration names {}", tree->first);
        // No package has a link that the alternatives system has made.
        std::error_code error;
        std::string const target = zone_of(path) == Zone::software ? std::filesystem::canonical(path, error).string() : "";
        if (state_of_path(target, false) == file_state && ::access(target.c_str(), X_OK) == 0) programs.insert(target);
    }
    for (auto const& [path, package] : machine::package_manager().owners(programs).value_or(std::map<std::string, std::string>()))
        if (has_source_of(own_packages, package, inventory)) return fmt::format("it delivers mail to {}", path);
    return {};
}

// PHP's mail() runs sendmail without any setting.
bool is_set_to_send_mail(ServiceDescription const& own, FoundPaths const& paths, Facts const& facts) {
    auto const sends = [](std::string const& path) {
        return matches_any({"sendmail", "mail", "mailx", "msmtp", "php*", "libphp*"}, file_name_of(path));
    };
    auto const is_software = [&sends](std::string const& path) { return zone_of(path) == Zone::software && sends(path); };
    auto const names_mailer = [](std::string const& file) {
        std::string const text = machine::text_of_file(file);
        return std::ranges::any_of(split_lines(text), [](std::string_view line) {
            return matches_any({"[!#;/*]*[Ss]endmail*"}, std::string(trim(line)));
        });
    };
    return std::ranges::any_of(own.programs, sends) || std::ranges::any_of(paths.commands(), sends) ||
           std::ranges::any_of(paths.mentioned(), is_software) || std::ranges::any_of(facts.settings_files, names_mailer);
}

void run_mail_script(Texts const& arguments) {
    mail_script_output(arguments);
}

}  // namespace clusterd::applications
