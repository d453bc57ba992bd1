// The checks of a running server that are too costly for every look.
#pragma once

#include "resources/replication/redis/client.hpp"

namespace clusterd::redis {

inline constexpr char const* too_many_clients_warning =
    "Redis refuses new connections, because it has reached 'maxclients'. Close idle connections, or raise that setting.";

class Checkup {
public:
    Checkup(Settings const& settings, Client& server) : settings_(settings), server_(server) {}

    // Returns the text for CopyState::warning. It fails if the server has stopped answering new connections.
    Result<std::string> run(Info const& info, Instant deadline);
    // The server has stopped.
    void reset();

private:
    void connect_anew(Instant deadline);
    void renew_own_account(Instant deadline);
    void review(Info const& info, Instant deadline);
    std::string settings_warning(Instant deadline);

    Settings const& settings_;
    Client& server_;
    Instant next_connection_ = long_ago, healthy_until_ = long_ago;
    Instant next_review_ = long_ago, reviewed_until_ = long_ago;
    std::string reviewed_;  // The account's rules and Info::orders() at the last review.
    int failed_connections_ = 0;
    std::string greeting_;
    std::string tls_problem_;
    std::string settings_warning_;
};

}  // namespace clusterd::redis
