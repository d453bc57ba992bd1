#include "clusterd/features/standby/job/clients/share_list.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/text/characters.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <map>

namespace clusterd::clients {
namespace {

constexpr std::size_t longest_samba_text = 1U << 20U;

using ShareParameters = std::map<std::string, std::string>;

std::map<std::string, ShareParameters> sections_of_samba(std::string_view text) {
    static ShareParameters const synonyms{{"directory", "path"}, {"group", "force group"}, {"vfs object", "vfs objects"}};
    std::map<std::string, ShareParameters> sections;
    std::string section = "global";
    for (std::string_view line : split_lines(text.substr(0, longest_samba_text))) {
        line = trim(line);
        std::size_t const equals = line.find('=');
        if (line.starts_with('[')) section = line.substr(1, line.find(']') - 1).substr(0, 255);
        if (equals == std::string_view::npos || line.find_first_of("[#;") == 0) continue;
        std::string const parameter = ascii_lower(trim(line.substr(0, equals)));
        sections[section][synonyms.contains(parameter) ? synonyms.at(parameter) : parameter] =
            trim(line.substr(equals + 1), " \t\"");
    }
    return sections;
}

std::string share_parameter(ShareParameters const& section, std::string const& name) {
    return section.contains(name) ? section.at(name) : "";
}

bool excuses_directory(ShareParameters const& section) {
    return std::ranges::any_of(section, [](auto const& parameter) {
        std::string const& name = parameter.first;
        std::string const value = ascii_lower(parameter.second);
        if (name == "printable") return value == "yes";
        if (name == "vfs objects") return value.find("ceph") != std::string::npos || value.find("gluster") != std::string::npos;
        return !value.empty() && (name.ends_with("preexec") || name == "msdfs proxy");
    });
}

bool has_own_accounts_only(ShareParameters const& global) {
    std::string const security = ascii_lower(share_parameter(global, "security"));
    std::string const role = ascii_lower(share_parameter(global, "server role"));
    return security != "ads" && security != "domain" && (role.empty() || role == "auto" || role.starts_with("standalone"));
}

// Samba gives capitals, spaces and other signs a meaning of its own.
bool is_plain_samba_name(std::string_view name) {
    return !name.empty() && !name.starts_with('-') &&
           name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.-") == std::string_view::npos;
}

}  // namespace

std::vector<ShareNeed> needs_of_shares(std::string_view text) {
    auto sections = sections_of_samba(text);
    bool const needs_directories = !excuses_directory(sections["global"]);
    bool const needs_accounts = has_own_accounts_only(sections["global"]);
    std::vector<ShareNeed> needs;
    for (auto const& [share, section] : sections) {
        if (ascii_lower(share_parameter(section, "available")) == "no") continue;
        std::string const path = share_parameter(section, "path");
        bool const needs_directory = needs_directories && share != "global" && !excuses_directory(section);
        if (needs_directory && path.starts_with('/') && path.find('%') == std::string::npos)
            needs.push_back({share, ShareNeed::Kind::directory, path});
        std::string modules = share_parameter(section, "vfs objects");
        std::ranges::replace(modules, ',', ' ');
        for (std::string const& each : split_blanks(modules))
            if (std::string const name = each.substr(0, each.find(':')); is_plain_samba_name(name))
                needs.push_back({share, ShareNeed::Kind::module, name});
        if (std::string const user = share_parameter(section, "force user"); needs_accounts && is_plain_samba_name(user))
            needs.push_back({share, ShareNeed::Kind::user, user});
        if (std::string const group(trim(share_parameter(section, "force group"), "+"));
            needs_accounts && is_plain_samba_name(group))
            needs.push_back({share, ShareNeed::Kind::group, group});
    }
    return needs;
}

SambaModules modules_of_samba(std::string_view text) {
    constexpr std::string_view label = "MODULESDIR:", prefix = "vfs_";
    SambaModules modules;
    for (std::string_view const line : split_lines(text.substr(0, longest_samba_text))) {
        if (trim(line).starts_with(label)) modules.directory = std::string(trim(trim(line).substr(label.size()))) + "/vfs";
        for (std::string const& word : split_blanks(line))
            if (word.starts_with(prefix)) modules.built_in.insert(word.substr(prefix.size()));
    }
    return modules;
}

}  // namespace clusterd::clients
