#include "clusterd/features/protect/machine/ways.hpp"

#include "clusterd/features/protect/machine/bystanders.hpp"
#include "clusterd/features/protect/machine/homes.hpp"
#include "clusterd/features/protect/machine/mail_agent.hpp"
#include "clusterd/features/protect/machine/trust_stores.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <sys/stat.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::applications {
namespace {

constexpr std::size_t most_links_on_a_way = 40;

bool only_root_writes_in(std::string const& directory) {
    struct stat status{};
    return ::stat((directory + "/").c_str(), &status) == 0 && status.st_uid == 0 && (status.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

// Returns the states by name, and adds the paths that show a change.
std::map<std::string, std::string> states_of_services(Texts const& names, Names& watched) {
    std::map<std::string, std::string> states;
    for (std::string const& name : names)
        if (name.starts_with(procedures::unit_prefix)) {
            std::string const unit = name.substr(std::string_view(procedures::unit_prefix).size());
            watched.insert(sign_of_unit(unit));
            states[name] = state_of_unit(unit);
        }
    if (std::ranges::none_of(names, [](std::string const& name) { return name.starts_with(procedures::mail_entry); }))
        return states;
    watched.insert({"/usr/sbin/sendmail", "/etc/postfix/main.cf", "/etc/exim4/update-exim4.conf.conf", "/etc/msmtprc"});
    for (char const* const unit : {"postfix@-.service", "postfix.service", "exim4.service", "exim.service"})
        watched.insert(sign_of_unit(unit));
    auto const agent = find_mail_agent({});
    states[procedures::mail_entry] = state_of_mail(agent);
    states[procedures::mail_kind_entry] = agent ? agent->kind : "";
    states[procedures::forwarding_entry] = agent && agent->forwards ? procedures::running_state : procedures::missing_state;
    return states;
}

}  // namespace

Way way_to(std::string const& path, std::function<bool(std::string const&)> const& is_unseen) {
    Way way;
    Texts rest = machine::words_between(path, "/");
    std::ranges::reverse(rest);
    std::string walked;
    struct stat status{};
    bool is_seen = true;
    while (!rest.empty()) {
        std::string const name = std::move(rest.back());
        rest.pop_back();
        if (name == "..") walked.erase(std::min(walked.rfind('/'), walked.size()));
        if (name == "." || name == "..") continue;
        std::string const directory = walked;
        walked += "/" + name;
        is_seen = !is_unseen || !is_unseen(walked);
        if (is_seen && ::lstat(walked.c_str(), &status) != 0) return way;
        if (!is_seen || !S_ISLNK(status.st_mode)) continue;
        std::error_code error;
        std::string const target = std::filesystem::read_symlink(walked, error);
        if (error || way.links.size() == most_links_on_a_way) return way;
        way.links.push_back(walked);
        if (status.st_uid != 0 && !only_root_writes_in(directory)) way.makers.insert(status.st_uid);
        Texts const names = machine::words_between(target, "/");
        rest.insert(rest.end(), names.rbegin(), names.rend());
        walked = target.starts_with('/') ? "" : directory;
    }
    way.end = walked.empty() ? "/" : walked;
    way.is_trusted = way.makers.empty() ||
                     (is_seen && ::lstat(way.end.c_str(), &status) == 0 && way.makers == std::set<std::uint32_t>{status.st_uid});
    return way;
}

Texts directories_of_usual_links() {
    return {"/opt",           "/srv",     "/var/www", "/var/lib",       "/usr/local",
            "/usr/local/bin", "/usr/bin", "/home",    "/usr/local/etc", "/usr/local/sbin"};
}

Texts usual_links() {
    Texts links, directories = directories_of_usual_links();
    directories.insert(directories.end(), {"/", "/etc"});
    for (std::string const& directory : directories)
        for (auto const& entry : unit_files::entries_of_directory(directory))
            if (std::error_code error; std::filesystem::is_symlink(entry, error)) links.push_back(entry);
    return links;
}

std::string state_of_path(std::string const& path, bool with_digest) {
    struct stat status{};
    std::error_code error;
    if (::lstat(path.c_str(), &status) != 0) return {};
    if (S_ISLNK(status.st_mode)) return link_state + std::filesystem::read_symlink(path, error).string();
    if (S_ISDIR(status.st_mode)) return directory_state;
    if (!S_ISREG(status.st_mode)) return "special file";
    return with_digest ? fmt::format("{} {}", file_state, machine::listed_digest(path)) : file_state;
}

procedures::DescribeParts::Reply describe_parts(procedures::DescribeParts const& action) {
    procedures::DescribeParts::Reply reply{.administrators_homes = administrators_homes()};
    Names watched{machine::package_manager().traits.database};
    for (std::string const& name : action.names)
        if (name.starts_with('/')) watched.insert(std::filesystem::path(name).parent_path());
    Names trusted;
    if (std::ranges::any_of(action.names, [](std::string const& name) { return name.starts_with(certificate_prefix); })) {
        trusted = trusted_certificates();
        watched.insert(trust_store_paths.begin(), trust_store_paths.end());
    }
    auto const services = states_of_services(action.names, watched);
    for (std::string const& path : watched) reply.stamp += machine::stamp_of(path);
    reply.watched.assign(watched.begin(), watched.end());
    auto const is_package = [](std::string const& name) { return name.starts_with(package_prefix); };
    std::map<std::string, machine::Package> installed;
    if (std::ranges::any_of(action.names, is_package)) {
        installed = machine::package_manager().installed();
        if (installed.empty()) throw procedures::Stop{procedures::exit_failed, "the package manager lists no packages"};
    }
    Names const hashed(action.hashed.begin(), action.hashed.end());
    for (std::string const& name : action.names) {
        auto const package = is_package(name) ? installed.find(name.substr(package_prefix.size())) : installed.end();
        if (name.starts_with('/'))
            reply.states.push_back(state_of_path(name, hashed.contains(name)));
        else if (services.contains(name))
            reply.states.push_back(services.at(name));
        else if (trusted.contains(name))
            reply.states.emplace_back(trusted_state);
        else
            reply.states.push_back(package == installed.end() ? "" : package->second.version);
    }
    return reply;
}

}  // namespace clusterd::applications
