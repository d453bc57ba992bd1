#include "clusterd/features/protect/machine/named_accounts.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/account_marks.hpp"
#include "config/profiles/profile.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <cctype>

namespace clusterd::applications {
namespace {

constexpr std::size_t most_searched_bytes = 8U << 20U;  // For each path.

bool is_personal_id(std::int64_t id) {
    return id >= 1000 && id < 60000;
}

bool is_administrative_group(std::string const& name) {
    return matches_any({"root", "sudo", "wheel", "admin", "adm", "shadow", "disk", "docker", "lxd", "libvirt", "clusterd*"}, name);
}

struct LocalAccount {
    std::uint32_t id = 0;
    Texts members = {};  // Those of a group.
    std::uint32_t primary_group = 0;
};

// The accounts of a directory service are not in these files, and the other node gets them from there.
std::map<std::string, LocalAccount> accounts_in_file(std::string const& path, bool has_groups) {
    std::map<std::string, LocalAccount> accounts;
    auto const number = [](std::string const& text) {
        auto const parsed = parse_integer(text);
        return parsed ? static_cast<std::uint32_t>(*parsed) : 0;
    };
    for (std::string const& line : machine::words_between(machine::text_of_file(path), "\n")) {
        Texts const fields = machine::words_between(line, ":");
        if (fields.size() < 3 || number(fields[2]) == 0) continue;
        std::string const fourth = fields.size() > 3 ? fields[3] : "";
        accounts[fields[0]] = has_groups ? LocalAccount{number(fields[2]), machine::words_between(fourth, ",")}
                                         : LocalAccount{number(fields[2]), {}, number(fourth)};
    }
    return accounts;
}

// The text may be binary, such as Samba's database of passwords.
template <class Visitor>
void for_each_account_name(std::string_view text, Visitor const& visit) {
    auto const is_part = [](unsigned char each) { return std::isalnum(each) != 0 || each == '_' || each == '-' || each == '.'; };
    for (auto const* begin = text.begin(); (begin = std::find_if(begin, text.end(), is_part)) != text.end();) {
        auto const* const end = std::find_if_not(begin, text.end(), is_part);
        visit(std::string(begin, end));
        begin = end;
    }
}

std::string without_xml_comments(std::string text) {
    for (std::size_t begin = text.find("<!--"); begin != std::string::npos; begin = text.find("<!--", begin))
        text.erase(begin, std::min(text.find("-->", begin), text.size()) - begin);
    return text;
}

class AccountSearch {
public:
    AccountSearch(PathFacts& found, bool serves_people) : found_(found), serves_people_(serves_people) {}

    void search(std::string const& path) {
        // A mail server delivers to every person, also before the first message.
        if (path == "/var/mail")
            for (auto const& entry : users_) add_person(entry.first);
        PathFacts unused;
        std::size_t searched = 0;
        for (std::string const& file : examine_tree(path, {}, unused).files) {
            std::string const text = machine::text_of_file(file);
            bool const has_commands =
                file.starts_with("/etc/cron") || (text.starts_with("#!") && text.substr(0, text.find('\n')).ends_with("sh"));
            if (zone_of(file) == Zone::settings && text.find('\0') == std::string::npos) {
                std::string const settings = without_xml_comments(text);
                for (std::string_view const line : split_lines(settings))
                    search_setting(trim(line), serves_people_ || has_commands);
            } else if (serves_people_ || has_commands) {
                for_each_account_name(text, [this](std::string const& name) { add_person(name); });
            }
            if ((searched += text.size()) > most_searched_bytes) return;
        }
    }

private:
    void add_person(std::string const& name) {
        if (auto const user = users_.find(name); user != users_.end() && is_personal_id(user->second.id))
            found_.users.insert(user->second.id);
    }

    void add_group(LocalAccount const& group) {
        found_.groups.insert(group.id);
        for (std::string const& member : group.members) add_person(member);
        for (auto const& [name, user] : users_)
            if (user.primary_group == group.id) add_person(name);
    }

    // System accounts and groups have everyday names, so they count only in the value of a setting that is about accounts.
    void search_setting(std::string_view line, bool may_name_people) {
        if (matches_any({"#*", ";*", "//*", "/\\**", "\\* *"}, std::string(line))) return;
        if (may_name_people) for_each_account_name(line, [this](std::string const& name) { add_person(name); });
        std::size_t const end = line.find('=') != std::string_view::npos ? line.find('=') : line.find_first_of(" \t:");
        bool const is_about_accounts =
            matches_any({"*[Uu]ser*", "*[Gg]roup*", "*[ug]id", "*[ug]id *", "*[Oo]wner*"}, std::string(line.substr(0, end)));
        for_each_account_name(line.substr(std::min(end, line.size())), [&](std::string const& name) {
            if (is_about_accounts && users_.contains(name)) found_.users.insert(users_.at(name).id);
            bool const is_marked =
                line.find("@" + name) != std::string_view::npos || line.find("+" + name) != std::string_view::npos;
            if ((is_about_accounts || is_marked) && groups_.contains(name)) add_group(groups_.at(name));
        });
    }

    PathFacts& found_;
    bool const serves_people_;
    std::map<std::string, LocalAccount> const users_ = accounts_in_file("/etc/passwd", false);
    std::map<std::string, LocalAccount> const groups_ = accounts_in_file("/etc/group", true);
};

}  // namespace

std::vector<procedures::NeededAccount> accounts_of_application(PathFacts owners, Texts const& paths,
                                                               std::set<std::uint32_t> const& process_users, bool serves_people) {
    AccountSearch search(owners, serves_people);
    for (std::string const& path : paths) search.search(path);
    std::vector<procedures::NeededAccount> accounts = accounts_with_ids(owners.users, owners.groups);
    std::erase_if(accounts, [](procedures::NeededAccount const& account) { return account.shell == os::shell_after_removal; });
    for (procedures::NeededAccount& account : accounts) {
        if (account.is_group || !is_personal_id(account.id)) continue;
        Texts& groups = account.groups;
        groups.erase(std::remove_if(groups.begin() + 1, groups.end(), is_administrative_group), groups.end());
        if (!process_users.contains(static_cast<std::uint32_t>(account.id))) account.shell = os::shell_without_login;
    }
    return accounts;
}

}  // namespace clusterd::applications
