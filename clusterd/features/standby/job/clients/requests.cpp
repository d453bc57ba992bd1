#include "clusterd/features/standby/job/clients/requests.hpp"

#include "agents/plain_http.hpp"
#include "agents/plain_http_response.hpp"
#include "clusterd/platform/guard/guard_events.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <netinet/in.h>
#include <poll.h>
#include <array>

namespace clusterd::clients {
namespace {

constexpr std::chrono::milliseconds request_patience(2000);

class GuardWithoutPrograms final : public GuardClient {
public:
    Result<pid_t> spawn(SpawnRequest const& /*request*/) override { return Error{"the clients' view runs no programs"}; }
};

// A server may answer the peer differently on purpose, so any HTTP response passes.
HealthSpec check_of(Port const& port) {
    HealthSpec check;
    check.type = port.check;
    for (CheckAttribute const& attribute : port.attributes) check.attributes[attribute.name] = attribute.value;
    for (char const* const name : {"body", "header", "ca-file", "share"}) check.attributes.erase(name);
    check.attributes["status"] = "100-599";
    check.attributes["tls-verify"] = "no";
    return check;
}

CheckOutcome run_once(HealthSpec const& check) {
    GuardEvents events;
    GuardWithoutPrograms guard;
    ResourceSpec const resource{};
    return make_agent(check, resource, guard, events)->check(boot_now() + request_patience);
}

struct FetchedPage {
    int status = 0;
    std::int64_t size = -1;
};

// Unlike a health check, this measures the page. The result is empty if the response needs
// libcurl.
std::optional<FetchedPage> fetch_page(PlainHttpRequest const& request) {
    using State = PlainHttpResponse::State;
    Instant const deadline = boot_now() + request_patience;
    UniqueFd const socket(::socket(request.server.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    int const fd = socket.get();
    if (!socket) return FetchedPage{};
    (void)::connect(fd, reinterpret_cast<sockaddr const*>(&request.server.address), request.server.size);
    if (!wait_for(fd, POLLOUT, deadline) || ::send(fd, request.text.data(), request.text.size(), MSG_NOSIGNAL) < 0)
        return FetchedPage{};
    PlainHttpResponse response(false);
    State state = State::incomplete;
    std::array<char, 8192> bytes{};
    while (state == State::incomplete && ms_left(deadline) > 0 && wait_for(fd, POLLIN, deadline)) {
        ssize_t const count = ::recv(fd, bytes.data(), bytes.size(), 0);
        if (count < 0) break;
        state = count == 0 ? response.connection_closed() : response.receive({bytes.data(), static_cast<std::size_t>(count)});
    }
    if (state == State::unusual) return std::nullopt;
    if (state != State::complete) return FetchedPage{};
    HttpExpectation any_response;
    any_response.status = {100, 599};
    return FetchedPage{response.judge(any_response).http_status, static_cast<std::int64_t>(response.body_received())};
}

}  // namespace

void request_as_owner(Port& port) {
    if (port.check != "http") return;
    HealthSpec const check = check_of(port);
    auto const request = plain_http_request(Attributes(check.attributes));
    auto const page = request && request->text.starts_with("GET ") ? fetch_page(*request) : std::nullopt;
    port.owner_status = page ? page->status : run_once(check).http_status;
    if (page && page->status != 0) port.page_size = page->size;
}

void request_as_standby(Port& port) {
    bool const is_http = port.check == "http";
    if (port.check.empty() || (is_http && port.owner_status == 0)) return;
    HealthSpec check = check_of(port);
    check.attributes[is_http ? "connect" : "address"] = port.address;
    CheckOutcome const outcome = run_once(check);
    port.standby_status = outcome.http_status;
    if (outcome.result == Health::failed) port.failure = outcome.message;
}

}  // namespace clusterd::clients
