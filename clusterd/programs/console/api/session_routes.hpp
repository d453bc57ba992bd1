// The routes that need a session. Console has already checked the request's host, origin and session. Thread-safe.
#pragma once

#include "clusterd/programs/console/api/check_metrics.hpp"
#include "clusterd/programs/console/api/fleet.hpp"
#include "clusterd/programs/console/api/json.hpp"
#include "clusterd/programs/console/api/live_feed.hpp"
#include "clusterd/programs/console/api/logins.hpp"
#include "clusterd/programs/console/api/operations.hpp"

#include <atomic>
#include <semaphore>

namespace clusterd::console {

class SessionRoutes {
public:
    SessionRoutes(Cluster& cluster, Logins& logins, std::string peer_url, FleetPairs fleet);

    HttpResponse respond(HttpRequest const& request, Session const& session);
    // The response to a successful login.
    HttpResponse welcome(HttpRequest const& request, std::string const& secret);

private:
    HttpResponse get(HttpRequest const& request, Session const& session);
    HttpResponse post(HttpRequest const& request, Identity const& identity);
    json::object session_document(HttpRequest const& request, Session const& session);
    HttpResponse stream(HttpRequest const& request, Identity const& identity);
    HttpResponse daemon_route(HttpRequest const& request, Identity const& identity);
    HttpResponse group(std::string const& name, Identity const& identity);
    HttpResponse start_operation(HttpRequest const& request, Identity const& identity);
    HttpResponse answer_question(std::string_view id, HttpRequest const& request, Identity const& identity);
    HttpResponse check_configuration(HttpRequest const& request, Identity const& identity);
    HttpResponse preview(std::string const& command, Identity const& identity);
    HttpResponse run_limited(std::function<HttpResponse()> const& work);

    Cluster& cluster_;
    Logins& logins_;
    std::string const peer_url_;
    ActiveConfig config_;
    RecentChecks recent_checks_;
    Fleet fleet_;
    LiveFeed read_only_feed_;  // The daemon removes secrets from the data for this role.
    LiveFeed operator_feed_;
    Operations operations_;
    std::atomic<int> read_only_requests_ = 0;  // Read-only users must not occupy all threads.
    std::atomic<int> read_only_previews_ = 0;
    std::counting_semaphore<> free_processes_{2};  // It limits the clusterctl processes that read-only users can cause.
};

}  // namespace clusterd::console
