// The requests that clusterd-remote serves: the web console, and the API for clients with a certificate.
//
// An API request is passed on to the daemon's socket in the name of the client's certificate. The client has read-only access
// unless it is named as an operator.
#pragma once

#include "clusterd/programs/console/api/console.hpp"

#include <atomic>
#include <string>
#include <vector>

namespace clusterd::remote {

class Server final : public console::HttpService {
public:
    Server(console::Console& web, std::string socket, std::vector<std::string> operators)
        : console_(web), socket_(std::move(socket)), operators_(std::move(operators)) {}

    std::size_t body_limit(console::HttpRequest const& head) override;
    console::HttpResponse respond(console::HttpRequest const& request) override;

private:
    console::HttpResponse pass_on(console::HttpRequest const& request, std::string const& name) const;

    console::Console& console_;
    std::string const socket_;
    std::vector<std::string> const operators_;  // common names
    std::atomic<int> api_requests_ = 0;
};

}  // namespace clusterd::remote
