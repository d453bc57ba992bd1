#include "clusterd/programs/console/api/operation_run.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/console/api/reports.hpp"
#include "clusterd/wire/actions/stop.hpp"
#include "config/client_address.hpp"

#include <poll.h>
#include <algorithm>
#include <chrono>
#include <thread>

namespace clusterd::console {
namespace {

constexpr std::size_t most_progress_lines = 200;
constexpr std::size_t most_output_bytes = 128U << 10U;
constexpr auto longest_command = std::chrono::hours(1);
constexpr auto longest_worker_restart = std::chrono::seconds(5);
constexpr auto longest_measurement = std::chrono::seconds(5);

bool awaits_measurement(Spec const* spec, json::value const& failover) {
    GroupSpec const* const group = spec != nullptr ? find_group(*spec, text_member(failover, "group")) : nullptr;
    return group != nullptr && client_address(*group) && member(failover, "problem").is_null() &&
           member(failover, "client_ms").is_null();
}

}  // namespace

OperationRun::OperationRun(Cluster& cluster, ActiveConfig& config, Identity identity, Action action, std::string const& id)
    : cluster_(cluster), config_(config), identity_(std::move(identity)), action_(std::move(action)) {
    auto const now = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
    document_ = {{"id", id},
                 {"action", action_.name},
                 {"target", action_.target},
                 {"user", identity_.user},
                 {"reason", action_.reason},
                 {"started_ms", now.count()},
                 {"state", "running"},
                 {"message", ""},
                 {"version", 0}};
    if (action_.name == "procedure") {
        auto const options = split_lines(action_.options);
        document_.insert({{"subject", action_.subject}, {"options", json::array(options.begin(), options.end())}, {"output", ""}});
        document_["reports"].emplace_array();
    }
    for (char const* const list : {"progress", "failovers", "gaps", "problems"}) document_[list].emplace_array();
}

void OperationRun::run(Listener changed) {
    changed_ = std::move(changed);
    if (action_.name == "restart")
        run_tool({Call::Kind::restart, action_.target});
    else if (action_.name == "drill")
        run_tool({Call::Kind::drill, action_.target});
    else if (action_.name == "confirm")
        run_tool({Call::Kind::confirm});
    else if (action_.name == "command")
        run_offered();
    else if (action_.name == "procedure")
        run_procedure();
    else if (action_.name == "rollback")
        roll_back();
    else if (action_.name == "apply")
        run_tool({.kind = Call::Kind::apply,
                  .body = action_.xml,
                  .revision = static_cast<std::uint64_t>(action_.revision),
                  .confirm_ms = static_cast<std::uint64_t>(action_.confirm_ms)});
    else
        run_command();
    publish();
}

void OperationRun::publish() {
    ++document_["version"].as_int64();
    changed_(document());
}

void OperationRun::run_command() {
    bool const moves_groups = action_.name == "move" || action_.drain || action_.failback;
    std::set<std::string> const known = moves_groups ? known_failovers() : std::set<std::string>();
    Answer const accepted = cluster_.call(identity_, {Call::Kind::post, "/v1/commands", command_body(action_, identity_.user)});
    if (!accepted.ok()) return set_failure(accepted);
    if (follow_command(text_member(parse_json(accepted.body), "id")) && moves_groups) collect_failovers(known);
}

// Returns whether the command succeeded.
bool OperationRun::follow_command(std::string const& id) {
    auto const started = std::chrono::steady_clock::now();
    auto answered = started;
    std::int64_t seen = 0;
    while (answered - started < longest_command) {
        Answer const answer = cluster_.get(identity_, "/v1/commands/" + id + "?wait_ms=1000&after=" + std::to_string(seen));
        if (answer.status == 502 && std::chrono::steady_clock::now() - answered < longest_worker_restart) {
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
            continue;
        }
        json::value const progress = parse_json(answer.body);
        if (!answer.ok()) {
            set_result("failed", "the result is unknown, so check the status. Cause: " + text_member(progress, "error"));
            return false;
        }
        answered = std::chrono::steady_clock::now();
        std::string message;
        for (json::value const& update : array_member(progress, "updates")) {
            seen = std::max(seen, number_member(update, "n"));
            message = text_member(update, "message");
            if (text_member(update, "outcome") == "running") add_progress(message);
        }
        std::string const outcome = text_member(progress, "outcome");
        if (outcome == "running") continue;
        set_result(outcome, message);
        return outcome == "done";
    }
    set_result("failed", "the command did not finish within an hour, but it is still running. Check the status");
    return false;
}

void OperationRun::run_tool(Call call) {
    call.reason = action_.reason;
    Answer const answer = cluster_.call(identity_, call);
    if (!answer.ok()) return set_failure(answer);
    for (std::string_view const line : split_lines(answer.warnings)) add_progress(line);
    json::value const result = parse_json(answer.body);
    for (json::value const& leg : array_member(result, "legs")) add_gap(leg, member(leg, "failover"));
    bool const is_drill = call.kind == Call::Kind::drill;
    set_result("done", is_drill ? action_.target + " moved to the other node and back" : text_member(result, "message"));
}

void OperationRun::run_offered() {
    Answer const answer = cluster_.call(identity_, {Call::Kind::command, action_.target, action_.typed, action_.reason});
    if (!answer.ok()) return set_failure(answer);
    json::value const result = parse_json(answer.body);
    document_["output"] = text_member(result, "output");
    set_result(flag_member(result, "ok") ? "done" : "failed", "");
}

void OperationRun::run_procedure() {
    Answer const answer = cluster_.call(identity_, {.kind = Call::Kind::procedure,
                                                    .target = action_.target,
                                                    .body = action_.procedure_lines(),
                                                    .reason = action_.reason,
                                                    .audience = this});
    if (!answer.ok()) return set_failure(answer);
    std::int64_t const code = number_member(parse_json(answer.body), "exit_code");
    bool const refused = code == procedures::exit_usage || code == procedures::exit_refused;
    set_result(code == 0 ? "done" : was_declined_ ? "cancelled" : refused ? "refused" : "failed", "");
}

void OperationRun::show(std::string const& output) {
    json::string& all = document_["output"].as_string();
    all.append(output);
    if (all.size() > most_output_bytes) all.erase(0, all.size() - most_output_bytes);
    publish();
}

void OperationRun::report(std::string const& line) {
    keep_report(document_["reports"].as_array(), parse_json(line));
    publish();
}

std::optional<std::string> OperationRun::ask(std::string const& question, int asker) {
    json::value const asked = parse_json(question);
    std::string const text = text_member(asked, "text");
    std::string const kind = text_member(asked, "kind");
    document_["question"] =
        json::object{{"number", question_.open()}, {"text", text}, {"kind", kind}, {"proposal", text_member(asked, "proposal")}};
    publish();
    auto const is_withdrawn = [asker] {
        pollfd watched{asker, POLLIN, 0};
        return poll(&watched, 1, 0) > 0;
    };
    auto answer = question_.await_answer(longest_wait_for_answer, is_withdrawn);
    document_.erase("question");
    was_declined_ = answer ? answer == "no" && (kind == "plan" || kind == "yes-no") : !is_withdrawn();
    std::string const shown = !answer ? "(no answer)" : kind == "secret" ? "(hidden)" : *answer;
    report(json::serialize(json::object{{"report", "answer"}, {"text", text + " " + shown}}));
    return answer;
}

void OperationRun::roll_back() {
    Answer const answer = cluster_.get(identity_, "/v1/status");
    if (!answer.ok()) return set_failure(answer);
    json::value const status = parse_json(answer.body);
    if (member(status, "confirm_until").is_null()) return set_result("refused", "no configuration is waiting for a confirmation");
    std::int64_t const active = number_member(status, "revision");
    run_tool({.kind = Call::Kind::apply, .target = Call::kept_revision, .revision = static_cast<std::uint64_t>(active - 1)});
}

std::set<std::string> OperationRun::known_failovers() {
    json::value const all = parse_json(cluster_.get(identity_, "/v1/failovers").body);
    std::set<std::string> ids;
    for (json::value const& failover : array_member(all, "failovers")) ids.insert(text_member(failover, "id"));
    return ids;
}

// The timeline and the client's measurement arrive shortly after the command has ended.
void OperationRun::collect_failovers(std::set<std::string> const& known) {
    auto const spec = config_.spec(identity_);
    auto const started = std::chrono::steady_clock::now();
    json::array fresh;
    while (true) {
        json::value const all = parse_json(cluster_.get(identity_, "/v1/failovers").body);
        fresh.clear();
        for (json::value const& failover : array_member(all, "failovers")) {
            bool const is_meant = action_.name != "move" || text_member(failover, "group") == action_.target;
            if (is_meant && !known.contains(text_member(failover, "id"))) fresh.push_back(failover);
        }
        auto const waited = std::chrono::steady_clock::now() - started;
        auto const is_pending = [&spec](json::value const& failover) { return awaits_measurement(spec.get(), failover); };
        bool const incomplete =
            fresh.empty() ? waited < std::chrono::seconds(2) : std::any_of(fresh.begin(), fresh.end(), is_pending);
        if (!incomplete || waited >= longest_measurement) break;
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
    for (json::value const& failover : fresh) add_gap(failover, failover);
}

// `move` has the members from, to and client_ms. `failover` is null if no timeline was recorded.
void OperationRun::add_gap(json::value const& move, json::value const& failover) {
    std::int64_t total = 0;
    for (json::value const& phase : array_member(failover, "phases"))
        total += std::max<std::int64_t>(number_member(phase, "ms"), 0);
    bool const recorded = failover.is_object();
    if (recorded) document_["failovers"].as_array().push_back(failover);
    document_["gaps"].as_array().push_back(json::object{{"group", recorded ? text_member(failover, "group") : action_.target},
                                                        {"from", member(move, "from")},
                                                        {"to", member(move, "to")},
                                                        {"client_ms", member(move, "client_ms")},
                                                        {"total_ms", recorded ? json::value(total) : json::value()}});
}

void OperationRun::add_progress(std::string_view line) {
    json::array& lines = document_["progress"].as_array();
    if (line.empty() || lines.size() >= most_progress_lines) return;
    lines.emplace_back(line);
    publish();
}

void OperationRun::set_result(std::string_view state, std::string const& message) {
    document_["state"] = state;
    document_["message"] = message;
}

void OperationRun::set_failure(Answer const& answer) {
    json::value const error = parse_json(answer.body);
    document_["problems"] = array_member(error, "problems");
    bool const refused = answer.status == 400 || answer.status == 403 || answer.status == 409;
    std::string message = text_member(error, "message");
    if (message.empty()) message = text_member(error, "error");
    // clusterctl calls the text "standard input", which means nothing to a user of the console.
    if (!array_member(error, "problems").empty()) message = "the configuration is not valid, so nothing was changed";
    set_result(refused ? "refused" : "failed", message);
}

}  // namespace clusterd::console
