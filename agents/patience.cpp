#include "agents/patience.hpp"

#include "agents/frozen_filesystem.hpp"
#include "agents/local_filter.hpp"
#include "agents/moved_port.hpp"
#include "agents/service_activity.hpp"
#include "agents/start_activity.hpp"
#include "agents/unit_in_transit.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "config/attributes.hpp"
#include "config/text/values.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

namespace clusterd {
namespace {

constexpr int patience_for_work = 20;  // A service that works without answering gets this many times the patience.
constexpr int share_after_hang = 6;    // The patience is divided by this for a service that has hung recently.
constexpr Duration activity_sample = std::chrono::seconds(2), own_answer_timeout = std::chrono::seconds(2);
constexpr Duration least_work = std::chrono::milliseconds(20);     // Within one sample.
constexpr Duration time_to_accept = std::chrono::milliseconds(2);  // For the check's own connection.
constexpr Duration timeout_tolerance = std::chrono::milliseconds(200);

// A web server answers this request without asking the application behind it, and before any rule of access applies.
constexpr char own_question[] = "OPTIONS * HTTP/1.0\r\n\r\n";
// A server that expects the PROXY protocol needs such a line first, and Apache refuses "PROXY UNKNOWN". Others answer with 400.
constexpr char proxy_greeting[] = "PROXY TCP4 127.0.0.1 127.0.0.1 1 1\r\n";

struct WorkReading {
    std::vector<std::string> cgroups;
    Duration worked{};
    Instant taken;
};

class PatientAgent final : public Agent {
public:
    PatientAgent(AgentPtr plain, HealthSpec const& check, ResourceSpec const& resource, GuardClient& guard, Instant suspect_until)
        : plain_(std::move(plain)),
          moved_(check, resource, guard),
          transit_(check, resource, patience_of(check)),
          resource_(resource.name),
          guard_(guard),
          full_patience_(patience_of(check)),
          timeout_(check.timeout),
          suspect_until_(suspect_until),
          tells_activity_(tells_activity(check)) {
        Attributes const given(check.attributes);
        port_ = given.number("port", 0);
        only_knocks_ = check.type == "tcp" && given.text("expect").empty();
        auto const url = check.type == "http" ? parse_url(given.text("url")) : Result<Url>(Error{""});
        if (url) port_ = url->port;
        address_ = url ? given.text("connect", url->host) : given.text("address");
        has_own_sockets_ = resource.type != "container";
        if (url && url->scheme == "http") web_server_ = endpoint(given.text("connect", url->host), port_);
        auto const sent = unescape(given.text("send"));
        bool const asks_own_question = sent && *sent == own_question;
        if (asks_own_question) web_server_ = endpoint(given.text("address"), port_);
        takes_any_answer_ = asks_own_question
                                ? given.text("expect") == "HTTP/1."
                                : given.text("status") == "200-599" && (given.text("body") + given.text("header")).empty();
    }

    CheckOutcome check(Instant /*deadline*/) override {
        patience_ = boot_now() < suspect_until_ ? full_patience_ / share_after_hang : full_patience_;
        CheckOutcome outcome = check_patiently();
        if (outcome.result == Health::failed && has_own_sockets_ && is_behind_local_filter(address_, port_, resource_, guard_))
            return {Health::degraded,
                    fmt::format("it listens on port {}, but this node's firewall blocks the check. Allow connections on the "
                                "interface lo",
                                port_)};
        if (tells_activity_ && outcome.result != Health::ok) outcome.activity = activity_;
        if (outcome.activity == Activity::hangs) outcome.silent_for = boot_now() - silent_since_;
        return transit_.review(moved_.review(port_, std::move(outcome)));
    }

private:
    CheckOutcome check_patiently() {
        Instant const began = boot_now();
        Instant const deadline = began + (has_failed_ ? timeout_ : std::max(patience_, timeout_));
        CheckOutcome outcome = plain_->check(deadline);
        Duration const took = boot_now() - began;
        if (outcome.dropped && takes_any_answer_ && answers(std::string(proxy_greeting) + own_question))
            outcome = {Health::ok, "the server answers, although it closes the connection after the check's request"};
        bool const timed_out = outcome.result != Health::ok && boot_now() + timeout_tolerance >= deadline;
        if (timed_out || outcome.dropped) return has_failed_ ? outcome : judge_silence(began, timed_out, outcome.message);
        if (outcome.result == Health::ok && only_knocks_ && has_stuck_clients(began)) {
            std::string const why = "clients are waiting to be accepted";
            return has_failed_ ? CheckOutcome{Health::failed, why} : judge_silence(waiting_since_, true, why);
        }
        silent_since_ = forever;
        has_failed_ = false;
        activity_ = Activity::unknown;
        // The first request after a start may have waited for that start.
        if (outcome.result != Health::ok || !std::exchange(has_passed_, true) || took <= timeout_) return outcome;
        return {Health::degraded, fmt::format("slow: the answer took {:.1f} s", static_cast<double>(to_ms(took)) / 1000)};
    }

