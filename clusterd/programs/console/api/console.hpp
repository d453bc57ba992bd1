// The web console's HTTP service: the page's files, and the routes below /console/ (docs/internals/console-api.md).
#pragma once

#include "clusterd/programs/console/access/assets.hpp"
#include "clusterd/programs/console/api/logins.hpp"
#include "clusterd/programs/console/cluster/fleet_file.hpp"

#include <memory>
#include <mutex>

namespace clusterd::console {

class SessionRoutes;

struct ConsoleSettings {
    LoginSettings login = {};
    std::vector<std::string> host_names = {};  // They are accepted besides addresses, localhost and the certificate's names.
    std::string peer_url = {};                 // Over TLS, the default is the peer's name with this server's port.
    FleetPairs fleet = {};
    std::string cluster_name = {};  // For the login page. If it is empty, the daemon is asked.
};

class Console final : public HttpService {
public:
    Console(Cluster& cluster, Assets assets, ConsoleSettings settings);
    ~Console() override;

    bool serves(HttpRequest const& request) const;
    std::size_t body_limit(HttpRequest const& head) override;
    HttpResponse respond(HttpRequest const& request) override;

private:
    HttpResponse checked_response(HttpRequest const& request);
    std::string cluster_name();

    Cluster& cluster_;
    std::mutex name_mutex_;
    std::string cluster_name_;
    Assets const assets_;
    std::vector<std::string> host_names_;
    Logins logins_;
    std::unique_ptr<SessionRoutes> routes_;
};

}  // namespace clusterd::console
