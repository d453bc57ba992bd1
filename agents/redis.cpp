// See redis.hpp.
#include "agents/redis.hpp"

#include "clusterd/platform/net/connection.hpp"
#include "agents/redis_answer.hpp"
#include "agents/text.hpp"
#include "config/attributes.hpp"
#include "clusterd/platform/os/secret_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <initializer_list>

namespace clusterd {
namespace {

constexpr std::size_t most_bytes = 1 << 20;  // of an answer

std::string command(std::initializer_list<std::string> words) {
    std::string text = fmt::format("*{}\r\n", words.size());
    for (auto const& w : words) text += fmt::format("${}\r\n{}\r\n", w.size(), w);
    return text;
}

class Redis final : public Agent {
public:
    explicit Redis(HealthSpec const& health) {
        Attributes const attributes(health.attributes);
        to_ = endpoint(attributes.text("address"), attributes.number("port", 6379));
        user_ = attributes.text("user");
        password_file_ = attributes.text("password-file");
        role_ = attributes.text("role");
    }

    CheckOutcome check(Instant deadline) override {
        Connection server(to_);
        if (auto const opened = server.open(deadline); opened.result != Health::ok) return opened;
        std::string pending;
        if (!password_file_.empty()) {
            auto const secret = read_secret_file(password_file_);
            if (!secret) return {Health::unknown, secret.error()};
            std::string const password = secret->substr(0, secret->find_first_of("\r\n"));
            auto const login = ask(server, user_.empty() ? command({"AUTH", password}) : command({"AUTH", user_, password}), pending, deadline);
            if (login.outcome.result != Health::ok) return login.outcome;
            if (is_impaired(login.reply)) return impaired(login.reply);
            if (login.reply.error) return {Health::unknown, fmt::format("{}: login refused: {}", to_.where, one_line(login.reply.text, 100))};
        }
        auto const pong = ask(server, command({"PING"}), pending, deadline);
        if (pong.outcome.result != Health::ok) return pong.outcome;
        if (is_impaired(pong.reply)) return impaired(pong.reply);
        if (pong.reply.error) {
            bool const check_refused = is_error(pong.reply, {"NOAUTH", "NOPERM", "DENIED", "ERR unknown command"});
            return {check_refused ? Health::unknown : Health::failed, fmt::format("{}: {}", to_.where, one_line(pong.reply.text, 200)), is_error(pong.reply, {"LOADING"})};
        }
        if (pong.reply.text != "PONG") return {Health::failed, fmt::format("{}: unexpected response to PING: \"{}\"", to_.where, one_line(pong.reply.text, 100))};
        return role_.empty() ? CheckOutcome{Health::ok, to_.where + ": responds to PING"} : check_role(server, pending, deadline);
    }

private:
    struct Answer {
        CheckOutcome outcome;
        RedisReply reply;
    };

    static bool is_error(RedisReply const& reply, std::initializer_list<char const*> beginnings) {
        return reply.error && std::any_of(beginnings.begin(), beginnings.end(), [&](char const* each) { return reply.text.starts_with(each); });
    }
    // The server is alive. A restart would cut off its clients and lose what it has not saved, and would not remove the cause.
    static bool is_impaired(RedisReply const& reply) {
        return is_error(reply, {"ERR max number of clients", "MISCONF", "BUSY", "OOM", "MASTERDOWN", "NOREPLICAS", "CLUSTERDOWN"});
    }
    CheckOutcome impaired(RedisReply const& reply) const { return {Health::degraded, fmt::format("{}: {}", to_.where, one_line(reply.text, 200))}; }

    CheckOutcome check_role(Connection& server, std::string& pending, Instant deadline) const {
        auto const said = ask(server, command({"ROLE"}), pending, deadline);
        if (said.outcome.result != Health::ok) return said.outcome;
        if (said.reply.error) return {Health::unknown, fmt::format("{}: cannot query the server's role: {}", to_.where, one_line(said.reply.text, 100))};
        std::string const is = said.reply.text == "slave" ? "replica" : said.reply.text;
        if (is != role_) return {Health::failed, fmt::format("{}: the server's role is {}; expected {}", to_.where, one_line(is, 40), role_)};
        return {Health::ok, fmt::format("{}: responds to PING, role {}", to_.where, is)};
    }

    Answer ask(Connection& server, std::string const& words, std::string& pending, Instant deadline) const {
        if (auto const out = server.say(words, deadline); out.result != Health::ok) return {out, {}};
        for (;;) {
            if (auto reply = read_redis_reply(pending)) {
                if (reply->size == 0) return {{Health::failed, fmt::format("{}: the response is not from Redis: \"{}\"", to_.where, one_line(pending, 100))}, {}};
                pending.erase(0, reply->size);
                return {{Health::ok, {}}, std::move(*reply)};
            }
            if (pending.size() > most_bytes) return {{Health::failed, to_.where + ": the response is larger than 1 MiB"}, {}};
            switch (server.hear(pending, deadline)) {
                case Connection::Heard::more: break;
                case Connection::Heard::late: return {{Health::failed, to_.where + ": no response in time"}, {}};
                case Connection::Heard::closed: return {{Health::failed, to_.where + ": the server closed the connection"}, {}};
                case Connection::Heard::error: return {{Health::failed, fmt::format("{}: {}", to_.where, std::strerror(server.error()))}, {}};
            }
        }
    }

    Endpoint to_;
    std::string user_, password_file_, role_;
};

}  // namespace

AgentPtr make_redis_agent(HealthSpec const& health, ResourceSpec const&, GuardClient&, GuardEvents&) { return std::make_unique<Redis>(health); }

}  // namespace clusterd
