// See shares.hpp.
#include "config/resource_types/shares.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/attributes.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <cctype>

namespace clusterd {
namespace {

bool one_line_only(std::string_view text) {
    return std::none_of(text.begin(), text.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

// As Samba compares the names of parameters: without case and blanks.
std::string plain(std::string_view parameter) {
    std::string made;
    for (char c : parameter)
        if (!std::isspace(static_cast<unsigned char>(c))) made += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    return made;
}

constexpr std::pair<char const*, char const*> smb_taken[] = {
    {"path", "path"},           {"directory", "path"},         {"comment", "comment"},  {"readonly", "read-only"}, {"writeable", "read-only"},
    {"writable", "read-only"},  {"writeok", "read-only"},      {"browseable", "browseable"}, {"browsable", "browseable"}, {"guestok", "guest"},
    {"public", "guest"},        {"validusers", "valid-users"}, {"available", ""},       {"copy", ""},             {"include", ""},
    {"configfile", ""},         {"printable", ""},             {"printok", ""},
};
constexpr std::pair<char const*, char const*> ganesha_taken[] = {
    {"export_id", "export-id"}, {"path", "path"},     {"pseudo", "share"}, {"access_type", "read-only"},
    {"squash", "squash"},       {"filesystem_id", ""}, {"clients", "clients"},
};

template <std::size_t n>
Result<ShareOptions> parse_options(std::string_view text, std::pair<char const*, char const*> const (&taken)[n], bool blanks) {
    ShareOptions options;
    for (std::size_t at = 0; at <= text.size();) {
        std::size_t const end = std::min(text.find(';', at), text.size());
        std::string_view const part = trim(text.substr(at, end - at));
        at = end + 1;
        if (part.empty()) continue;
        std::size_t const equals = part.find('=');
        std::string_view const name = trim(part.substr(0, std::min(equals, part.size())));
        std::string_view const value = equals == std::string_view::npos ? std::string_view{} : trim(part.substr(equals + 1));
        auto const fits = [blanks](unsigned char c) { return std::isalnum(c) || c == '_' || c == '-' || (blanks && (c == ' ' || c == ':')); };
        if (name.empty() || value.empty() || name.size() > 64 || !std::all_of(name.begin(), name.end(), fits))
            return Error{"\"" + std::string(part.substr(0, 64)) + "\" isn't NAME = VALUE; separate several options with semicolons"};
        for (auto const& [parameter, attribute] : taken)
            if (plain(name) == parameter)
                return Error{*attribute ? std::string(name) + " must be set with the attribute '" + attribute + "'"
                                        : std::string(name) + " is managed by clusterd and cannot be set"};
        options.emplace_back(name, value);
    }
    return options;
}

std::optional<std::string> why_no_smb_name(std::string const& name) {
    if (name.size() > 80) return "at most 80 characters are allowed";
    for (char c : name)
        if (std::string_view(R"(%<>*?|/\+=;:",[])").find(c) != std::string_view::npos) return std::string("the character ") + c + " is not allowed in a share name";
    for (char const* reserved : {"global", "homes", "printers", "print$", "ipc$"})
        if (smb_folded(name) == reserved) return "the share name is reserved in Samba; choose another name";
    return std::nullopt;
}

std::optional<std::string> why_no_nfs_name(std::string const& name) {
    std::string const path = name.starts_with('/') ? name : "/" + name;
    if (path == "/" || path.ends_with('/') || path.find("//") != std::string::npos || (path + "/").find("/../") != std::string::npos)
        return "use the path that clients mount, such as /media; / is reserved for the server";
    return std::nullopt;
}

std::optional<std::string> why_no_clients(std::string const& text) {
    for (std::string const& client : split_blanks(text)) {
        if (client == "*") continue;
        std::string const address = client.substr(0, client.find('/'));
        if (parse_address(address) && address.size() == client.size()) continue;
        auto const length = address.size() < client.size() ? parse_integer(client.substr(address.size() + 1)) : Result<std::int64_t>(Error{});
        auto const fits = [](unsigned char c) { return std::isalnum(c) || c == '.' || c == '-' || c == '_' || c == '@' || c == '*' || c == '?'; };
        auto const base = parse_address(address);
        bool const network = (length && base && *length >= 0 && *length <= (base->v6 ? 128 : 32)) || parse_network(client);  // that one knows 0.0.0.0/0
        bool const named = client.find('/') == std::string::npos && client.find(':') == std::string::npos && std::all_of(client.begin(), client.end(), fits);
        if (!network && !named) return "\"" + client + "\" is not a valid client; use addresses, networks (10.0.0.0/24), host names, @netgroups or *, separated by spaces";
    }
    return std::nullopt;
}

}  // namespace

Result<ShareOptions> parse_smb_options(std::string_view text) { return parse_options(text, smb_taken, true); }

Result<ShareOptions> parse_ganesha_options(std::string_view text) {
    if (text.find_first_of("{}#") != std::string_view::npos) return Error{"blocks { } and comments are not allowed in the options for nfs-ganesha"};
    return parse_options(text, ganesha_taken, false);
}

std::optional<std::string> with_options_of_lines(char const* written) {
    std::string text;
    bool has_separated = false;
    for (std::string_view rest = written == nullptr ? "" : written; !rest.empty();) {
        std::string_view const line = trim(pop_line(rest));
        bool const begins_setting = line.find('=') != 0 && line.find('=') < line.find(';');
        bool const separates = begins_setting && text.find('=', text.rfind(';') + 1) != std::string::npos && !text.ends_with('=');
        has_separated = has_separated || separates;
        if (!line.empty()) text += (separates ? "; " : text.empty() ? "" : " ") + std::string(line);
    }
    std::ranges::replace(text, '\t', ' ');
    return has_separated ? std::optional(text) : std::nullopt;
}

std::string smb_folded(std::string_view name) {
    std::string folded(name);
    std::transform(folded.begin(), folded.end(), folded.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    return folded;
}

std::optional<std::string> why_no_share(std::map<std::string, std::string> const& all, std::string const& attribute) {
    std::string const value = Attributes(all).text(attribute);
    bool const smb = Attributes(all).text("protocol") == "smb", kernel = Attributes(all).text("server") == "kernel";
    if (!one_line_only(value)) return "control characters are not allowed here";
    if (smb && value.ends_with('\\')) return "the value must not end with a backslash, which Samba reads as a line continuation";
    if (attribute == "path") {
        if (value == "/" || (value + "/").find("/../") != std::string::npos) return "use a directory other than /, without .. in the path";
        if (value.find_first_of(smb ? "%" : kernel ? "\"\\ " : "\"\\#") != std::string::npos)
            return smb ? "the path must not contain %, because Samba reads % as the start of a variable" : kernel ? "the path must not contain quotes, backslashes or spaces" : "the path must not contain quotes, backslashes or #";
    }
    if (attribute == "share") {
        if (!smb && value.find_first_of("\"\\#{};") != std::string::npos) return "the path must not contain quotes, backslashes, #, {, } or ;";
        return smb ? why_no_smb_name(value) : why_no_nfs_name(value);
    }
    if (attribute == "export-id" && !kernel && export_id(all, "") == 0) return "nfs-ganesha uses 0 for its own NFSv4 root; choose another number, or use server=\"kernel\"";
    if (attribute == "clients") return why_no_clients(value);
    if (attribute == "options" && smb) {
        auto const parsed = parse_smb_options(value);
        if (!parsed) return parsed.error();
    } else if (attribute == "options" && !kernel) {
        auto const parsed = parse_ganesha_options(value);
        if (!parsed) return parsed.error();
    } else if (attribute == "options" && value.find_first_of(" ()") != std::string::npos) {
        return "use options from exports(5), separated by commas, such as sync,sec=krb5p";
    }
    return std::nullopt;
}

std::optional<std::string> why_not_of_share(std::map<std::string, std::string> const& all, std::string_view attribute) {
    struct Row {
        std::string_view name, protocol, server;
    };
    static constexpr Row rows[] = {{"comment", "smb", ""},   {"browseable", "smb", ""}, {"guest", "smb", ""},        {"valid-users", "smb", ""}, {"server", "nfs", ""},
                                   {"clients", "nfs", ""},   {"squash", "nfs", ""},     {"export-id", "nfs", ""},    {"grace", "nfs", "ganesha"}};
    std::string const protocol = Attributes(all).text("protocol"), server = Attributes(all).text("server");
    for (Row const& row : rows) {
        if (row.name != attribute) continue;
        if (row.protocol != protocol) return "it applies only to protocol=\"" + std::string(row.protocol) + "\"";
        if (!row.server.empty() && row.server != server) return "it applies only to server=\"" + std::string(row.server) + "\"";
    }
    if (attribute == "share" && protocol == "nfs" && server == "kernel") return "the kernel's NFS server exports a directory only under the directory's own path, not under another name; remove the attribute";
    return std::nullopt;
}

std::string share_name(std::map<std::string, std::string> const& all, std::string const& resource) {
    std::string const given = Attributes(all).text("share"), name = given.empty() ? resource : given;
    if (Attributes(all).text("protocol") == "smb") return name;
    if (Attributes(all).text("server") == "kernel") return Attributes(all).text("path");
    return name.starts_with('/') ? name : "/" + name;
}

int export_id(std::map<std::string, std::string> const& all, std::string const& resource) {
    if (auto const given = parse_integer(Attributes(all).text("export-id"))) return static_cast<int>(*given);
    std::uint32_t hash = 2166136261u;  // FNV-1a
    for (char c : resource) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619u;
    return static_cast<int>(1024 + hash % (65536 - 1024));
}

bool lies_in(std::string_view path, std::string_view in) {
    while (in.size() > 1 && in.ends_with('/')) in.remove_suffix(1);
    return path == in || (path.starts_with(in) && (in == "/" || path[in.size()] == '/'));
}

}  // namespace clusterd
