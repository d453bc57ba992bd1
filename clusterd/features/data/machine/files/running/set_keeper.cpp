#include "clusterd/features/data/machine/files/running/set_keeper.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/machine/files/running/commands.hpp"
#include "clusterd/features/data/machine/files/running/findings.hpp"
#include "clusterd/features/data/machine/files/running/programs.hpp"
#include "clusterd/platform/machine/apparmor_profiles.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <malloc.h>

namespace clusterd::files {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

// After a planned move, the previous owner has this long to deliver what was saved just before.
constexpr Duration handover_time = seconds(5);
constexpr Duration retry_period = seconds(15);
constexpr Duration longest_call = minutes(3);
// A change normally arrives within 2 s. Status shows one that cannot.
constexpr Duration usual_lag = std::chrono::milliseconds(1500);

bool has_come(Instant& due) {
    if (due > boot_now()) return false;
    due = forever;
    return true;
}

}  // namespace

SetKeeper::SetKeeper(JobSetup const& job, SetSetup const& setup, Admission& admission, Outputs outputs)
    : set_{{.name = setup.name, .path = setup.path, .validate = setup.validate, .exclude = setup.exclude}, setup.group},
      key_(hash_of(packed(setup.path) + packed(setup.group) + packed(setup.exclude))),
      nodes_{job.nodes.at(0), job.nodes.at(1)},
      self_(job.is_first_node ? 0 : 1),
      archive_path_(archive_path(job.state_directory, setup.path)),
      reload_unit_(setup.reload_unit),
      reloads_(setup.reloads),
      validator_(job, setup),
      admission_(admission),
      outputs_(std::move(outputs)),
      watcher_(set_.files) {}

void SetKeeper::write_admitted_change() {
    note(NoteKind::writing);
    post(ChangeAdmitted{});
}

void SetKeeper::run() {
    attempt([this] { replica().finish_writing(); });
    note(NoteKind::whole);
    while (!situation_) {
        if (mailbox_.is_empty()) mailbox_.wait(forever);
        read_one_letter();
    }
    for (;;) {
        watcher_.read_events();
        read_one_letter();
        if (!mailbox_.has<Situation>()) do_what_is_due();
        Instant const lag = lag_due() > boot_now() ? lag_due() : forever;
        publish_findings();
        if (mailbox_.is_empty())
            mailbox_.wait(std::min({watcher_.scan_due(), compare_due_, retry_due_, withdraw_due_, reload_due_, lag}),
                          watcher_.fd());
    }
}

Replica& SetKeeper::replica() {
    if (replica_ && !replica_->is_spoiled()) return *replica_;
    Replica::Hooks hooks;
    if (!set_.files.validate.empty()) {
        hooks.validate = [this] { return rejection_ = validator_.run(); };
        hooks.test = [this](std::vector<Arrival> const& arrivals) { return test_arrivals(arrivals); };
    }
    hooks.admission = &admission_;
    hooks.packaged = [this](Paths const& paths) { return packaged_files(set_.files.path, paths); };
    hooks.visit = [this](int directory, std::string const& path) { watcher_.watch_directory(directory, path); };
    hooks.writing = [this](bool begins) { note(begins ? NoteKind::writing : NoteKind::whole); };
    hooks.placed = [this](Changes const& changes) {
        if (std::ranges::any_of(changes, [this](auto const& each) { return defines_unit(joined(set_.files.path, each.first)); }))
            systemd_is_current_ = reload_unit_definitions();
        if (lies_within(set_.files.path, machine::apparmor_directory)) apparmor_is_current_ = reload_apparmor();
    };
    hooks.written = [this](Changes const& changes, std::string const& origin) {
        note(NoteKind::event, fmt::format("{}: {}", changes_in_words(set_.files.path, changes), origin));
        reload_due_ = boot_now();
        reloaded_invocation_.clear();
    };
    hooks.concluded = [this] {
        current_until_ = forever;
        took_over_ = took_over_blindly_ = false;
        if (delivery_is_seen_) end_delivery();
    };
    replica_.reset();
    replica_ = std::make_unique<Replica>(set_.files, archive_path_, disk_, std::move(hooks));
    if (situation_) replica_->set_owner(situation_->owner);
    if (situation_ && !situation_->owner) replica_->withdraw_offers();
    return *replica_;
}

