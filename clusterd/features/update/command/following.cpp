#include "clusterd/features/update/command/following.hpp"

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <thread>
#include <utility>

namespace clusterd::tool {
namespace {

ops::Operation operation_in(std::string const& json) {
    auto operation = ops::read_operation(json);
    if (!operation) throw Stop{exit_failed, operation.error() + ". Check that clusterctl and clusterd have the same version"};
    return std::move(*operation);
}

class ProgressPrinter {
public:
    explicit ProgressPrinter(Following const& how) : with_times_(how.with_times), shown_(how.shown) {}

    void print(ops::Operation const& operation) {
        for (ops::ProgressLine const& line : operation.progress) {
            if (line.n > shown_) print_line(line.time_ms, line.text);
            shown_ = std::max(shown_, line.n);
        }
        // A replica's progress changes the text all the time.
        if (operation.waiting.empty() || operation.waiting == waiting_ || boot_now() - waiting_at_ < std::chrono::seconds(10))
            return;
        waiting_ = operation.waiting;
        waiting_at_ = boot_now();
        print_line(wall_now_ms(), "  waiting: " + waiting_);
    }

private:
    void print_line(std::int64_t time_ms, std::string const& text) const {
        std::printf("%s%s\n", with_times_ ? (local_time(time_ms, wall_now_ms()) + "  ").c_str() : "", printable(text).c_str());
        std::fflush(stdout);
    }

    bool with_times_;
    std::int64_t shown_;
    std::string waiting_;
    Instant waiting_at_ = long_ago;
};

Stop stopped_following(ops::Operation const& operation, int code, std::string const& why) {
    std::string const message =
        fmt::format("{}, but the cluster continues the {}. To follow it on either node: clusterctl operations {}", why,
                    ops::title_of(operation), operation.id);
    return {.code = code,
            .message = message,
            .result = outcome_json(operation.kind == ops::Kind::update ? operation.id : operation.command,
                                   code == exit_timed_out ? "timed-out" : "running", message)};
}

}  // namespace

PairSnapshot::PairSnapshot(Daemon& daemon) {
    auto shown = parse_status(daemon.get("/v1/status"));
    auto parsed = parse_config(daemon.get("/v1/config"), "", Standing::counts);
    if (!shown || !parsed.spec)
        throw Stop{exit_failed, "cannot read the daemon's response. Check that clusterctl and clusterd have the same version"};
    status = std::move(*shown);
    spec = std::move(*parsed.spec);
}

ops::View PairSnapshot::view(Daemon& daemon) const {
    auto const failovers = [&daemon] {
        auto all = parse_failovers(daemon.get("/v1/failovers"));
        return all ? std::move(*all) : std::vector<FailoverRecord>();
    };
    return {{boot_now(), wall_now_ms()}, status, spec, [] { return Readinesses(); }, failovers};
}

ops::Order order_from(Options const& options, std::string const& target) {
    auto order = ops::read_order(ops::order_json({.target = target, .user = user_name(), .reason = options.reason}));
    if (!order) throw Stop{exit_failed, order.error()};
    return std::move(*order);
}

ops::Operation ask_operations(Daemon& daemon, std::string const& verb, ops::Order const& order) {
    return operation_in(ask_duty(daemon, "operations/" + verb, ops::order_json(order)));
}

ops::Operation follow_operation(Daemon& daemon, Options const& options, ops::Operation operation, Following how) {
    catch_interrupts({SIGQUIT});
    if (operation.kind != ops::Kind::drill) catch_interrupts({SIGHUP});
    ProgressPrinter printer(how);
    Instant const began = boot_now();
    for (Instant answered = began;;) {
        if (!options.json) printer.print(operation);
        if ((how.enough && how.enough(operation)) || operation.state != ops::State::running) return operation;
        if (interrupted) throw stopped_following(operation, exit_interrupted, "stopped waiting");
        Duration const waited = boot_now() - began;
        if (waited >= how.timeout) throw stopped_following(operation, exit_timed_out, "timed out after " + options.timeout_text);
        std::this_thread::sleep_for(
            std::clamp<Duration>(waited / 10, std::chrono::milliseconds(20), std::chrono::milliseconds(250)));
        try {
            operation = ask_operations(daemon, "show", {.id = operation.id});
            answered = boot_now();
        } catch (Stop const& stop) {
            if (boot_now() - answered >= how.silence)
                throw Stop{stop.code, stop.message + "\nSee 'clusterctl operations " + operation.id + "' on either node."};
        }
    }
}

Stop failure_of(ops::Operation const& operation) {
    ops::State const state = operation.state;
    std::string_view const outcome = ops::word_for(state);
    return {.code = state == ops::State::refused     ? exit_refused
                    : state == ops::State::timed_out ? exit_timed_out
                                                     : exit_failed,
            .message = fmt::format("{}: {}{}{}", outcome, printable(operation.message), operation.next.empty() ? "" : "\n",
                                   printable(operation.next)),
            .result = outcome_json(operation.command, outcome, operation.message, operation.reason_code)};
}

}  // namespace clusterd::tool
