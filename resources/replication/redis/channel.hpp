// A connection to a Redis server, with TLS if the resource's port needs it. libssl is loaded when it is first needed.
#pragma once

#include "clusterd/platform/net/connection.hpp"
#include "resources/replication/redis/settings.hpp"

#include <memory>

namespace clusterd::redis {

class Channel {
public:
    explicit Channel(Endpoint const& server);
    Channel(Channel const&) = delete;
    Channel& operator=(Channel const&) = delete;
    ~Channel();

    // It presents the certificate that the server uses as a replica. The peer's certificate must be from the configured authority.
    CheckOutcome open(Settings const& settings, Instant deadline);
    CheckOutcome say(std::string_view text, Instant deadline);
    Connection::Heard hear(std::string& answer, Instant deadline);

    // Why TLS has failed. It is empty if the server was only silent or unreachable.
    [[nodiscard]] std::string const& tls_problem() const { return tls_problem_; }

private:
    class Tls;

    Connection::Heard exchange_records(int result, Instant deadline);

    Endpoint const& server_;
    Connection connection_;
    std::unique_ptr<Tls> tls_;
    std::string tls_problem_;
};

}  // namespace clusterd::redis
