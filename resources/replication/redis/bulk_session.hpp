// A connection for reading a server's data. It sends many commands at once, and never reconnects.
//
// After the first failure, every reply is empty. So the caller must check problem() before it relies on what it has read.
#pragma once

#include "resources/replication/redis/client.hpp"
#include "resources/replication/redis/reply_reader.hpp"

#include <cstdint>

namespace clusterd::redis {

class BulkSession {
public:
    static constexpr std::size_t whole_strings = SIZE_MAX;

    // Connects and logs in. `interruption` is called at least five times a second, and returns a reason to give up, or "".
    BulkSession(Settings const& settings, std::string const& address, std::function<std::string()> interruption);

    // The command is sent with the next call of receive().
    void queue(Command const& command) { unsent_ += request_for(command); }
    // An error reply is a failure, unless it says that the key has gone or has changed its type.
    Reply receive(std::size_t longest_kept = whole_strings);
    Reply ask(Command const& command, std::size_t longest_kept = whole_strings);
    // For a command that the server may not have. An error reply is returned like any other.
    Reply try_command(Command const& command);

    [[nodiscard]] std::string const& problem() const { return problem_; }

private:
    Reply read(std::size_t longest_kept);
    Result<Done> hear(std::string& bytes);

    Endpoint const server_;
    Channel connection_;
    std::function<std::string()> const interruption_;
    ReplyReader reader_;
    std::string unsent_;
    std::string problem_;
};

}  // namespace clusterd::redis
