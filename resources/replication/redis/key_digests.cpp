#include "resources/replication/redis/key_digests.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <sstream>

namespace clusterd::redis {
namespace {

constexpr std::size_t items_per_piece = 512;
constexpr std::size_t bytes_per_piece = 1U << 18;
constexpr std::size_t longest_kept_item = 16384;

// The order of the facts does not matter. Each fact must be added only once.
void add_fact(std::string& sum, std::string const& fact) {
    std::string const hash = hash_of(fact);
    for (std::size_t index = 0; index < hash_size; ++index) sum[index] = static_cast<char>(sum[index] ^ hash[index]);
}

// Reads one key piece by piece.
class KeyReading {
public:
    KeyReading(std::string key, std::string type, Reply const& expiry) : key_(std::move(key)) {
        digest_.type = std::move(type);
        if (is("stream")) cursor_ = "-";
        add_expiry("", expiry);
    }

    [[nodiscard]] Command next_command() const {
        std::size_t const size = is("string") ? bytes_per_piece : items_per_piece;
        std::string const first = std::to_string(pieces_ * size);
        std::string const last = std::to_string((pieces_ + 1) * size - 1);
        if (is("string")) return {"GETRANGE", key_, first, last};
        if (is("list")) return {"LRANGE", key_, first, last};
        if (is("zset")) return {"ZRANGE", key_, first, last, "WITHSCORES"};
        if (is("set") || is("hash")) return {is("set") ? "SSCAN" : "HSCAN", key_, cursor_, "COUNT", std::to_string(size)};
        if (is("stream")) return {"XRANGE", key_, cursor_, "+", "COUNT", std::to_string(size)};
        if (is("vectorset")) return {"VCARD", key_};
        return {is("none") ? "EXISTS" : "DUMP", key_};
    }

    // Takes the reply to next_command().
    void receive(BulkSession& server) {
        Reply piece = server.receive(is("string") ? bytes_per_piece : longest_kept_item);
        if (is("set") || is("hash")) return add_members(piece);
        // PFCOUNT stores its result in these bytes, also on a replica.
        if (is("string") && pieces_ == 0 && piece.text.starts_with("HYLL") && piece.text.size() >= 16)
            piece.text.replace(8, 8, 8, '\0');
        // The versions print the same score with different digits.
        for (std::size_t index = 1; is("zset") && index < piece.items.size(); index += 2)
            piece.items[index].text = fmt::format("{}", std::strtod(piece.items[index].text.c_str(), nullptr) + 0.0);
        if (is("stream") && !piece.items.empty()) cursor_ = "(" + piece.items.back().item(0).text;
        digest_.opaque = next_command().front() == "DUMP";
        has_more_ = piece.items.size() >= items_per_piece || piece.text.size() == bytes_per_piece;
        add_fact(digest_.hash, fmt::format("piece {} {}", pieces_++, piece.flattened()));
    }

    // Reads whatever follows the first piece.
    KeyDigest finish(BulkSession& server, bool expiring_fields) {
        for (;;) {
            if (expiring_fields && !fields_.empty()) add_field_expiries(server);
            if (!has_more_) break;
            server.queue(next_command());
            receive(server);
        }
        if (is("stream")) add_consumer_groups(server);
        if (is("vectorset")) add_vectors(server);
        return digest_;
    }

private:
    [[nodiscard]] bool is(std::string_view type) const { return digest_.type == type; }

    void add_expiry(std::string const& subject, Reply const& expiry) {
        std::int64_t const time_ms = std::strtoll(expiry.text.c_str(), nullptr, 10);
        if (time_ms < 0) return;
        digest_.first_expiry_ms = std::min(digest_.first_expiry_ms, time_ms);
        add_fact(digest_.hash, fmt::format("expiry {} {}", time_ms, subject));
    }

    void add_members(Reply const& piece) {
        cursor_ = piece.item(0).text;
        has_more_ = !cursor_.empty() && cursor_ != "0";
        fields_.clear();
        Reply const& members = piece.item(1);
        bool const has_values = is("hash");
        for (std::size_t index = 0; index < members.items.size(); index += has_values ? 2 : 1) {
            add_fact(digest_.hash, members.item(index).flattened() + (has_values ? members.item(index + 1).text : ""));
            if (has_values) fields_.push_back(members.item(index).text);
        }
    }