// Another set's thread may call this.
Rejection SetKeeper::test_arrivals(std::vector<Arrival> const& arrivals) const {
    try {
        return validator_.run_after(arrivals);
    } catch (Failure const& error) {
        note(NoteKind::event,
             fmt::format("the new files in {} cannot be validated on {}: {}", set_.files.path, nodes_[self_], error.what()));
        return {};
    }
}

Instant SetKeeper::lag_due() const {
    return watcher_.waiting_since() == forever ? forever : watcher_.waiting_since() + usual_lag;
}

void SetKeeper::attempt(std::function<void()> const& work) {
    try {
        work();
    } catch (Failure const& error) {
        error_ = fmt::format("on {}, {}", nodes_[self_], error.what());
        retry_due_ = boot_now() + retry_period;
    }
}

void SetKeeper::read_one_letter() {
    if (mailbox_.take<ChangeAdmitted>()) {
        attempt([this] { replica().finish_writing(); });
        note(NoteKind::whole);
    }
    if (auto const situation = mailbox_.take<Situation>())
        attempt([&] { follow(*situation); });
    else if (auto const parcel = mailbox_.take<Parcel>())
        take(*parcel);
    else if (auto const request = mailbox_.take<JobRequest>())
        answer(*request);
    else if (mailbox_.take<NeighbourChanged>() && (!rejection_.why.empty() || refused_since_ != forever))
        compare_due_ = boot_now();
}

void SetKeeper::do_what_is_due() {
    if (has_come(reload_due_)) reload();
    if (has_come(withdraw_due_)) {
        attempt([this] { replica().withdraw_offers(); });
        compare_due_ = boot_now();
    }
    if (has_come(retry_due_) || watcher_.scan_due() <= boot_now()) scan();
    if (replica_ && announced_version_ != replica_->ledger().version()) {
        announced_version_ = replica_->ledger().version();
        compare_due_ = boot_now();
        outputs_.changed();
    }
    if (mailbox_.has<Situation>() || !has_come(compare_due_)) return;
    if (!has_peer())
        validate_alone();
    else if (self_ == 0)
        compare();
    else
        outputs_.parcel({.set = key_, .kind = ParcelKind::changed});
}

void SetKeeper::follow(Situation const& next) {
    Instant const now = boot_now();
    if (!situation_ || situation_->session != next.session) {
        current_until_ = std::min(current_until_, now);
        interrupted_since_ = forever;
        if (self_ == 1 && next.session != 0) {
            compared_.clear();
            outputs_.parcel({.set = key_, .kind = ParcelKind::hello});
        }
    }
    recent_edits_.lose_track();
    admission_.withdraw(set_.files.path);
    situation_ = next;
    compare_due_ = now;
    withdraw_due_ = forever;
    if (next.owner && !replica().ledger().owner && replica().ledger().version() != 0) {
        took_over_ = true;
        took_over_blindly_ = current_until_ < now - seconds(30);
    }
    replica().set_owner(next.owner);
    if (next.owner) return;
    // If the news is old, the last scan may have taken changes on the standby for the owner's.
    if (current_until_ == forever && now < next.since + seconds(1))
        withdraw_due_ = now + handover_time;
    else
        replica().withdraw_offers();
}

void SetKeeper::take(Parcel const& parcel) {
    if (self_ == 0) {
        compare_due_ = boot_now();
    } else if (parcel.kind == ParcelKind::request) {
        outputs_.parcel(server_.answer(parcel, [this](std::string const& request) {
            if (!has_peer()) throw Interrupted("clusterd is not ready");
            if (request.starts_with(LookCall::letter)) delivery_is_seen_ = true;
            return replica().serve(request);
        }));
    }
}

