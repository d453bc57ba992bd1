#include "clusterd/programs/sentinel/session.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <fnmatch.h>

namespace clusterd::sentinel {
namespace {

constexpr int most_wrong_passwords = 3;
constexpr std::size_t most_subscriptions = 64;
constexpr std::size_t longest_channel_name = 128;
constexpr Duration ioredis_reconnection_time = std::chrono::seconds(3);
constexpr std::size_t most_unsent_bytes = 256U << 10U;

}  // namespace

Password::Digest Password::digest_of(std::string_view text) {
    Digest digest{};
    crypto_hash_sha256(digest.data(), reinterpret_cast<unsigned char const*>(text.data()), text.size());
    return digest;
}

bool Password::matches(std::string_view guess) const {
    return sodium_memcmp(digest_of(guess).data(), digest_.data(), digest_.size()) == 0;
}

void Session::receive(std::string_view bytes, Instant now) {
    input_ += bytes;
    std::string_view rest = input_;
    while (!ended_) {
        auto const request = parse_request(rest);
        if (!request) return end_with("ERR Protocol error: " + request.error());
        if (request->length == 0) break;
        rest.remove_prefix(request->length);
        if (!request->words.empty()) execute(lower_case(request->words.front()), Words(request->words).subspan(1), now);
        if (out_.size() > most_unsent_bytes) end_with("ERR too many replies are waiting to be read");
    }
    input_ = std::string(rest);
}

void Session::end_with(std::string_view error) {
    out_.error(error);
    ended_ = true;
}

void Session::execute(std::string const& command, Words arguments, Instant now) {
    if (command == "quit") {
        ended_ = true;
        return out_.simple("OK");
    }
    if (command == "auth") return auth(arguments);
    if (command == "hello") return hello(arguments);
    if (!authenticated_) return out_.error("NOAUTH Authentication required.");
    if (command == "ping") return ping(arguments);
    if (execute_subscription(command, arguments)) return;
    if (subscriptions() > 0 && out_.protocol() == 2)
        return out_.error("ERR only (P)SUBSCRIBE, (P)UNSUBSCRIBE, PING and QUIT are allowed while subscribed");
    if (command == "role") return Queries(directory_, dialled_, now, out_).role();
    if (command == "info") return Queries(directory_, dialled_, now, out_).info();
    if (command != "sentinel" && command != "client")
        return out_.error(fmt::format("ERR unknown command '{}'", command.substr(0, 64)));
    if (arguments.empty()) return out_.error(fmt::format("ERR wrong number of arguments for '{}' command", command));
    if (command == "client") return client(arguments);
    Queries(directory_, dialled_, now, out_).sentinel(arguments);
}

bool Session::authenticate(std::string_view user, std::string_view guess) {
    if (!password_.is_required() || (password_.matches(guess) && user == "default")) {
        authenticated_ = true;
        return true;
    }
    out_.error("WRONGPASS invalid username-password pair or user is disabled.");
    ended_ = ++wrong_passwords_ >= most_wrong_passwords;
    return false;
}

void Session::auth(Words arguments) {
    if (arguments.empty() || arguments.size() > 2) return out_.error("ERR wrong number of arguments for 'auth' command");
    if (authenticate(arguments.size() == 2 ? arguments.front() : "default", arguments.back())) out_.simple("OK");
}

// HELLO [VERSION [AUTH USER PASSWORD] [SETNAME NAME]]
void Session::hello(Words arguments) {
    if (!arguments.empty() && arguments[0] != "2" && arguments[0] != "3") return out_.error("NOPROTO unsupported protocol version");
    for (std::size_t index = 1; index < arguments.size();) {
        std::string const option = lower_case(arguments[index]);
        std::size_t const next = index + (option == "auth" ? 3 : 2);
        if ((option != "auth" && option != "setname") || next > arguments.size()) return out_.error("ERR Syntax error in HELLO");
        if (option == "auth" && !authenticate(arguments[index + 1], arguments[index + 2])) return;
        index = next;
    }
    if (!authenticated_) return out_.error("NOAUTH Authentication required. Send AUTH first, or add the option AUTH to HELLO.");
    if (!arguments.empty()) out_.use_protocol(arguments[0] == "3" ? 3 : 2);
    out_.map(6);
    for (std::string_view const word : std::to_array<std::string_view>({"server", "redis", "version", imitated_version, "proto"}))
        out_.bulk(word);
    out_.integer(static_cast<std::size_t>(out_.protocol()));
    out_.bulk("id");
    out_.integer(1);
    for (std::string_view const word : {"mode", "sentinel", "modules"}) out_.bulk(word);
    out_.array(0);
}

void Session::ping(Words arguments) {
    if (subscriptions() > 0 && out_.protocol() == 2) {
        out_.array(2);
        out_.bulk("pong");
        return out_.bulk(arguments.empty() ? "" : arguments.front());
    }
    if (arguments.empty()) return out_.simple("PONG");
    out_.bulk(arguments.front());
}

// Clients name themselves when they connect. Nothing here shows those names.
void Session::client(Words arguments) {
    std::string const subcommand = lower_case(arguments.front());
    if (subcommand == "setinfo" && arguments.back().starts_with("ioredis")) is_ioredis_ = true;
    if (subcommand == "setname" || subcommand == "setinfo") return out_.simple("OK");
    out_.error(fmt::format("ERR unknown subcommand '{}'", subcommand.substr(0, 64)));
}

bool Session::execute_subscription(std::string const& command, Words arguments) {
    std::set<std::string>& names = command.starts_with('p') ? patterns_ : channels_;
    if (command == "subscribe" || command == "psubscribe")
        subscribe(command, names, arguments);
    else if (command == "unsubscribe" || command == "punsubscribe")
        unsubscribe(command, names, arguments);
    else
        return false;
    return true;
}

void Session::subscribe(std::string const& command, std::set<std::string>& names, Words arguments) {
    if (arguments.empty()) return out_.error(fmt::format("ERR wrong number of arguments for '{}' command", command));
    for (std::string const& name : arguments) {
        if (name.size() > longest_channel_name || (subscriptions() == most_subscriptions && !names.contains(name)))
            return end_with("ERR a client may have 64 subscriptions, with names of up to 128 bytes");
        names.insert(name);
        confirm_subscription(command, &name);
    }
}

void Session::unsubscribe(std::string const& command, std::set<std::string>& names, Words arguments) {
    std::vector<std::string> const all(names.begin(), names.end());
    if (arguments.empty()) arguments = all;
    if (arguments.empty()) confirm_subscription(command, nullptr);
    for (std::string const& name : arguments) {
        names.erase(name);
        confirm_subscription(command, &name);
    }
}

void Session::confirm_subscription(std::string const& command, std::string const* name) {
    out_.push(3);
    out_.bulk(command);
    if (name == nullptr)
        out_.null_bulk();
    else
        out_.bulk(*name);
    out_.integer(subscriptions());
}

std::string Session::text_of(News const& news) const {
    std::string const primary = directory_.address_of(news.primary, dialled_.address);
    std::string const replica = directory_.address_of(other(news.primary), dialled_.address);
    if (news.about == News::About::change_of_primary)
        return fmt::format("{0} {1} {3} {2} {3}", news.name, replica, primary, news.port);
    if (news.about == News::About::replica)
        return fmt::format("slave {1}:{3} {1} {3} @ {0} {2} {3}", news.name, replica, primary, news.port);
    return fmt::format("master {} {} {}{}", news.name, primary, news.port, news.channel == "+odown" ? " #quorum 2/2" : "");
}

// ioredis gives up for good if +switch-master arrives while it is looking for the primary. It unsubscribes when it has found one.
void Session::announce(News const& news, Instant now) {
    if (news.about != News::About::change_of_primary || !is_ioredis_ || subscriptions() == 0) return publish(news);
    held_.emplace_back(news.clients_were_closed ? now + ioredis_reconnection_time : now, news);
    announce_held(now);
}

void Session::announce_held(Instant now) {
    for (; !held_.empty() && held_.front().first <= now; held_.erase(held_.begin())) publish(held_.front().second);
}

void Session::publish(News const& news) {
    if (ended_ || subscriptions() == 0) return;
    if (out_.size() > most_unsent_bytes) return end_with("ERR too many messages are waiting to be read");
    std::string const message = text_of(news);
    auto const push = [&](std::initializer_list<std::string_view> words) {
        out_.push(words.size());
        for (std::string_view const word : words) out_.bulk(word);
    };
    if (channels_.contains(news.channel)) push({"message", news.channel, message});
    for (std::string const& pattern : patterns_)
        if (fnmatch(pattern.c_str(), news.channel.c_str(), 0) == 0) push({"pmessage", pattern, news.channel, message});
}

}  // namespace clusterd::sentinel