    void add_field_expiries(BulkSession& server) {
        Command command{"HPEXPIRETIME", key_, "FIELDS", std::to_string(fields_.size())};
        command.insert(command.end(), fields_.begin(), fields_.end());
        Reply const times = server.ask(command);
        for (std::size_t index = 0; index < fields_.size(); ++index) add_expiry("field " + fields_[index], times.item(index));
    }

    // Redis does not replicate idle consumers, or every change of the times and counts of deliveries.
    void add_consumer_groups(BulkSession& server) {
        add_fact(digest_.hash,
                 "last id " + server.ask({"XINFO", "STREAM", key_}, longest_kept_item).member("last-generated-id").text);
        Reply const groups = server.ask({"XINFO", "GROUPS", key_});
        for (Reply const& group : groups.items) {
            Reply const& name = group.member("name");
            add_fact(digest_.hash, "group " + name.flattened() + group.member("last-delivered-id").text);
            for (std::string from = "-"; !from.empty();) {
                Reply const pending = server.ask({"XPENDING", key_, name.text, from, "+", std::to_string(items_per_piece)});
                for (Reply const& entry : pending.items)
                    add_fact(digest_.hash, "pending " + name.flattened() + entry.item(0).flattened() + entry.item(1).text);
                from = pending.items.size() < items_per_piece ? "" : "(" + pending.items.back().item(0).text;
            }
        }
    }

    // Each server links the vectors at random, so their dumps differ.
    void add_vectors(BulkSession& server) {
        Reply const names = server.ask({"VRANDMEMBER", key_, std::to_string(INT32_MAX)});
        for (Reply const& name : names.items) {
            server.queue({"VEMB", key_, name.text});
            server.queue({"VGETATTR", key_, name.text});
            std::string fact = name.flattened() + server.receive().flattened();
            fact += server.receive(longest_kept_item).text;
            add_fact(digest_.hash, fact);
        }
    }

    std::string key_;
    KeyDigest digest_;
    std::string cursor_ = "0";
    std::size_t pieces_ = 0;
    bool has_more_ = false;
    std::vector<std::string> fields_;  // Those in a hash's latest piece.
};

}  // namespace

bool has_expiring_fields(BulkSession& server) {
    return !server.ask({"COMMAND", "INFO", "HPEXPIRETIME"}).item(0).items.empty();
}

std::vector<KeyDigest> key_digests(BulkSession& server, std::span<std::string const> keys, bool expiring_fields) {
    for (std::string const& key : keys) {
        server.queue({"TYPE", key});
        server.queue({"PEXPIRETIME", key});
    }
    std::vector<KeyReading> readings;
    for (std::string const& key : keys) {
        std::string type = server.receive().text;
        readings.emplace_back(key, std::move(type), server.receive());
    }
    for (KeyReading const& reading : readings) server.queue(reading.next_command());
    for (KeyReading& reading : readings) reading.receive(server);
    std::vector<KeyDigest> digests;
    digests.reserve(readings.size());
    for (KeyReading& reading : readings) digests.push_back(reading.finish(server, expiring_fields));
    return digests;
}

std::string functions_digest(BulkSession& server) {
    std::string sum(hash_size, '\0');
    Reply const libraries = server.ask({"FUNCTION", "LIST", "WITHCODE"}, longest_kept_item);
    for (Reply const& library : libraries.items) add_fact(sum, library.member("library_code").text);
    return sum;
}

std::string accounts_digest(BulkSession& server) {
    std::string sum(hash_size, '\0');
    Reply const accounts = server.ask({"ACL", "LIST"});
    for (Reply const& account : accounts.items) {
        if (account.text.starts_with(std::string("user ") + own_account + " ")) continue;
        std::istringstream words(account.text);
        // The versions print the rules in different orders, and only some print these two defaults.
        std::set<std::string> rules{"sanitize-payload", "alldbs"};
        for (std::string word; words >> word;) rules.insert(word);
        std::string fact;
        for (std::string const& rule : rules) fact += rule + " ";
        add_fact(sum, fact);
    }
    return sum;
}

}  // namespace clusterd::redis