void SetKeeper::scan() {
    std::string const previous_error = std::exchange(error_, {});
    attempt([this] {
        watcher_.scan_begins();
        if (has_come(read_all_due_)) {
            read_all_due_ = boot_now() + std::chrono::hours(1);
            replica().distrust_time_stamps();
        }
        replica().refresh();
    });
    if (error_ != previous_error) compare_due_ = boot_now();
    ::malloc_trim(0);
}

void SetKeeper::compare() {
    Duration pause = minutes(1);
    try {
        Exchange exchange = new_exchange();
        exchange.run(false);
        take_result(exchange);
    } catch (Interrupted const& error) {
        interruption_ = error.what();
        interrupted_since_ = std::min(interrupted_since_, boot_now());
        bool const lasts = boot_now() > interrupted_since_ + seconds(45);
        if (lasts) compared_ = {failure_finding(set_, error.what())};
        pause = lasts ? retry_period : seconds(1);
    } catch (Failure const& error) {
        compared_ = {failure_finding(set_, error.what())};
        interrupted_since_ = forever;
        pause = retry_period;
    }
    compare_due_ = std::min(compare_due_, boot_now() + pause);
}

void SetKeeper::take_result(Exchange const& finished) {
    Instant const now = boot_now();
    Paths const in_progress = recent_edits_.in_progress(finished.plan(), now);
    compared_ = findings_of(finished, in_progress);
    interrupted_since_ = forever;
    if (!in_progress.empty()) compare_due_ = std::min(compare_due_, now + retry_period);
    bool const is_refused = !finished.refusal(0).why.empty() || !finished.refusal(1).why.empty();
    refused_since_ = is_refused ? std::min(refused_since_, now) : forever;
    // The cause may be anywhere on the other machine, and is most often removed right away.
    if (is_refused)
        compare_due_ = std::min(compare_due_, now + std::clamp<Duration>((now - refused_since_) / 4, seconds(3), seconds(30)));
}

void SetKeeper::validate_alone() {
    // A conflict outlasts the connection.
    std::erase_if(compared_, [](Finding const& finding) { return finding.cause != Cause::files_conflict; });
    rejection_ = {};
    if (!replica_ || replica_->ledger().offered.empty() || set_.files.validate.empty()) return;
    rejection_ = validator_.run();
    if (rejection_.why.empty()) return;
    compared_.push_back(rejection_finding(set_, nodes_[self_], replica_->ledger().offered, rejection_));
    compare_due_ = boot_now() + minutes(1);
}

// A forced push, a revert or a partial copy may leave files that the serving node must not load.
void SetKeeper::reload() {
    if (!systemd_is_current_) systemd_is_current_ = reload_unit_definitions();
    reload_error_ = systemd_is_current_ ? "" : "'systemctl daemon-reload' failed; run it there to see why";
    if (!apparmor_is_current_) apparmor_is_current_ = reload_apparmor();
    if (!apparmor_is_current_) reload_error_ = "'systemctl reload apparmor' failed; run it there to see why";
    if (reloads_ && reload_error_.empty()) {
        if (situation_->owner && !set_.files.validate.empty()) reload_error_ = validator_.run().why;
        if (reload_error_.empty() && reload_unit_.empty()) note(NoteKind::reload);
        if (reload_error_.empty() && !reload_unit_.empty()) reload_error_ = reload_unit(reload_unit_, reloaded_invocation_);
    }
    if (!reload_error_.empty()) reload_due_ = boot_now() + retry_period;
}

Exchange SetKeeper::new_exchange() {
    Replica& own = replica();
    auto const here = [&own](std::string const& request) {
        if (own.is_spoiled()) throw Failure("the state directory cannot be written");
        return own.serve(request);
    };
    auto const there = [this](std::string const& request) {
        return call_in_parcels(request, [this](Parcel parcel) { return round_trip(std::move(parcel)); });
    };
    return {set_, nodes_, {here, there}, own.ledger().common};
}

