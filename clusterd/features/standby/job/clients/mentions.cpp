#include "clusterd/features/standby/job/clients/mentions.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/profiles/protocols.hpp"
#include "config/text/characters.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace clusterd::clients {
namespace {

using LineWords = std::vector<std::string>;

int port_in(std::string_view text) {
    auto const port = parse_integer(text);
    return port && *port > 0 && *port <= 65535 ? static_cast<int>(*port) : 0;
}

// Reads HOST, HOST:PORT, [HOST]:PORT and URLs. A login is dropped.
std::optional<Mention> mention_in(std::string_view word) {
    static std::map<std::string_view, int> const ports{{"http", 80},    {"https", 443},    {"postgres", 5432}, {"postgresql", 5432},
                                                       {"mysql", 3306}, {"mariadb", 3306}, {"redis", 6379},    {"amqp", 5672},
                                                       {"ldap", 389},   {"ldaps", 636},    {"mongodb", 27017}, {"mqtt", 1883},
                                                       {"smtp", 25}};
    Mention mention;
    if (std::size_t const scheme_end = word.find("://"); scheme_end != std::string_view::npos) {
        std::string_view scheme = word.substr(0, scheme_end);
        scheme.remove_prefix(scheme.rfind(':') + 1);
        if (auto const known = ports.find(scheme.substr(0, scheme.find('+'))); known != ports.end())
            mention.place.port = known->second;
        if (scheme == "http") mention.protocol = "http";
        word.remove_prefix(scheme_end + 3);
        word.remove_prefix(word.rfind('@') + 1);
        word = word.substr(0, word.find_first_of("/?"));
    }
    word.remove_prefix(word.rfind('@') + 1);
    if (std::size_t const colon = word.rfind(':'); colon != std::string_view::npos && !parse_address(trim(word, "[]"))) {
        mention.place.port = port_in(word.substr(colon + 1));
        if (mention.place.port == 0) return std::nullopt;
        mention.has_own_port = true;
        word = word.substr(0, colon);
    }
    word = trim_end(trim(word, "[]"), ".");
    auto const address = parse_address(word);
    if (address ? !may_be_back_end(*address) : !is_host_name(word) || word == "localhost") return std::nullopt;
    mention.place.host = address ? format_address(*address) : std::string(word);
    return mention;
}

bool is_qualified(Mention const& mention) {
    return mention.place.host.find_first_of(".:") != std::string::npos;
}

class MentionReader {
public:
    MentionReader(Profile const& profile, Reading& reading) : profile_(profile), reading_(reading) {}

    void read(std::string_view text) {
        bool in_comment = false;
        for (std::string_view line : split_lines(text)) {
            line = trim(line);
            in_comment = in_comment || line.starts_with("/*");
            bool const is_comment = in_comment || line.starts_with("//") || line.starts_with(';');
            in_comment = in_comment && line.find("*/") == std::string_view::npos;
            if (!is_comment) read_line(ascii_lower(line.substr(0, std::min({line.find('#'), line.find(" //"), longest_line}))));
        }
    }

private:
    static constexpr std::size_t longest_line = 1000, most_hints = 64;

    void read_line(std::string const& line) {
        LineWords const words = machine::words_between(line, " \t\"';,=(){}<>|");
        if (!words.empty()) {
            read_names(words);
            read_hints(words);
        }
        if (!read_declared(line, words) && !words.empty()) read_others(line, words);
    }

    static bool has_word(ProfileWords const& rule, std::string_view word) {
        return std::ranges::count(rule.after, trim_end(word, ":"), ascii_lower) > 0;
    }

    void read_names(LineWords const& words) {
        for (ProfileWords const& rule : profile_.names) {
            auto word = std::ranges::find_if(words, [&rule](std::string const& each) { return has_word(rule, each); });
            if (word == words.end()) continue;
            word = std::find_if(word + 1, words.end(), [](std::string const& each) { return each[0] != '-' && each != "]"; });
            if (word == words.end()) continue;
            std::string_view name = *word;
            if (name.find("://") != std::string_view::npos) name.remove_prefix(name.find("://") + 3);
            name = trim(name, "/");
            name = trim_end(name.substr(0, name.find_first_of(":/")), ".");
            if (is_host_name(name) && reading_.names.size() < most_names &&
                std::ranges::count(reading_.names, name, &ServedName::name) == 0)
                reading_.names.push_back({rule.protocol, std::string(name)});
        }
    }

    // A line such as "bind :8443 ssl accept-proxy" saves the server from a request that it would log as an error.
    void read_hints(LineWords const& words) {
        if (words.size() < 3 || (words[0] != "bind" && words[0] != "listen") || reading_.hints.size() >= most_hints) return;
        PortHint hint{.port = port_in(std::string_view(words[1]).substr(words[1].rfind(':') + 1))};
        for (std::string const& word : words) {
            hint.proxy = hint.proxy || word == "accept-proxy" || word == "proxy_protocol";
            hint.tls = hint.tls || word == "ssl" || word == "https";
        }
        if (hint.port != 0 && (hint.proxy || hint.tls)) reading_.hints.push_back(hint);
    }

