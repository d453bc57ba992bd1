#include "clusterd/programs/worker/console/standings_keeper.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"

#include <fmt/format.h>

namespace clusterd {

// The task also runs regularly, because an account can expire without any change of its files.
StandingsKeeper::StandingsKeeper(DutyContext context, DutyPost& post)
    : context_(std::move(context)),
      post_(post),
      task_(context_.scheduler, {.interval = std::chrono::minutes(15)}, [this] { look(); }),
      changes_(context_.standby.changes(), {}, [this] { task_.run_within(Duration{0}); }) {
    task_.run_within(Duration{0});
}

void StandingsKeeper::tell_peer() {
    if (!own_.empty()) post_.tell_peer(pack(own_));
}

void StandingsKeeper::take_from_peer(std::string_view payload) try {
    peers_ = procedures::unpack<procedures::ConsoleStandings>(payload);
    task_.run_within(Duration{0});
} catch (procedures::Stop const& stop) {
    context_.recorder.record(Severity::warning, EventKind::note, "the peer's revocations cannot be read: " + stop.message);
}

void StandingsKeeper::look() {
    job_ = context_.jobs.run("console-users", pack(procedures::ConsoleUsersOrder{context_.paths.state_dir, peers_}),
                             std::chrono::minutes(1), [this](Result<std::string> const& line) {
                                 take_report(line);
                                 task_.finish();
                                 job_.reset();
                             });
}

void StandingsKeeper::take_report(Result<std::string> const& line) {
    procedures::ConsoleUsersReport report;
    try {
        report = procedures::unpack<procedures::ConsoleUsersReport>(procedures::value_or_stop(line));
        changes_.expect(report.watched, report.stamp);
    } catch (procedures::Stop const& stop) {
        report.error = stop.message;
    }
    if (!report.standings.empty() && std::exchange(own_, report.standings) != report.standings) tell_peer();
    for (std::string const& event : report.events) context_.recorder.record(Severity::info, EventKind::note, event);
    bool const had_failed = std::exchange(has_failed_, !report.error.empty());
    if (!has_failed_) return post_.report({});
    task_.run_within(std::chrono::seconds(20));
    if (had_failed)
        post_.report({{Cause::access_differs,
                       fmt::format("A user may have kept rights in the console on {}: {}.",
                                   name_of(context_.node.spec(), context_.self), report.error),
                       "Fix that cause. clusterd tries again by itself."}});
}

}  // namespace clusterd
