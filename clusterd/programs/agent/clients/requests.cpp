// See requests.hpp.
#include "clusterd/programs/agent/clients/requests.hpp"

#include "agents/curl.hpp"
#include "agents/plain_http.hpp"
#include "agents/plain_http_response.hpp"
#include "clusterd/platform/guard/guard_events.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <netinet/in.h>
#include <poll.h>
#include <algorithm>
#include <array>

namespace clusterd::clients {
namespace {

constexpr std::chrono::milliseconds request_patience(2000);
constexpr in_addr_t outsider_address = 0x7f4d5001;  // 127.77.80.1 is always usable, and few allow lists have it.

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

// Unlike a health check, this measures the page and can choose its source address. The result is empty if the response needs
// libcurl.
std::optional<FetchedPage> fetch_page(PlainHttpRequest const& request, in_addr_t source = INADDR_ANY) {
    using State = PlainHttpResponse::State;
    Instant const deadline = boot_now() + request_patience;
    UniqueFd const socket(::socket(request.server.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    int const fd = socket.get();
    sockaddr_in from{};
    from.sin_family = AF_INET;
    from.sin_addr.s_addr = htonl(source);
    if (!socket || (source != INADDR_ANY && ::bind(fd, reinterpret_cast<sockaddr const*>(&from), sizeof from) != 0))
        return FetchedPage{};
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

// The server's own certificate is the first of the chain.
std::int64_t certificate_date(CURL* easy, std::string_view label) {
    curl_certinfo* chain = nullptr;
    if (curl().easy_getinfo(easy, CURLINFO_CERTINFO, &chain) != CURLE_OK || chain == nullptr || chain->num_of_certs < 1) return 0;
    for (curl_slist const* line = chain->certinfo[0]; line != nullptr; line = line->next)
        if (std::string_view(line->data).starts_with(label))
            return std::max<std::int64_t>(curl().getdate(line->data + label.size(), nullptr), 0);
    return 0;
}

}  // namespace

void request_as_owner(Port& port) {
    if (port.check != "http") return;
    HealthSpec const check = check_of(port);
    auto const request = plain_http_request(Attributes(check.attributes));
    auto const page = request && request->text.starts_with("GET ") ? fetch_page(*request) : std::nullopt;
    port.owner_status = page ? page->status : run_once(check).http_status;
    if (!request || !page || page->status == 0) return;
    port.page_size = page->size;
    // Pages other than the front page are often restricted on purpose.
    if (!port.address.empty() && request->text.starts_with("GET / ") && request->server.address.ss_family == AF_INET)
        port.outsider_status = fetch_page(*request, outsider_address).value_or(FetchedPage{}).status;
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

void read_certificate(Port& port) {
    constexpr std::array tls_ports{443, 465, 636, 993, 995, 8443};
    HealthSpec check = check_of(port);
    std::string url = check.attributes["url"];
    if (url.empty() && std::ranges::find(tls_ports, port.number) != tls_ports.end())
        url = "https://" + endpoint(port.address, port.number).where;
    bool const is_served = port.listening || port.claim == Claim::check;
    if (!is_served || !url.starts_with("https://") || !load_curl()) return;
    List connect_to;
    int no_socket = 0;
    std::array<char, CURL_ERROR_SIZE> error{};
    Easy const easy(curl().easy_init());
    if (!easy) return;
    set_up_fetch(easy.get(), url, port.address, connect_to, no_socket, error.data());
    curl().easy_setopt(easy.get(), CURLOPT_CONNECT_ONLY, 1L);
    curl().easy_setopt(easy.get(), CURLOPT_CERTINFO, 1L);
    curl().easy_setopt(easy.get(), CURLOPT_SSL_VERIFYPEER, 0L);
    curl().easy_setopt(easy.get(), CURLOPT_SSL_VERIFYHOST, 0L);
    curl().easy_setopt(easy.get(), CURLOPT_TIMEOUT_MS, static_cast<long>(request_patience.count()));
    if (curl().easy_perform(easy.get()) != CURLE_OK) return;
    port.valid_from = certificate_date(easy.get(), "Start date:");
    port.valid_until = certificate_date(easy.get(), "Expire date:");
}

}  // namespace clusterd::clients