    // The kernel completes the connections of a server that hangs.
    bool has_stuck_clients(Instant now) {
        if (now < next_look_) return false;
        std::this_thread::sleep_for(time_to_accept);
        std::set<std::uint64_t> waiting;
        if (has_waiting_clients(port_)) waiting = activity_at_port(port_, patience_).waiting;
        if (waiting_.empty() || !std::ranges::includes(waiting, waiting_)) {
            waiting_ = std::move(waiting);
            waiting_since_ = now;
        }
        bool const is_stuck = now - waiting_since_ >= patience_;
        if (!is_stuck) next_look_ = now + patience_ / 3;
        return is_stuck;
    }

    // A service that has never answered is still starting, which only the start period may judge.
    CheckOutcome judge_silence(Instant began, bool timed_out, std::string const& message) {
        silent_since_ = std::min(silent_since_, began);
        activity_ = Activity::unknown;
        auto const tolerated = [this](std::string const& why) {
            return CheckOutcome{has_passed_ ? Health::degraded : Health::unknown, why};
        };
        if (!timed_out && !has_passed_) return {Health::failed, message};
        if (!timed_out && boot_now() - silent_since_ < patience_) return tolerated("overloaded: " + message);
        // The server may itself wait for a writer, such as its database or the journal.
        bool const awaits_thaw = waits_for_frozen_filesystem(machine::all_processes());
        PortActivity const before = port_ == 0 ? PortActivity() : activity_at_port(port_, patience_);
        WorkReading const first = read_work();
        bool const serves = before.has_sent || (timed_out && before.has_closed);
        if (serves || (timed_out && answers(own_question))) {
            silent_since_ = forever;
            return tolerated(serves ? "slow: it answers clients, but has not answered the check"
                                    : "slow: the server answers, but what is behind it does not");
        }
        std::int64_t const seconds = to_ms(boot_now() - silent_since_) / 1000;
        bool const works = is_working(before, first) || awaits_thaw;
        activity_ = works ? Activity::works : Activity::hangs;
        if (works && boot_now() - silent_since_ < patience_for_work * full_patience_)
            return tolerated(fmt::format("{} has answered nobody for {} s",
                                         awaits_thaw ? "waiting: a filesystem is frozen, and it" : "busy: it is working, but",
                                         seconds));
        has_failed_ = true;
        char const* const state = works ? "still busy" : "doing no work";
        return {Health::failed, fmt::format("it has answered nobody for {} s, and is {} ({})", seconds,
                                            awaits_thaw ? "still waiting for a frozen filesystem" : state, message)};
    }

    bool answers(std::string_view question) const {
        if (!web_server_ || !web_server_->broken.empty()) return false;
        Instant const deadline = boot_now() + own_answer_timeout;
        Connection server(*web_server_);
        std::string answer;
        return server.open(deadline).result == Health::ok && server.say(question, deadline).result == Health::ok &&
               server.hear(answer, deadline) == Connection::Heard::more;
    }

    WorkReading read_work() const {
        std::vector<std::string> cgroups = cgroups_of_resource(resource_, guard_);
        Duration const worked = time_at_work(cgroups);
        return {.cgroups = std::move(cgroups), .worked = worked, .taken = boot_now()};
    }

    bool is_working(PortActivity const& before, WorkReading const& first) const {
        std::this_thread::sleep_for(first.taken + activity_sample - boot_now());
        if (time_at_work(first.cgroups) - first.worked >= least_work) return true;
        return !before.waiting.empty() && !std::ranges::includes(activity_at_port(port_, patience_).waiting, before.waiting);
    }

    AgentPtr const plain_;
    MovedPort moved_;
    UnitInTransit transit_;
    std::string const resource_;
    GuardClient& guard_;
    Duration const full_patience_, timeout_;
    Instant const suspect_until_;
    bool const tells_activity_;
    Duration patience_{};
    Activity activity_ = Activity::unknown;  // From the last silence that was judged.
    std::string address_;
    int port_ = 0;
    bool has_own_sockets_ = false;  // A container's are in another network namespace.
    std::optional<Endpoint> web_server_;
    bool takes_any_answer_ = false;  // A refusal of that web server then shows as much as a page.
    Instant silent_since_ = forever;
    bool only_knocks_ = false;  // The check passes without an answer of the server itself.
    std::set<std::uint64_t> waiting_;
    Instant waiting_since_ = forever, next_look_ = long_ago;
    bool has_passed_ = false;
    bool has_failed_ = false;  // The patience is used up, so the next runs only confirm that.
};

}  // namespace

Duration patience_of(HealthSpec const& check) {
    return Attributes(check.attributes).duration("patience", Duration{0});
}

Duration longest_run_of(HealthSpec const& check) {
    Duration const patience = patience_of(check);
    return patience == Duration{0} ? check.timeout : std::max(patience, check.timeout) + 2 * (activity_sample + own_answer_timeout);
}

AgentPtr with_patience(AgentPtr plain, HealthSpec const& check, ResourceSpec const& resource, GuardClient& guard,
                       Instant suspect_until) {
    if (patience_of(check) == Duration{0}) return plain;
    return std::make_unique<PatientAgent>(std::move(plain), check, resource, guard, suspect_until);
}

}  // namespace clusterd
