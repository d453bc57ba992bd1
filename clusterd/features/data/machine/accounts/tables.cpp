#include "clusterd/features/data/machine/accounts/tables.hpp"

#include "clusterd/core/model/text.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace clusterd::accounts {
namespace {

constexpr auto administrators_groups = std::to_array<std::string_view>({"root", "sudo", "wheel", "admin"});
// These usually have a system ID, but not if an administrator has created them.
constexpr auto powerful_groups =
    std::to_array<std::string_view>({"adm", "shadow", "disk", "docker", "lxd", "incus-admin", "libvirt", "kvm"});

std::vector<std::string_view> fields_of(std::string_view line, std::string_view separators) {
    std::vector<std::string_view> fields;
    for (std::size_t end = 0; end != std::string_view::npos; line.remove_prefix(std::min(end + 1, line.size()))) {
        end = line.find_first_of(separators);
        fields.push_back(line.substr(0, end));
    }
    return fields;
}

void take_password(LocalUser& user, std::string_view field) {
    using enum LocalUser::Password;
    std::string_view const rest = field.substr(std::min(field.find_first_not_of('!'), field.size()));
    user.is_locked = field.starts_with('!') && !rest.empty();
    user.password = rest == "*" ? none : usable;
    if (rest.empty() && !field.empty()) user.password = never_set;
}

bool grants_sudo(Tables const& tables, std::string const& group, std::int64_t id) {
    return std::ranges::count(administrators_groups, group) > 0 || tables.sudoers.contains("%" + group) ||
           tables.sudoers.contains("%#" + std::to_string(id));
}

// A # before a digit begins an ID.
std::string_view without_comment(std::string_view line) {
    for (std::size_t at = line.find('#'); at != std::string_view::npos; at = line.find('#', at + 1))
        if (at + 1 == line.size() || std::isdigit(static_cast<unsigned char>(line[at + 1])) == 0) return line.substr(0, at);
    return line;
}

void take_sudoers_line(Sudoers& found, std::string_view line) {
    std::string_view const first = line.substr(0, line.find_first_of(" \t"));
    std::string const rest(trim(line.substr(first.size()), " \t\""));
    if (first == "@include" || first == "#include") return found.files.push_back(rest);
    if (first == "@includedir" || first == "#includedir") return found.directories.push_back(rest);
    if (first.starts_with("Defaults") || (first.ends_with("_Alias") && first != "User_Alias")) return;
    line = without_comment(line);
    for (std::string_view const word : fields_of(first == "User_Alias" ? line : line.substr(0, line.find('=')), " \t,=:\""))
        if (!word.empty()) found.names.emplace(word);
}

}  // namespace

bool LocalUser::has_shell() const {
    return !shell.starts_with("/nonexistent/") && !shell.ends_with("/nologin") && !shell.ends_with("/false");
}

bool Tables::is_privileged_group(std::string const& name, std::int64_t id) const {
    return !is_ordinary_id(id) || grants_sudo(*this, name, id) || std::ranges::count(powerful_groups, name) > 0 ||
           name.starts_with("clusterd");
}

bool Tables::is_privileged_user(std::string const& name, std::int64_t id) const {
    if (!is_ordinary_id(id) || sudoers.contains(name) || sudoers.contains("#" + std::to_string(id))) return true;
    auto const user = users.find(name);
    return std::ranges::any_of(groups, [&](auto const& entry) {
        bool const is_member =
            entry.second.members.contains(name) || (user != users.end() && user->second.group_id == entry.second.id);
        return is_member && grants_sudo(*this, entry.first, entry.second.id);
    });
}

bool Tables::is_privileged(Key const& account, std::int64_t id) const {
    if (!account.is_of_group()) return is_privileged_user(account.name, id);
    auto const user = users.find(account.name);
    return is_privileged_group(account.name, id) ||
           (user != users.end() && user->second.group_id == id && is_privileged_user(account.name, user->second.id));
}

std::int64_t Tables::id_of(Key const& account) const {
    if (account.is_of_group()) return groups.contains(account.name) ? groups.at(account.name).id : -1;
    return users.contains(account.name) ? users.at(account.name).id : -1;
}

std::string Tables::holder_of(bool is_group, std::int64_t id) const {
    auto const name_in = [id](auto const& table) {
        auto const found = std::ranges::find_if(table, [id](auto const& entry) { return entry.second.id == id; });
        return found == table.end() ? std::string() : found->first;
    };
    return is_group ? name_in(groups) : name_in(users);
}

Tables parse_tables(std::string_view passwd, std::string_view group, std::string_view shadow) {
    Tables tables;
    for (std::string_view const line : split_lines(passwd)) {
        auto const fields = fields_of(line, ":");
        if (fields.size() != 7) continue;
        LocalUser user{number_in(fields[2]).value_or(-1), number_in(fields[3]).value_or(-1), std::string(fields[5]),
                       std::string(fields[6])};
        take_password(user, fields[1]);
        user.lacks_shadow = fields[1] == "x";
        if (user.id >= 0) tables.users.try_emplace(std::string(fields[0]), std::move(user));
    }
    for (std::string_view const line : split_lines(shadow)) {
        auto const fields = fields_of(line, ":");
        auto const user = tables.users.find(std::string(fields[0]));
        if (fields.size() < 8 || user == tables.users.end()) continue;
        take_password(user->second, fields[1]);
        user->second.lacks_shadow = false;
        user->second.expires = number_in(fields[7]).value_or(-1);
    }
    for (std::string_view const line : split_lines(group)) {
        auto const fields = fields_of(line, ":");
        if (fields.size() != 4) continue;
        LocalGroup entry{number_in(fields[2]).value_or(-1)};
        for (std::string_view const member : fields_of(fields[3], ", "))
            if (!member.empty()) entry.members.emplace(member);
        if (entry.id >= 0) tables.groups.try_emplace(std::string(fields[0]), std::move(entry));
    }
    return tables;
}

Sudoers parse_sudoers(std::string_view text) {
    Sudoers found;
    std::string joined;
    for (std::string_view const line : split_lines(text)) {
        bool const continues = line.ends_with('\\') && without_comment(line) == line;
        joined += continues ? line.substr(0, line.size() - 1) : line;
        if (continues) continue;
        take_sudoers_line(found, trim(joined));
        joined.clear();
    }
    take_sudoers_line(found, trim(joined));
    return found;
}

Record facts_of(Tables const& tables) {
    Record facts;
    auto const add = [&facts](Key const& key, std::string const& value) {
        return is_valid(key, value) && facts.try_emplace(key, Fact{value}).second;
    };
    std::map<std::int64_t, std::string> group_names;
    for (auto const& [name, group] : tables.groups) group_names.try_emplace(group.id, name);
    for (auto const& [name, user] : tables.users) {
        if (!add({Kind::uid, name}, std::to_string(user.id))) continue;
        add({Kind::primary, name}, group_names[user.group_id]);
        add({Kind::home, name}, user.home);
        if (user.lacks_shadow) continue;
        add({Kind::locked, name}, user.is_locked ? "1" : "0");
        add({Kind::expires, name}, std::to_string(user.expires));
    }
    for (auto const& [name, group] : tables.groups) {
        if (!add({Kind::gid, name}, std::to_string(group.id))) continue;
        for (std::string const& member : group.members)
            if (facts.contains({Kind::uid, member})) add({Kind::member, member, name}, "1");
    }
    return facts;
}

}  // namespace clusterd::accounts
