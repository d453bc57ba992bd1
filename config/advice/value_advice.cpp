// See value_advice.hpp.
#include "config/advice/value_advice.hpp"

#include "config/builder/problems.hpp"
#include "config/secrets/secrets.hpp"
#include "config/text/characters.hpp"
#include "config/text/spelling.hpp"
#include "config/text/values.hpp"

#include <algorithm>

namespace clusterd {
namespace {

bool is_word_of(std::string_view words, std::string_view word) {
    return words.find(" " + ascii_lower(word) + " ") != std::string_view::npos;
}

std::optional<std::string> reason_for_filesystem(Attribute const& row, std::string const& value) {
    if (row.name != "type") return std::nullopt;
    if (is_word_of(" gfs gfs2 ocfs2 ", value))
        return "is not supported: a cluster filesystem is mounted on both nodes at once, and needs a lock manager that clusterd "
               "does "
               "not provide. Use ext4 or xfs on the node that owns the group";
    if (is_word_of(" zfs ", value))
        return "is not supported here: import the pool with <zfs pool=\"NAME\">, which mounts its datasets";
    if (is_word_of(" smb smb3 smbfs ", value)) return "is not supported under this name; write cifs";
    if (is_word_of(" nfs3 ", value)) return "is not supported under this name; write nfs, with options=\"vers=3\"";
    if (is_word_of(" ext2 jfs f2fs vfat exfat ntfs tmpfs glusterfs ceph cephfs ", value))
        return "is not supported. For this type, use <ocf agent=\"heartbeat:Filesystem\" protection=\"fence\">";
    return std::nullopt;
}

std::optional<std::string> reason_for_interface(std::string const& value) {
    std::size_t const colon = value.find(':');
    if (colon == std::string::npos || value.find(' ') != std::string::npos || check_name(value.substr(0, colon)))
        return std::nullopt;
    return "isn't a network interface's name but an address label (alias); write " + value.substr(0, colon);
}

std::optional<std::string> reason_for_address(std::string const& value) {
    std::string const host = ascii_lower(value.substr(0, value.find_first_of("/ ")));
    std::size_t const colon = host.find(':');
    if (colon != std::string::npos && parse_address(host.substr(0, colon)) && parse_integer(host.substr(colon + 1)))
        return "includes a port; write only the address here, and the port in the attribute 'port'";
    if (!parse_dns_zone(host) || host.find_first_not_of("0123456789.") == std::string::npos) return std::nullopt;
    return "isn't an IPv4 or IPv6 address. Host names are not looked up, on purpose: the cluster must work while DNS is down. "
           "Write the address ('getent ahosts " +
           host + "' prints the address)";
}

std::optional<std::string> reason_for_prefix(std::string const& value) {
    std::size_t const slash = std::min(value.find('/'), value.size());
    std::string const address = value.substr(0, std::min(slash, value.find('%')));
    if (parse_gateway(address) && value.find('%') != std::string::npos)
        return "has an IPv6 zone (%); remove the zone, and name the interface in the attribute 'interface'";
    if (parse_address(address) && value.find('.', slash) != std::string::npos)
        return "does not end in a valid netmask for this address; write the prefix length, such as /24";
    return std::nullopt;
}

std::optional<std::string> reason_by_kind(Attribute const& row, std::string const& value) {
    switch (row.kind) {
        case AttributeKind::interface:
            return reason_for_interface(value);
        case AttributeKind::address:
        case AttributeKind::gateway:
        case AttributeKind::listen:
            return reason_for_address(value);
        case AttributeKind::addresses:
            for (std::string const& word : split_blanks(value))
                if (auto const reason = reason_for_address(word)) return "has " + quoted(word) + ", which " + *reason;
            return std::nullopt;
        case AttributeKind::address_prefix:
            if (auto reason = reason_for_prefix(value)) return reason;
            return reason_for_address(value);
        case AttributeKind::duration:
            if (value.find(',') != std::string::npos) return "has a comma; write a decimal point and no separators: 1.5s, 1500ms";
            if (value.ends_with('M')) return "is ambiguous, because M can mean months; write min for minutes";
            return std::nullopt;
        default:
            return std::nullopt;
    }
}

// Which characters are suspect depends on who reads the value: people, a server, or a program that expects ASCII syntax.
std::optional<Character> suspect_character(Attribute const& row, std::string const& value) {
    if (is_word_of(" description comment info location ", row.name)) return std::nullopt;
    if (row.kind == AttributeKind::command || row.kind == AttributeKind::url || row.name == "options")
        return first_character(value, CharacterClass::fullwidth);
    bool const prose = row.kind == AttributeKind::escaped_text || row.name == "body";
    return first_character(value, prose ? CharacterClass::space : CharacterClass::dash);
}

std::optional<std::string> stray_space(Attribute const& row, std::string const& value) {
    bool const exact = row.kind == AttributeKind::path || is_word_of(" user database share queue value ", row.name);
    if (!exact || (!value.starts_with(' ') && !value.ends_with(' '))) return std::nullopt;
    return std::string(value.ends_with(' ') ? "ends" : "starts") +
           " with a space, which is used as part of the value; delete the space";
}

}  // namespace

std::string exact_reason(std::string_view element_name, Attribute const& row, std::string const& value, std::string general) {
    if (auto const odd = first_character(value, CharacterClass::fullwidth)) return "contains " + character_advice(*odd);
    auto const foreign = first_character(value, CharacterClass::other);
    if (foreign && row.kind == AttributeKind::name)
        return "isn't a name: only a-z and A-Z count as letters, and the value contains " + code_point(*foreign) +
               ". Other text can go in the attribute 'description'";
    auto known = element_name == "filesystem" ? reason_for_filesystem(row, value) : std::nullopt;
    // In a list, the general reason names the wrong word.
    auto const words = split_blanks(value);
    bool const is_list = !row.max.empty() && words.size() > 1 && row.kind != AttributeKind::duration;
    if (!known && !is_list) known = reason_by_kind(row, value);
    if (known) return *known;
    bool const ascii_only = row.kind != AttributeKind::path && row.kind != AttributeKind::command;
    return foreign && ascii_only ? general + "; the value contains " + character_advice(*foreign) : std::move(general);
}

std::vector<std::string> value_warnings(Attribute const& row, std::string const& value) {
    std::vector<std::string> warnings;
    auto const add = [&warnings](std::optional<std::string> warning) {
        if (warning) warnings.push_back(std::move(*warning));
    };
    if (auto const odd = suspect_character(row, value)) add("contains " + character_advice(*odd));
    add(stray_space(row, value));
    if (row.kind == AttributeKind::interface && value.find('@') != std::string::npos)
        add("contains @. In the output of 'ip link', the text after @ is the parent interface, not part of the name; write only " +
            value.substr(0, value.find('@')));
    if (row.name == "exclude" && !separators_in_patterns(value).empty())
        add("has a comma or semicolon that becomes part of a pattern. Separate the patterns with spaces, without braces; put a "
            "pattern in quotes if the character belongs to it");
    if (row.kind == AttributeKind::environment) add(shell_habit_in_environment(value));
    if (row.kind == AttributeKind::command) {
        auto trap = command_trap(value);
        add(trap ? std::move(trap) : shell_habit_in_command(value));
    }
    add(probable_secret_in(row, value));
    return warnings;
}

}  // namespace clusterd