Parcel SetKeeper::round_trip(Parcel parcel) {
    parcel.set = key_;
    outputs_.parcel(parcel);
    for (Instant const deadline = boot_now() + longest_call; boot_now() < deadline; mailbox_.wait(deadline)) {
        if (mailbox_.has<Situation>()) throw Interrupted("the connection or the group's owner has changed");
        while (auto reply = mailbox_.take<Parcel>()) {
            if (reply->id == parcel.id) return std::move(*reply);
            compare_due_ = boot_now();
            if (reply->kind == ParcelKind::hello) throw Interrupted("the copying of files has restarted");
        }
    }
    throw Failure("the files could not be read or written within 3 min; check that node's disks");
}

void SetKeeper::begin_delivery(std::int64_t request) {
    end_delivery();
    delivery_ = request;
    delivery_is_seen_ = self_ == 0;
    watcher_.read_events();
    if (has_peer() && watcher_.may_have_changed()) scan();
    if (!has_peer() || !replica_ || replica_->ledger().offered.empty()) return end_delivery();
    compare_due_ = boot_now();
}

void SetKeeper::end_delivery() {
    if (auto const request = std::exchange(delivery_, std::nullopt)) note(NoteKind::answer, "{}", *request);
}

void SetKeeper::answer(JobRequest const& request) {
    if (request.verb == "deliver") return begin_delivery(request.id);
    SetReport report{.name = set_.files.name, .path = set_.files.path, .group = set_.group};
    try {
        if (request.verb == "log")
            report_versions(replica().ledger(), report);
        else if (request.verb == "revert")
            revert_set(replica(), request, report);
        else
            answer_with_peer(request, report);
    } catch (Failure const& error) {
        report.state = dynamic_cast<Interrupted const*>(&error) != nullptr ? SetState::unknown : SetState::failed;
        report.message = error.what();
    }
    publish_findings();
    note(NoteKind::answer, json_of(report), request.id);
}

void SetKeeper::answer_with_peer(JobRequest const& request, SetReport& report) {
    if (!has_peer() || self_ != 0) {
        std::string const message = nodes_[1 - self_] + " is not connected";
        if (has_peer() || rejection_.why.empty()) throw Interrupted(message);
        throw Failure(fmt::format("{}. On {}, {}\n{}", message, nodes_[self_], rejection_.why, rejection_.output));
    }
    Exchange exchange = new_exchange();
    if (request.verb == "push") {
        // Automatic copies come first, or they would outdate the preview.
        if (!request.order.confirm) compare();
        push_set(exchange, request, report);
        if (request.order.confirm) compare();
        return;
    }
    exchange.run(true);
    take_result(exchange);
    report_differences(exchange, report);
}

void SetKeeper::publish_findings() {
    std::vector<Finding> findings = compared_;
    if (!error_.empty() && !has_peer()) findings.push_back(failure_finding(set_, error_));
    if (replica_ && !replica_->too_long().empty()) findings.push_back(long_path_finding(set_, nodes_[self_], replica_->too_long()));
    if (!reload_error_.empty())
        findings.push_back({Cause::files_failing, fmt::format("the service on {} has not loaded the new {}: {}", nodes_[self_],
                                                              set_.files.path, reload_error_)});
    if (took_over_ && situation_->owner && replica_ && !set_.group.empty()) {
        std::string const& lacks = replica_->ledger().lacks;
        if (!has_peer() && (took_over_blindly_ || !lacks.empty()))
            findings.push_back(outdated_finding(set_, nodes_[self_], nodes_[1 - self_], lacks));
    }
    if (has_peer() && situation_->owner && lag_due() <= boot_now())
        findings.push_back(lag_finding(set_, fmt::format("on {}, {} is still being written, which delays each change by up to 10 s",
                                                         nodes_[self_], joined(set_.files.path, watcher_.busy_path()))));
    else if (has_peer() && interrupted_since_ < boot_now() - usual_lag)
        findings.push_back(lag_finding(set_, interruption_));
    if (findings == published_) return;
    published_ = findings;
    outputs_.note({.kind = NoteKind::findings, .name = set_.files.name, .findings = std::move(findings)});
}

void SetKeeper::note(NoteKind kind, std::string text, std::int64_t id) const {
    outputs_.note({.kind = kind, .name = set_.files.name, .id = id, .text = std::move(text)});
}

}  // namespace clusterd::files
