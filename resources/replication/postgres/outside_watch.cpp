#include "resources/replication/postgres/outside_watch.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/history.hpp"

#include <fmt/format.h>

#include <sstream>
#include <utility>

namespace clusterd::postgres {
namespace {

constexpr Duration outside_survey_interval = std::chrono::seconds(2);
constexpr Duration longest_receiver_absence = std::chrono::seconds(30);
constexpr Duration longest_receiver_lead = std::chrono::seconds(3);
constexpr Duration impostor_warning_period = std::chrono::seconds(30);

// A replica that has replayed more than this server can send on its timeline stays connected, but releases its slot.
constexpr char const* receivers_query = R"(
    WITH slot AS (SELECT * FROM pg_replication_slots WHERE slot_type = 'physical' AND NOT temporary AND slot_name !~ '^clusterd_'),
    sender AS (SELECT r.*, (SELECT min(slot_name::text) FROM slot WHERE active_pid = r.pid
                            OR (NOT active AND r.state = 'startup' AND restart_lsn = r.flush_lsn)) AS slot_name
               FROM pg_stat_replication r JOIN pg_stat_get_activity(NULL) a USING (pid)
               WHERE a.datid IS NULL AND r.state <> 'backup' AND r.sent_lsn IS NOT NULL
               AND r.application_name !~* '^(clusterd-|clusterd_[0-9a-f]{16}$|pg_basebackup$)')
    SELECT string_agg(concat_ws(' ', (pid IS NOT NULL)::int, coalesce(state = 'streaming', false)::int,
                                coalesce(state = 'startup' AND replay_lsn > sent_lsn, false)::int,
                                coalesce(wal_status = 'lost', false)::int,
                                coalesce(greatest(write_lsn, flush_lsn), restart_lsn, '0/0'), coalesce(sent_lsn, '0/0'),
                                coalesce(host(client_addr), '-'), coalesce(slot_name, nullif(application_name, ''), 'unnamed')),
                      chr(10) ORDER BY pid IS NULL, slot_name, application_name, pid)
    FROM sender FULL JOIN (SELECT slot_name::text, wal_status, restart_lsn FROM slot) s USING (slot_name))";

// clusterd's value is in postgresql.auto.conf, which is read last.
constexpr char const* own_standby_names_query = R"(
    SELECT sourcefile FROM (SELECT * FROM pg_file_settings WHERE lower(name) = 'synchronous_standby_names'
                            AND sourcefile !~ '/postgresql[.]auto[.]conf$' ORDER BY seqno DESC LIMIT 1) f WHERE setting <> '')";

bool is_connected_to(std::optional<CopyState> const& node, std::string const& name) {
    return node && std::ranges::any_of(outside_replicas_of(*node).listed, [&name](OutsideReplica const& each) {
               return each.name == name && each.state != OutsideReplica::State::disconnected;
           });
}

}  // namespace

struct OutsideWatch::Receiver {
    bool connected = false;
    bool streaming = false;
    bool diverged = false;
    bool lost = false;
    Lsn position = 0;
    Lsn sent = 0;
    std::string address;
    std::string name;

    static std::vector<Receiver> listed_in(std::string const& column) {
        std::vector<Receiver> all;
        std::istringstream lines(column);
        std::string position;
        std::string sent;
        for (Receiver each;
             lines >> each.connected >> each.streaming >> each.diverged >> each.lost >> position >> sent >> each.address &&
             lines.ignore() && std::getline(lines, each.name);) {
            each.position = lsn_in(position);
            each.sent = lsn_in(sent);
            if (each.address == "-") each.address.clear();
            all.push_back(each);
        }
        return all;
    }

    OutsideReplica shown(Lsn log_end) const {
        using State = OutsideReplica::State;
        State const state = streaming ? State::streaming : State::connected;
        bool const has_lag = position != 0 && !diverged && !lost;
        return {name, address, connected ? state : State::disconnected,
                has_lag ? static_cast<std::int64_t>(log_end - std::min(log_end, position)) : -1};
    }

    OutsideWarning divergence() const {
        return {fmt::format("The outside replica {} cannot continue, because it is ahead of the new primary. It has replayed the "
                            "old primary's log up to {}, but the new timeline begins at {}.",
                            name, lsn_text(position), lsn_text(sent)),
                "Save what you need from that replica. Then rewind it with pg_rewind, or give it a new base backup."};
    }
};

void OutsideWatch::reset() {
    next_survey_ = long_ago;
    replicas_.clear();
    warnings_.clear();
    absent_since_.clear();
    leads_.clear();
}

