#include "resources/replication/redis/client.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/redis/reply_reader.hpp"

#include <fmt/format.h>

#include <thread>

namespace clusterd::redis {
namespace {

constexpr std::size_t longest_response = 1U << 20;
constexpr std::size_t longest_quoted_error = 200;

// The server runs a long script, and accepts commands again afterwards.
bool is_busy(Result<RedisReply> const& reply) {
    return reply && reply->error && reply->text.starts_with("BUSY ");
}

}  // namespace

std::string request_for(Command const& command) {
    std::string request = fmt::format("*{}\r\n", command.size());
    for (std::string const& word : command) request += fmt::format("${}\r\n{}\r\n", word.size(), word);
    return request;
}

Error Client::drop(std::string const& problem) {
    std::string const tls_problem = connection_ ? connection_->tls_problem() : "";
    close();
    if (tls_problem.empty()) return {"Redis at " + server_.where + " " + problem};
    trouble_ = Trouble::login_refused;
    return {"cannot log in to Redis at " + server_.where + ": " + tls_problem};
}

Result<RedisReply> Client::receive(Instant deadline) {
    for (;;) {
        if (std::optional<RedisReply> reply = read_redis_reply(received_)) {
            if (reply->size == 0) return drop("sent an invalid response");
            received_.erase(0, reply->size);
            return std::move(*reply);
        }
        if (received_.size() > longest_response) return drop("sent a response of more than 1 MiB");
        Connection::Heard const heard = connection_->hear(received_, deadline);
        if (heard == Connection::Heard::late) return drop("did not respond in time");
        if (heard != Connection::Heard::more) return drop("closed the connection");
    }
}

Result<RedisReply> Client::exchange(std::string const& request, Instant deadline) {
    if (connection_->say(request, deadline).result != Health::ok) return drop("does not accept commands");
    return receive(deadline);
}

Result<Done> Client::open(Instant deadline) {
    trouble_ = Trouble::other;
    if (connection_) return Done{};
    received_.clear();
    CheckOutcome const opened = connection_.emplace(server_).open(settings_, deadline);
    if (opened.result == Health::ok) return log_in(deadline);
    trouble_ = connection_->tls_problem().empty() ? Trouble::unreachable : Trouble::login_refused;
    close();
    return Error{"cannot connect to Redis at " + opened.message};
}

// An account of clusterd that has lost its rights counts as refused.
Result<RedisReply> Client::try_login(Login const& login, Instant deadline) {
    Command const command = login.password.empty() ? Command{"ROLE"} : Command{"AUTH", login.user, login.password};
    auto reply = exchange(request_for(command), deadline);
    if (!reply || reply->error || login.user != own_account) return reply;
    auto trial = exchange(request_for({"ROLE"}), deadline);
    if (!trial) return trial;
    if (!trial->text.starts_with("NOPERM")) return reply;
    // Without a password, the next login would continue as this account.
    auto const reset = exchange(request_for({"RESET"}), deadline);
    return reset ? trial : reset;
}

Result<Done> Client::log_in(Instant deadline) {
    auto const logins = settings_.logins();
    if (!logins) {
        close();
        return logins.failure();
    }
    for (Login const& login : *logins) {
        auto const reply = try_login(login, deadline);
        if (!reply) return reply.failure();
        if (!reply->error) {
            login_ = login;
            return Done{};
        }
        if (reply->text.starts_with("ERR max number of clients")) trouble_ = Trouble::too_many_clients;
        // Other errors are not quoted, because Redis repeats the arguments of a command that it does not know.
        if (!reply->text.starts_with("NOAUTH") && !reply->text.starts_with("WRONGPASS") && !reply->text.starts_with("NOPERM"))
            return drop("does not accept a new client; the server may be busy with a script, or may have reached maxclients");
    }
    return refused_login();
}

// clusterd's account has all rights, so a refusal means that somebody has changed the account.
bool Client::has_lost_rights(std::string const& reply) const {
    return login_.user == own_account && reply.starts_with("NOPERM");
}

Error Client::refused_login() {
    trouble_ = Trouble::login_refused;
    if (settings_.password_file.empty())
        return drop("refuses the user 'default'; add the attribute 'password-file', or use the same 'requirepass' on both nodes");
    return drop(
        fmt::format("rejects the password in {0}, or limits clusterd's account; the file must be the same on both nodes. "
                    "Run 'ACL SETUSER {1} on >PASSWORD ~* &* +@all'. With an 'aclfile', also let the server's user write "
                    "to its directory",
                    settings_.password_file, own_account));
}

Result<std::vector<std::string>> Client::list(Command const& command, Instant deadline) {
    if (auto const opened = open(deadline); !opened) return opened.failure();
    if (connection_->say(request_for(command), deadline).result != Health::ok) return drop("does not accept commands");
    ReplyReader reader([&](std::string& bytes) -> Result<Done> {
        if (connection_->hear(bytes, deadline) == Connection::Heard::more) return Done{};
        return Error{"no response"};
    });
    auto reply = reader.read(longest_response);
    if (!reply || reply->text.starts_with("BUSY ")) return drop("did not respond to " + command.front());
    if (has_lost_rights(reply->text)) return refused_login();
    std::vector<std::string> texts;
    for (Reply& item : reply->items) texts.push_back(std::move(item.text));
    return texts;
}

Result<RedisReply> Client::ask(Command const& command, Instant deadline) {
    bool may_be_stale = connection_.has_value();
    for (;;) {
        if (auto const opened = open(deadline); !opened) return opened.failure();
        Result<RedisReply> reply = exchange(request_for(command), deadline);
        if (reply && reply->error && has_lost_rights(reply->text)) reply = refused_login();
        bool const has_time = ms_left(deadline) > 0;
        if (!reply && has_time && std::exchange(may_be_stale, false)) continue;
        if (is_busy(reply) && ms_left(deadline) > 20) {
            std::this_thread::sleep_for(std::chrono::milliseconds(10));
            continue;
        }
        if (!reply || !reply->error) return reply;
        return Error{
            fmt::format("Redis at {} refused {}: {}", server_.where, command.front(), reply->text.substr(0, longest_quoted_error))};
    }
}

Result<RedisReply> Client::ask_once(Command const& command, Instant deadline) {
    if (auto const opened = open(deadline); !opened) return opened.failure();
    return exchange(request_for(command), deadline);
}

Result<Done> Client::run(Command const& command, Instant deadline) {
    auto const reply = ask(command, deadline);
    if (!reply) return reply.failure();
    return Done{};
}

Result<Info> Client::info(Instant deadline) {
    auto const reply = ask(
        {"INFO", "server", "memory", "persistence", "stats", "replication", "commandstats", "errorstats", "keyspace"}, deadline);
    if (!reply) return reply.failure();
    Info info(reply->text);
    if (!info.is_understood()) return drop("answers INFO in an unknown form; use a tested version");
    return info;
}

Result<std::string> Client::setting(std::string const& name, Instant deadline) {
    auto const reply = ask({"CONFIG", "GET", name}, deadline);
    if (!reply) return reply.failure();
    if (reply->elements.size() != 2) return Error{"Redis has no setting " + name + "; clusterd needs Redis 7.0 or later"};
    return reply->elements[1];
}

void Client::prompt_acknowledgement(Instant deadline) {
    if (!open(deadline)) return;
    // REPLCONF GETACK has no response unless it is refused, so ROLE marks the end. Only the response to ROLE is an array.
    auto const reply = exchange(request_for({"REPLCONF", "GETACK", "*"}) + request_for({"ROLE"}), deadline);
    if (reply && reply->elements.empty()) close();
}

Result<Done> Client::shut_down(Instant deadline) {
    if (auto const opened = open(deadline); !opened) return opened.failure();
    auto const refusal = exchange(request_for({"SHUTDOWN", "SAVE", "NOW"}), deadline);
    if (!refusal) return Done{};
    return Error{"Redis could not save its data; check the free space in " + settings_.data + ", and the server's log"};
}

}  // namespace clusterd::redis
