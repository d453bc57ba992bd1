// A connection to the resource's Redis server on one of the nodes. It is opened when it is needed.
//
// Redis reads from all its connections in turn, and every new connection begins with a round trip. So a command from an earlier
// connection, which may be that of a previous agent host, cannot take effect after a command that is sent here.
#pragma once

#include "clusterd/platform/databases/redis_answer.hpp"
#include "resources/replication/redis/channel.hpp"
#include "resources/replication/redis/info.hpp"
#include "resources/replication/redis/settings.hpp"

#include <optional>
#include <string>
#include <vector>

namespace clusterd::redis {

using Command = std::vector<std::string>;
std::string request_for(Command const& command);

class Client {
public:
    enum class Trouble : std::uint8_t { unreachable, login_refused, too_many_clients, other };

    Client(Settings const& settings, std::string const& address, unsigned mark = 0)
        : settings_(settings), server_(endpoint(address, settings.port)) {
        server_.mark = mark;
    }

    // An error reply is a failure. If the server has closed an idle connection, the command is sent again on a new one.
    Result<RedisReply> ask(Command const& command, Instant deadline);
    // An error reply is returned like any other.
    Result<RedisReply> ask_once(Command const& command, Instant deadline);
    Result<Done> run(Command const& command, Instant deadline);
    // For a command that returns an array of any length. An error reply gives an empty list.
    Result<std::vector<std::string>> list(Command const& command, Instant deadline);
    Result<Info> info(Instant deadline);
    Result<std::string> setting(std::string const& name, Instant deadline);
    // Makes a replica confirm its offset to its primary now. Otherwise it does so only once a second.
    void prompt_acknowledgement(Instant deadline);
    // Sends SHUTDOWN, to which a server responds only if it refuses.
    Result<Done> shut_down(Instant deadline);

    void close() { connection_.reset(); }
    // The login that the server has accepted last.
    [[nodiscard]] Login const& login() const { return login_; }
    // The cause of the last failure.
    [[nodiscard]] Trouble trouble() const { return trouble_; }

private:
    Result<Done> open(Instant deadline);
    Result<Done> log_in(Instant deadline);
    Result<RedisReply> try_login(Login const& login, Instant deadline);
    Result<RedisReply> exchange(std::string const& request, Instant deadline);
    Result<RedisReply> receive(Instant deadline);
    [[nodiscard]] bool has_lost_rights(std::string const& reply) const;
    Error refused_login();
    Error drop(std::string const& problem);

    Settings const& settings_;
    Endpoint server_;
    std::optional<Channel> connection_;
    Login login_;
    std::string received_;
    Trouble trouble_ = Trouble::other;
};

}  // namespace clusterd::redis