    // The directive's line may open a block with further back ends.
    bool read_declared(std::string const& line, LineWords const& words) {
        for (ProfileWords const& rule : profile_.back_ends)
            if (!words.empty() && has_word(rule, words[0])) block_ = &rule;
        if (block_ == nullptr) return false;
        std::vector<Mention> found;
        for (std::string const& word : words)
            if (auto const mention = mention_in(word); mention && (mention->place.port != 0 || is_qualified(*mention)))
                found.push_back(*mention);
        // In "server web1.example 10.0.0.5:80", the first word is only a label.
        if (std::ranges::any_of(found, &Mention::has_own_port))
            std::erase_if(found, [](Mention const& each) { return !each.has_own_port; });
        if (block_->protocol != "dns" && found.size() > 1) found.resize(1);
        for (Mention& mention : found) {
            mention.is_declared = std::ranges::count(words, "disabled") == 0;
            if (mention.protocol.empty()) mention.protocol = block_->protocol;
            if (mention.place.port == 0 && !mention.protocol.empty() && mention.protocol != "http" &&
                std::ranges::count(words, "port") == 0)
                mention.place.port = find_protocol(mention.protocol)->ports.front();
            add(mention);
        }
        in_block_ = (in_block_ || line.find('{') != std::string::npos) && line.find('}') == std::string::npos;
        if (!in_block_) block_ = nullptr;
        return true;
    }

    // A password may look like HOST:PORT, and must not reach a name server.
    static bool may_hold_a_secret(std::string const& setting) {
        constexpr std::array words{"pass", "secret", "auth", "token", "key", "user"};
        return std::ranges::any_of(words, [&setting](char const* each) { return setting.find(each) != std::string::npos; });
    }

    // As in `connect(("db.example", 5432))`.
    static bool is_quoted_in(std::string const& line, std::string const& word) {
        return line.find('"' + word + '"') != std::string::npos || line.find('\'' + word + '\'') != std::string::npos;
    }

    void read_others(std::string const& line, LineWords const& words) {
        std::string_view key;
        for (std::size_t index = 0; index < words.size(); ++index) {
            std::string const& word = words[index];
            if (word.find("://") == std::string::npos && may_hold_a_secret(words[0])) continue;
            auto mention = mention_in(word);
            if (mention && mention->place.port == 0 && index + 1 < words.size() && is_qualified(*mention) &&
                is_quoted_in(line, word))
                mention->place.port = port_in(words[index + 1]);
            if (mention && (mention->place.port != 0 || key.ends_with("host") || key.ends_with("server"))) add(*mention);
            if (key.ends_with("port") && port_in(word) != 0) give_port(port_in(word));
            if (word != ":") key = trim_end(word, ":");
        }
        if (lines_for_port_ > 0) --lines_for_port_;
    }

    void add(Mention const& mention) {
        auto& all = reading_.mentions;
        if (all.size() > 4 * most_back_ends || std::ranges::count(all, mention.place, &Mention::place) > 0) return;
        all.push_back(mention);
        lines_for_port_ = mention.place.port == 0 ? 3 : 0;
    }

    // A setting such as DB_PORT closely follows its DB_HOST.
    void give_port(int port) {
        if (lines_for_port_ == 0) return;
        reading_.mentions.back().place.port = port;
        reading_.mentions.back().has_own_port = true;
        lines_for_port_ = 0;
    }

    Profile const& profile_;
    Reading& reading_;
    ProfileWords const* block_ = nullptr;
    bool in_block_ = false;
    int lines_for_port_ = 0;
};

}  // namespace

void read_mentions(std::string_view text, Profile const& profile, Reading& reading) {
    if (text.size() <= machine::longest_text && text.find('\0') == std::string_view::npos)
        MentionReader(profile, reading).read(text);
}

// The last label begins with a letter, so no spelling of an address passes.
bool is_host_name(std::string_view text) {
    if (text.empty() || text.size() > 253 ||
        text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-._") != std::string_view::npos)
        return false;
    std::string_view const last = text.substr(text.rfind('.') + 1);
    return !last.empty() && last[0] >= 'a' && text[0] != '.' && text[0] != '-' && text.find("..") == std::string_view::npos;
}

bool may_be_back_end(IpAddress const& address) {
    constexpr auto metadata =
        std::to_array<std::string_view>({"100.100.100.200", "168.63.129.16", "192.0.0.192", "fd00:ec2::254", "fd00:ec2::23",
                                         "fd20:ce::254", "fd00:42::42", "fd00:a9fe:a9fe::1", "fd00:c1::a9fe:a9fe"});
    unsigned const first = address.bytes[0];
    if (std::ranges::count(metadata, format_address(address)) > 0) return false;
    if (address.v6) return first != 0 && first < 0xfe;
    return first != 0 && first != 127 && first < 224 && (first != 169 || address.bytes[1] != 254);
}

}  // namespace clusterd::clients
