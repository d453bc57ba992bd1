#include "config/profiles/protocols.hpp"

#include <algorithm>

namespace clusterd {
namespace {

bool alternative_matches(std::string_view pattern, std::string_view answer) {
    auto const same = [](char byte, char wanted) { return wanted == '?' || wanted == byte; };
    for (bool is_first = true;; is_first = false) {
        std::string_view const part = pattern.substr(0, pattern.find('%'));
        std::string_view const room = is_first ? answer.substr(0, part.size()) : answer;
        auto const skipped =
            static_cast<std::size_t>(std::search(room.begin(), room.end(), part.begin(), part.end(), same) - room.begin());
        if (skipped + part.size() > room.size()) return false;
        if (part.size() == pattern.size()) return true;
        answer.remove_prefix(skipped + part.size());
        pattern.remove_prefix(part.size() + 1);
    }
}

}  // namespace

bool answer_matches(std::string_view pattern, std::string_view answer) {
    while (!pattern.empty()) {
        std::string_view const alternative = pattern.substr(0, pattern.find('|'));
        if (alternative_matches(alternative, answer)) return true;
        pattern.remove_prefix(std::min(pattern.size(), alternative.size() + 1));
    }
    return false;
}

// An unknown port's greeting is compared with the rows in this order.
// NOLINTNEXTLINE(readability-function-size): The function is one table.
std::vector<Protocol> const& known_protocols() {
    using namespace std::string_view_literals;
    constexpr std::string_view numbered_reply = "??? %\n|%\n??? %\n";
    static std::vector<Protocol> const all{
        {.name = "http",
         .ports = {80},
         .tls_ports = {443, 8443},
         .complete = "HTTP/%\n\r\n|HTTP/%\n\n",
         .good = "HTTP/1.? 2|HTTP/1.? 3",
         .refused = "HTTP/1.? 4",
         .failing = "HTTP/1.? 5",
         .has_names = true,
         .tells_clients_apart = true},
        {.name = "dns",
         .ports = {53},
         .tls_ports = {853},
         .udp_ports = {53},
         .complete = "??????????????",
         .has_names = true,
         .tells_clients_apart = true},
        {.name = "smtp",
         .ports = {25, 587},
         .tls_ports = {465},
         .greets = true,
         .complete = numbered_reply,
         .good = "220",
         .refused = "5?? |5?\?-",
         .failing = "4?? |4?\?-",
         .upgrade = {{"EHLO localhost\r\n", "%STARTTLS"}, {"STARTTLS\r\n", "220"}},
         .farewell = "QUIT\r\n"},
        {.name = "ftp",
         .ports = {21},
         .tls_ports = {990},
         .greets = true,
         .complete = numbered_reply,
         .good = "220",
         .failing = "4?? |5?? ",
         .farewell = "QUIT\r\n"},
        {.name = "imap",
         .ports = {143},
         .tls_ports = {993},
         .greets = true,
         .complete = "%OK [%\n|%ready%\n|a %\n|* BYE%\n|* BAD%\n|* OK%IMAP%\n",  // Dovecot may first say that it is waiting.
         .good = "* OK",
         .failing = "* BYE|* BAD",
         .upgrade = {{"", "%STARTTLS"}, {"a STARTTLS\r\n", "a OK"}},
         .farewell = "a LOGOUT\r\n"},
        {.name = "pop3",
         .ports = {110},
         .tls_ports = {995},
         .greets = true,
         .complete = "%\n",
         .good = "+OK",
         .failing = "-ERR",
         .upgrade = {{"STLS\r\n", "+OK"}},
         .farewell = "QUIT\r\n"},
        {.name = "ssh", .ports = {22}, .greets = true, .complete = "%\n", .good = "SSH-", .farewell = "SSH-2.0-clusterd\r\n"},
        // The farewell is a login without a name, because the server blocks a host that abandons its handshakes.
        {.name = "mysql",
         .ports = {3306},
         .greets = true,
         .complete = "?????",
         .good = "??\0\0\x0a"sv,
         .failing = "??\0\0\xff"sv,
         .farewell = "\x22\0\0\x01\0\x82\0\0\0\0\0\x01\x21\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"sv,
         .is_rare = true},
        {.name = "redis",
         .ports = {6379},
         .request = "PING\r\n",
         .complete = "%\n",
         .good = "+PONG",
         .refused = "-NOAUTH|-DENIED",
         .failing = "-",
         .tells_clients_apart = true},
        {.name = "memcached", .ports = {11211}, .request = "version\r\n", .complete = "%\n", .good = "VERSION"},
        {.name = "mqtt",
         .ports = {1883},
         .tls_ports = {8883},
         .request = "\x10\x14\0\x04MQTT\x04\x02\0\x0a\0\010clusterd"sv,
         .complete = "????",
         .good = "\x20\x02?\0"sv,
         .refused = "\x20\x02?\x02|\x20\x02?\x04|\x20\x02?\x05",
         .failing = "\x20\x02",
         .farewell = "\xe0\0"sv},
        // An anonymous bind.
        {.name = "ldap",
         .ports = {389},
         .tls_ports = {636},
         .request = "\x30\x0c\x02\x01\x01\x60\x07\x02\x01\x03\x04\0\x80\0"sv,
         .complete = "%\x0a\x01?",
         .good = "\x30%\x61%\x0a\x01\0"sv,
         .refused = "\x30%\x61",
         .farewell = "\x30\x05\x02\x01\x02\x42\0"sv},
        // It only asks whether the server offers TLS.
        {.name = "postgres", .ports = {5432}, .request = "\0\0\0\x08\x04\xd2\x16\x2f"sv, .good = "S|N", .upgrade = {{"", "S"}}},
        {.name = "ntp",
         .udp_ports = {123},
         .request = "\x23\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0clusterd"sv,
         .good = "\x24|\x64|\xa4",
         .failing = "\xe4",
         .tells_clients_apart = true},
        {.name = "greeting", .greets = true, .good = "?"},
        // Nothing is sent, and the server only has to notice that the client has left.
        {.name = "tcp", .ports = {1080, 2181, 4369, 5222, 5269, 5671, 5672, 9092, 10050, 10051, 25672}},
        // These would print, store or count whatever arrives, or have health checks of their own.
        {.name = "none", .ports = {88,   111,  135,  139,  445,  464,  514,  515,  601,  749,  873,  953,  1194, 2003,  2004, 2049,
                                   3260, 3389, 4949, 5044, 5140, 5900, 5901, 6514, 8125, 9100, 9101, 9102, 9103, 20048, 24224}},
    };
    return all;
}

Protocol const* find_protocol(std::string_view name) {
    auto const found = std::ranges::find(known_protocols(), name, &Protocol::name);
    return found == known_protocols().end() ? nullptr : &*found;
}

std::string Dialect::text() const {
    return std::string(proxy ? "proxy+" : "") + (tls ? "tls+" : "") + std::string(protocol->name);
}

std::optional<Dialect> parse_dialect(std::string_view text) {
    auto const take = [&text](std::string_view layer) {
        bool const has_layer = text.starts_with(layer);
        if (has_layer) text.remove_prefix(layer.size());
        return has_layer;
    };
    Dialect dialect;
    dialect.proxy = take("proxy+");
    dialect.tls = take("tls+");
    dialect.protocol = find_protocol(text);
    return dialect.protocol == nullptr ? std::nullopt : std::optional(dialect);
}

std::optional<Dialect> usual_dialect(int port, bool udp) {
    for (Protocol const& protocol : known_protocols()) {
        if (std::ranges::count(udp ? protocol.udp_ports : protocol.ports, port) > 0) return Dialect{&protocol};
        if (!udp && std::ranges::count(protocol.tls_ports, port) > 0) return Dialect{.protocol = &protocol, .tls = true};
    }
    return std::nullopt;
}

}  // namespace clusterd