void OutsideWatch::judge_absence(Receiver const& receiver, ServerView const& view, Instant since) {
    std::string const drop = fmt::format("If it is gone for good: SELECT pg_drop_replication_slot('{}');", receiver.name);
    if (receiver.lost)
        return warnings_.push_back(
            {fmt::format("The receiver of the slot {} cannot continue, because it needs more WAL than the server has kept.",
                         receiver.name),
             "Drop the slot and create it again, and give its replica a new base backup. Consider a higher "
             "max_slot_wal_keep_size."});
    if (receiver.position == 0 || boot_now() - since < longest_receiver_absence) return;
    auto const ends = parse_switch_points(installation_.data.read(fmt::format("pg_wal/{:08X}.history", view.end.timeline)));
    if (ends.empty() || receiver.position > ends.rbegin()->second)
        return warnings_.push_back(
            {fmt::format("No receiver uses the slot {}, so both nodes keep their WAL for it.", receiver.name),
             "Start its receiver, and let it connect to the virtual IP address. " + drop});
    warnings_.push_back(
        {fmt::format("The receiver of the slot {} has not continued since the last promotion, at {}.", receiver.name,
                     lsn_text(ends.rbegin()->second)),
         "Read its log, and check that it connects to the virtual IP address. If its starting point \"is not in this server's "
         "history\", it is ahead of the new primary: rewind a replica with pg_rewind, or move pg_receivewal's files after that "
         "position away. " +
             drop});
}

// The primary sends its log to all receivers at once, and has no setting that holds one of them back.
void OutsideWatch::judge_lead(std::vector<Receiver> const& receivers, ServerView const& view) {
    std::map<std::string, Lead> const earlier = std::exchange(leads_, {});
    for (Receiver const& each : receivers) {
        if (!view.acknowledged || !each.streaming || each.position <= *view.acknowledged) continue;
        auto const found = earlier.find(each.name);
        bool const lasts = found != earlier.end() && found->second.position > *view.acknowledged;
        Lead const& lead = leads_[each.name] = lasts ? found->second : Lead{each.position, boot_now()};
        if (boot_now() - lead.time < longest_receiver_lead) continue;
        warnings_.push_back({fmt::format("The outside replica {} receives the log sooner than the replica on {}. After a failover, "
                                         "it would be ahead of the new primary, and could not continue.",
                                         each.name, installation_.pair.peer),
                             "Find out why " + installation_.pair.peer + " lags. A planned move is safe."});
    }
}

void OutsideWatch::judge_own_setting(Instant deadline) {
    auto const row = server_.query(own_standby_names_query, deadline);
    if (!row || !row->exists) return;
    warnings_.push_back({"Commits never wait for an outside replica, although " + printable_line(row->text(0)) +
                             " sets synchronous_standby_names. Only the other node may confirm a commit.",
                         "Remove that setting, which clusterd overrides."});
}

void OutsideWatch::survey(ServerView const& view, CopyView const& cluster, Instant deadline) {
    auto const row = server_.query(receivers_query, deadline);
    if (!row) return;
    std::vector<Receiver> receivers = Receiver::listed_in(row->text(0));
    // Both nodes have each slot.
    std::erase_if(receivers, [&](Receiver const& each) {
        return !each.connected && (!view.primary || is_connected_to(cluster.peer, each.name));
    });
    replicas_.clear();
    warnings_.clear();
    for (Receiver const& each : receivers) {
        replicas_.push_back(each.shown(view.end.lsn));
        if (each.diverged && (view.primary || view.streaming)) warnings_.push_back(each.divergence());
    }
    std::map<std::string, Instant> const earlier = std::exchange(absent_since_, {});
    for (Receiver const& each : receivers) {
        if (each.connected) continue;
        absent_since_[each.name] = earlier.contains(each.name) ? earlier.at(each.name) : boot_now();
        judge_absence(each, view, absent_since_[each.name]);
    }
    judge_lead(receivers, view);
    if (view.primary && !receivers.empty()) judge_own_setting(deadline);
}

void OutsideWatch::look(ServerView const& view, CopyView const& cluster, CopyState& state, Instant deadline) {
    // The first look after a promotion delays the clients.
    if (std::exchange(was_primary_, view.primary) != view.primary) {
        reset();
        next_survey_ = boot_now() + outside_survey_interval / 2;
    }
    if (boot_now() >= next_survey_) {
        next_survey_ = boot_now() + outside_survey_interval;
        survey(view, cluster, deadline);
    }
    if (!view.impostor.empty()) {
        impostor_ = view.impostor;
        impostor_shown_until_ = boot_now() + impostor_warning_period;
    }
    if (view.primary && boot_now() < impostor_shown_until_)
        add_outside_warning(state, {fmt::format("A replica that connects from {} has the name of the replica on {}, and could "
                                                "confirm commits in its place. clusterd keeps disconnecting it.",
                                                impostor_, installation_.pair.peer),
                                    "Change application_name in its primary_conninfo."});
    report_outside_replicas(state, replicas_);
    for (OutsideWarning const& warning : warnings_) add_outside_warning(state, warning);
}

}  // namespace clusterd::postgres
