// See requests.hpp.
#include "clusterd/programs/agent/clients/requests.hpp"

#include "agents/curl.hpp"
#include "clusterd/platform/guard/guard_events.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <algorithm>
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
    if (port.check == "http") port.owner_status = run_once(check_of(port)).http_status;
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
