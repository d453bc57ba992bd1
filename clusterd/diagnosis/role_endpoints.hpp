// Answers a load balancer's HTTP check about this node's database server, with the paths and status codes of Patroni.
#pragma once

#include "clusterd/core/model/status.hpp"

#include <string>
#include <string_view>

namespace clusterd {

struct RoleResponse {
    unsigned status = 503;
    std::string body;  // JSON.
};

// `target` is the path with its query. The HTTP server limits it to 8 KiB.
RoleResponse role_response(Status const& status, std::string const& resource, std::string_view target);

}  // namespace clusterd
