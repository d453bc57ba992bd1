// See dns_update.hpp.
#include "resources/network/dns_update.hpp"

#include "clusterd/core/model/text.hpp"

#include <fmt/format.h>

#include <cctype>

namespace clusterd {
namespace {

std::string beginning(DnsUpdate const& u) {
    return fmt::format("server {} {}\n{}", u.server, u.port, u.zone.empty() ? "" : "zone " + u.zone + ".\n");
}
char const* type_of(IpAddress const& address) { return address.v6 ? "AAAA" : "A"; }

// The last line that says something; nsupdate's comments begin with ";".
std::string last_words(std::string_view output) {
    output = trim_end(output);
    auto line = output.substr(output.rfind('\n') == std::string_view::npos ? 0 : output.rfind('\n') + 1);
    while (!line.empty() && (line.front() == ';' || line.front() == ' ')) line.remove_prefix(1);
    return std::string(line.substr(0, 200));
}

}  // namespace

std::string owner_name(std::string const& name) { return "_clusterd." + name; }

std::string claim_script(DnsUpdate const& u) {
    std::string text = beginning(u);
    for (char const* type : {"A", "AAAA"}) text += fmt::format("update delete {}. {}\n", u.name, type);
    for (IpAddress const& address : u.addresses) text += fmt::format("update add {}. {} {} {}\n", u.name, u.ttl_s, type_of(address), format_address(address));
    return text + fmt::format("update delete {0}. TXT\nupdate add {0}. {1} TXT \"{2}\"\nsend\n", owner_name(u.name), u.ttl_s, u.token);
}

std::string release_script(DnsUpdate const& u) {
    std::string text = beginning(u) + fmt::format("prereq yxrrset {}. TXT \"{}\"\n", owner_name(u.name), u.token);
    for (IpAddress const& address : u.addresses) text += fmt::format("prereq yxrrset {}. {} {}\n", u.name, type_of(address), format_address(address));
    for (char const* type : {"A", "AAAA"}) text += fmt::format("update delete {}. {}\n", u.name, type);
    return text + fmt::format("update delete {}. TXT\nsend\n", owner_name(u.name));
}

NsupdateAnswer read_nsupdate(bool succeeded, std::string_view output, DnsUpdate const& u, std::string const& key) {
    using What = NsupdateAnswer::What;
    auto const says = [&](std::string_view what) { return output.find(what) != std::string_view::npos; };
    std::string const server = fmt::format("DNS server {} port {}", u.server, u.port);
    if (says("could not read key")) return {What::refused, "nsupdate can't read the key file: " + last_words(output)};
    if (succeeded) return {What::done, {}};
    for (char const* code : {"NXRRSET", "YXRRSET", "NXDOMAIN", "YXDOMAIN"})
        if (says(std::string("update failed: ") + code)) return {What::not_ours, {}};
    if (says("BADKEY"))
        return {What::refused, fmt::format("{} doesn't know the key {}, or expects a different algorithm; compare the key file with the server's key statement", server, key)};
    if (says("BADSIG"))
        return {What::refused, fmt::format("{} has a different secret for the key {}; copy the server's key file to this node", server, key)};
    if (says("BADTIME")) return {What::refused, fmt::format("{} rejected the update because the server's clock differs from this node's clock; synchronize the clocks", server)};
    if (says("update failed: REFUSED"))
        return {What::refused, fmt::format("{} refused the update: the key {} may not change {} and {}. Allow these changes on the server (allow-update, or update-policy with subdomain)", server,
                                           key, u.name, owner_name(u.name))};
    if (says("update failed: NOTAUTH") || says("update failed: NOTZONE") || says("failed: REFUSED") || says("failed: NOTAUTH") || says("enclosing zone"))
        return {What::refused, fmt::format("{} isn't the primary server of {}; check the attributes 'server' and 'zone'", server,
                                           u.zone.empty() ? "a zone that contains " + u.name : "zone " + u.zone)};
    if (says("timed out") || says("refused") || says("unreachable") || says("could not reach"))
        return {What::no_answer, fmt::format("{} does not respond: {}", server, says("timed out") ? "timed out" : says("connection refused") ? "connection refused" : "unreachable")};
    if (says("not found")) return {What::refused, "nsupdate isn't installed on this node; install the package bind9-dnsutils"};
    return {What::refused, fmt::format("{} rejected the update: {}", server, last_words(output))};
}

NsupdateAnswer read_gss_nsupdate(bool succeeded, std::string_view output, DnsUpdate const& u, std::string const& principal) {
    using What = NsupdateAnswer::What;
    auto const says = [&](std::string_view what) { return output.find(what) != std::string_view::npos; };
    if (succeeded) return {What::done, {}};
    // Samba 4.17 applies the update, but signs its response wrongly. A start queries the name afterwards in any case.
    if (says("tsig verify failure") && !says("update failed")) return {What::done, {}};
    if (says("kinit: not found")) return {What::refused, "kinit isn't installed on this node; install the package krb5-user"};
    if (says("no Kerberos ticket: "))
        return {What::refused, fmt::format("{}; check the keytab, the principal {}, /etc/krb5.conf and the clock", last_words(output), principal)};
    if (says("tkey query failed") || says("TKEY is unacceptable") || says("GSSAPI error"))
        return {What::refused, fmt::format("DNS server {} port {} did not accept {} (GSS-TSIG): {}; check that the server is a domain controller of the realm",
                                           u.server, u.port, principal, last_words(output))};
    if (says("update failed: REFUSED"))
        return {What::refused, fmt::format("DNS server {} port {} refused the update: {} may not change {} and {}. If another account created these records, delete them or give {} access",
                                           u.server, u.port, principal, u.name, owner_name(u.name), principal)};
    return read_nsupdate(succeeded, output, u, principal);
}

Result<std::string> tsig_key_name(std::string_view text) {
    Error const wrong{"is not in the format that tsig-keygen writes: key \"NAME\" { algorithm hmac-sha256; secret \"...\"; };"};
    std::string bare;  // without comments
    for (std::string_view line : split_lines(text)) {
        line = line.substr(0, std::min(line.find('#'), line.find("//")));
        bare += std::string(line) + ' ';
    }
    std::size_t at = bare.find_first_not_of(" \t\r");
    if (at == std::string::npos || bare.compare(at, 3, "key") != 0) return wrong;
    std::size_t const open = bare.find('{', at), algorithm = bare.find("algorithm", at), secret = bare.find("secret", at);
    if (open == std::string::npos || algorithm == std::string::npos || secret == std::string::npos || algorithm < open || secret < open) return wrong;
    std::string name = bare.substr(at + 3, open - at - 3);
    std::erase_if(name, [](char c) { return c == '"' || c == ' ' || c == '\t' || c == '\r'; });
    for (char const c : name)
        if (!std::isalnum(static_cast<unsigned char>(c)) && c != '.' && c != '-' && c != '_') return wrong;
    if (name.empty() || name.size() > 253) return wrong;
    return name;
}

}  // namespace clusterd
