#include "resources/data/copy_lease.hpp"

#include "clusterd/platform/daemon/socket_client.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/copy_messages.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <thread>

namespace clusterd {
namespace {

using std::chrono::seconds;

// A new agent host finds the directory mounted, and the daemon may be restarting too.
constexpr Duration lease_after_probe = seconds(5);

Result<copying::LeaseAnswer> ask_copies_once(char const* verb, copying::LeaseRequest request, Instant deadline) {
    request.patience_ms = to_ms(deadline - boot_now());
    char const* const run = std::getenv("CLUSTERD_RUN_DIR");
    SocketClient daemon(fmt::format("{}/clusterd.sock", run != nullptr ? run : "/run/clusterd"));
    auto const left = [deadline] { return std::max<Duration>(deadline - boot_now(), std::chrono::milliseconds(1)); };
    try {
        SocketResponse response = daemon.request(
            {.method = "POST", .target = std::string("/v1/requests/copies/") + verb, .body = copy_json(request)}, left());
        auto const id = parse_accepted(response.body);
        while (id && response.status == 202) response = daemon.request({"GET", "/v1/answers/" + *id + "?wait_ms=5000"}, left());
        if (response.status != 200) return Error{fmt::format("the daemon has answered with the status {}", response.status)};
        return copying::parse_copy_json<copying::LeaseAnswer>(response.body);
    } catch (SocketFailure const& failure) {
        if (failure.kind != SocketFailure::Kind::timed_out) return Error{std::string("cannot reach the daemon: ") + failure.what()};
        return Error{
            "the other node's copy is not up to date, and the cluster could not mark it as outdated; see clusterctl status"};
    }
}

// A worker that restarts forgets the request.
Result<Duration> ask_copies(char const* verb, copying::LeaseRequest const& request, Instant deadline) {
    constexpr Duration pause = std::chrono::milliseconds(100);
    for (;; std::this_thread::sleep_for(pause)) {
        auto const answer = ask_copies_once(verb, request, deadline);
        if (answer && !answer->error.empty()) return Error{answer->error};
        if (answer) return Duration(std::chrono::milliseconds(answer->lease_ms));
        if (boot_now() + 2 * pause >= deadline) return answer.failure();
    }
}

}  // namespace

CopyLease::CopyLease(std::string resource) : resource_(std::move(resource)) {}

// The answer may come after a wait. The lease is then shorter than it could be, but never longer.
Result<Done> CopyLease::extend(char const* verb, Instant deadline) {
    Instant const asked = boot_now();
    auto const lease = ask_copies(verb, {resource_, valid_until_ ? to_ms(*valid_until_ - asked) : 0}, deadline);
    if (!lease) return lease.failure();
    if (*lease > Duration{}) valid_until_ = std::max(valid_until_.value_or(long_ago), asked + *lease);
    next_renewal_ = asked + *lease / 6;
    return Done{};
}

// A start does not rely on this answer, because `begin` fails for the same reason.
std::string CopyLease::obstacle() const {
    auto const answer = ask_copies_once("obstacle", {resource_}, boot_now() + seconds(1));
    return answer ? answer->error : "";
}

Result<Done> CopyLease::begin(Instant deadline) {
    valid_until_.reset();
    return extend("begin", deadline);
}

Result<Done> CopyLease::renew() {
    if (boot_now() < next_renewal_) return Done{};
    auto const extended = extend("renew", boot_now() + seconds(1));
    if (!valid_until_) valid_until_ = boot_now() + lease_after_probe;
    if (boot_now() < *valid_until_) return Done{};
    if (!extended) return extended.failure();
    return Error{"the other node's copy is further behind than max-loss, and the cluster could not mark it as outdated"};
}

Result<Done> CopyLease::finish(Instant deadline) {
    auto const finished = ask_copies("finish", {resource_, valid_until_ ? 1 : 0}, deadline);
    if (!finished) return finished.failure();
    valid_until_.reset();
    next_renewal_ = long_ago;
    return Done{};
}

}  // namespace clusterd
