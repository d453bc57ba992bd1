// See redis.hpp.
#include "agents/redis.hpp"

#include "clusterd/platform/net/connection.hpp"
#include "agents/database_login.hpp"
#include "clusterd/platform/databases/redis_answer.hpp"
#include "agents/text.hpp"
#include "config/attributes.hpp"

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
    explicit Redis(HealthSpec const& health) : login_(health, 6379), role_(Attributes(health.attributes).text("role")) {}

    CheckOutcome check(Instant deadline) override {
        Connection server(login_.server);
        if (auto const opened = server.open(deadline); opened.result != Health::ok) return opened;
        std::string pending;
        if (!login_.password_file.empty()) {
            auto const password = login_.read_password();
            if (!password) return {Health::unknown, password.error()};
            auto const login = ask(server, login_.user.empty() ? command({"AUTH", *password}) : command({"AUTH", login_.user, *password}), pending, deadline);
            if (login.outcome.result != Health::ok) return login.outcome;
            if (is_impaired(login.reply)) return impaired(login.reply);
            if (login.reply.error) return {Health::unknown, fmt::format("{}: login refused: {}", login_.server.where, one_line(login.reply.text, 100))};
        }
        auto const pong = ask(server, command({"PING"}), pending, deadline);
        if (pong.outcome.result != Health::ok) return pong.outcome;
        if (is_impaired(pong.reply)) return impaired(pong.reply);
        if (pong.reply.error) {
            bool const check_refused = is_error(pong.reply, {"NOAUTH", "NOPERM", "DENIED", "ERR unknown command"});
            return {check_refused ? Health::unknown : Health::failed, fmt::format("{}: {}", login_.server.where, one_line(pong.reply.text, 200)), is_error(pong.reply, {"LOADING"})};
        }
        if (pong.reply.text != "PONG") return {Health::failed, fmt::format("{}: unexpected response to PING: \"{}\"", login_.server.where, one_line(pong.reply.text, 100))};
        return role_.empty() ? CheckOutcome{Health::ok, login_.server.where + ": responds to PING"} : check_role(server, pending, deadline);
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
    CheckOutcome impaired(RedisReply const& reply) const { return {Health::degraded, fmt::format("{}: {}", login_.server.where, one_line(reply.text, 200))}; }

    CheckOutcome check_role(Connection& server, std::string& pending, Instant deadline) const {
        auto const said = ask(server, command({"ROLE"}), pending, deadline);
        if (said.outcome.result != Health::ok) return said.outcome;
        if (said.reply.error) return {Health::unknown, fmt::format("{}: cannot query the server's role: {}", login_.server.where, one_line(said.reply.text, 100))};
        std::string const is = said.reply.text == "slave" ? "replica" : said.reply.text;
        if (is != role_) return {Health::failed, fmt::format("{}: the server's role is {}; expected {}", login_.server.where, one_line(is, 40), role_)};
        return {Health::ok, fmt::format("{}: responds to PING, role {}", login_.server.where, is)};
    }

    Answer ask(Connection& server, std::string const& words, std::string& pending, Instant deadline) const {
        if (auto const out = server.say(words, deadline); out.result != Health::ok) return {out, {}};
        for (;;) {
            if (auto reply = read_redis_reply(pending)) {
                if (reply->size == 0) return {{Health::failed, fmt::format("{}: the response is not from Redis: \"{}\"", login_.server.where, one_line(pending, 100))}, {}};
                pending.erase(0, reply->size);
                return {{Health::ok, {}}, std::move(*reply)};
            }
            if (pending.size() > most_bytes) return {{Health::failed, login_.server.where + ": the response is larger than 1 MiB"}, {}};
            switch (server.hear(pending, deadline)) {
                case Connection::Heard::more: break;
                case Connection::Heard::late: return {{Health::failed, login_.server.where + ": no response in time"}, {}};
                case Connection::Heard::closed: return {{Health::failed, login_.server.where + ": the server closed the connection"}, {}};
                case Connection::Heard::error: return {{Health::failed, fmt::format("{}: {}", login_.server.where, std::strerror(server.error()))}, {}};
            }
        }
    }

    DatabaseLogin const login_;
    std::string const role_;
};

}  // namespace

AgentPtr make_redis_agent(HealthSpec const& health, ResourceSpec const&, GuardClient&, GuardEvents&) { return std::make_unique<Redis>(health); }

}  // namespace clusterd
