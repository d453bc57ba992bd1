#include "clusterd/features/data/machine/copies/sending/rounds.hpp"

#include "clusterd/features/data/machine/copies/home_texts.hpp"
#include "clusterd/features/data/machine/copies/receiving/incoming_moment.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::copying {
namespace {

constexpr Duration round_period = std::chrono::seconds(3), soon = std::chrono::milliseconds(300);
constexpr Duration longest_retry = std::chrono::seconds(20);
constexpr int running_per_paused = 15;  // The services run at least so many times as long as they were paused.

bool try_to_flush(Homes const& homes) {
    try {
        flush_filesystem(homes.directory());
        return true;
    } catch (Failure const&) {
        return false;
    }
}

}  // namespace

void SendingRounds::stop() {
    sender_.reset();
    retry_after_ = {};
    uncopied_.clear();
    fail_orders("the connection or the group's owner has changed; try again");
}

void SendingRounds::take(CopyOrder const& order) {
    orders_.push_back(order);
    if (around_.situation.part != CopyPart::sender)
        return fail_orders(fmt::format("{} is not copying to {}; see 'clusterctl status'", around_.node, around_.peer));
    // The last copy of a move then has little left to flush.
    if (order.task == CopyTask::prove) try_to_flush(around_.means.homes);
    if (sender_) sender_->prove_next_moment();
    hurry();
}

void SendingRounds::try_round() {
    std::int64_t const serial = around_.situation.serial;
    try {
        send_round(serial);
        retry_after_ = {};
    } catch (Failure const& failure) {
        fail(serial, failure);
    }
    if (around_.situation.serial != serial) hurry();
}

void SendingRounds::fail(std::int64_t serial, Failure const& failure) {
    sender_.reset();
    bool const is_passing = dynamic_cast<Interrupted const*>(&failure) != nullptr;
    bool const is_peers = dynamic_cast<PeerFailure const*>(&failure) != nullptr;
    bool const is_behind = dynamic_cast<WentBackwards const*>(&failure) != nullptr;
    std::string const text =
        is_passing ? failure.what() : fmt::format("on {}, {}", is_peers ? around_.peer : around_.node, failure.what());
    // A copy that has gone backwards, and was not used since, must not get the newer one marked.
    if (is_behind && !has_unsent_writes_)
        around_.tell({.news = CopyNews::nothing_to_send, .serial = serial});
    else
        around_.tell({.news = is_passing ? CopyNews::delayed : CopyNews::failed, .serial = serial, .text = text});
    if (!is_passing) fail_orders(text);
    if (!is_passing && !is_peers)
        for (std::string const& home : sent_homes_) around_.means.history.set_unbroken(home, false);
    // Each attempt reads all files on both nodes.
    retry_after_ = std::clamp(2 * retry_after_, is_passing ? soon : round_period, longest_retry);
    next_round_ = boot_now() + retry_after_;
}

void SendingRounds::send_round(std::int64_t serial) {
    Instant const began = boot_now();
    Homes const& stored = around_.means.homes;
    bool const peer_is_outdated = around_.situation.peer_is_outdated;
    if (peer_is_outdated) has_unsent_writes_ = false;
    std::set<std::string> homes, closed;
    for (auto const& [home, directory] : around_.directories) {
        bool const is_used = around_.is_in_use(directory);
        bool const has_news =
            stored.root_inode(home) != 0 && (peer_is_outdated || stored.state_of(home).origin != CopyOrigin::received);
        has_unsent_writes_ |= stored.is_mounted_on(home, directory.path);
        if (is_used || has_news) homes.insert(home);
        if (!is_used && has_news) closed.insert(home);
        if (!is_used && !has_news)
            around_.tell({.news = CopyNews::nothing_to_send, .resource = directory.resource, .serial = serial});
    }
    if (std::exchange(sent_homes_, homes) != homes) sender_.reset();
    next_round_ = began + round_period;
    if (homes.empty()) return fail_orders(fmt::format("the group has not run on {} yet; bring it online first", around_.node));
    if (!sender_) {
        settle_moment(stored, around_.situation.group);
        is_comparing_ = expected_.has_value();
        sender_.emplace(around_.means, homes, std::exchange(expected_, {}));
    }
    MomentSender::Round const round = sender_->send_moment(closed, began >= next_pause_ || !closed.empty());
    // The services are thawed after the longest pause, however long the pass takes.
    if (round.pause > Duration{})
        next_pause_ = round.moment.value_or(boot_now()) + (running_per_paused + 1) * std::min(round.pause, longest_pause);
    next_round_ = std::max(
        {began + (round.moment ? round_period : soon), boot_now() + soon, std::min(next_pause_, boot_now() + round_period)});
    uncopied_ = sender_->uncopied();
    if (round.moment)
        tell_moment(serial, *round.moment, around_.situation.serial == serial ? closed : std::set<std::string>());
    else
        around_.tell({.news = CopyNews::delayed, .serial = serial, .text = round.obstacle});
    answer_orders(round);
}

// Files count as handed over only if a power cut cannot change them, and if the peer has all of them.
void SendingRounds::tell_moment(std::int64_t serial, Instant moment, std::set<std::string> const& closed) {
    Homes const& stored = around_.means.homes;
    std::set<std::string> handed_over = closed;
    std::erase_if(handed_over, [&](std::string const& home) {
        return stored.state_of(home).origin == CopyOrigin::handed_over || !uncopied_in(home).empty();
    });
    if (!handed_over.empty() && !try_to_flush(stored)) handed_over.clear();
    if (closed == sent_homes_) has_unsent_writes_ = false;
    for (std::string const& home : sent_homes_)
        around_.tell({.news = CopyNews::sent,
                      .resource = around_.directories.at(home).resource,
                      .serial = serial,
                      .is_closed = closed.contains(home),
                      .at_ns = moment.ns});
    for (std::string const& home : handed_over) stored.set_state(home, {CopyOrigin::handed_over, wall_clock_ms()});
}

// To verify, both nodes read all their files in a new series, and the standby must have exactly the last moment.
void SendingRounds::answer_orders(MomentSender::Round const& round) {
    end_orders(CopyTask::prove, round.obstacle);
    differences_.merge(sender_->take_differences());
    if (orders_.empty()) return differences_.clear();
    if (!round.moment) return;
    if (!std::exchange(is_comparing_, false)) {
        expected_ = sender_->fingerprints();
        sender_.reset();
        return hurry();
    }
    std::vector<std::string> repaired, left_out;
    for (std::string const& path : std::exchange(differences_, {}))
        repaired.push_back(application_path(around_.directories.at(home_of_path(path)).path, path));
    for (std::string const& home : sent_homes_) std::ranges::copy(uncopied_in(home), std::back_inserter(left_out));
    std::string error;
    if (!left_out.empty()) error = fmt::format("{} lacks {}", around_.peer, brief_list(left_out));
    if (!repaired.empty())
        error += fmt::format(
            "{}the copies differed in {}. {} now has the files of {}, and keeps those that were replaced; see 'clusterctl status'",
            error.empty() ? "" : "; ", brief_list(repaired), around_.peer, around_.node);
    end_orders(CopyTask::verify, error);
}

void SendingRounds::end_orders(CopyTask task, std::string const& error) {
    for (CopyOrder const& order : orders_)
        if (order.task == task) around_.tell({.news = CopyNews::done, .count = order.id, .text = error});
    std::erase_if(orders_, [task](CopyOrder const& order) { return order.task == task; });
}

void SendingRounds::fail_orders(std::string const& error) {
    for (CopyTask const task : {CopyTask::prove, CopyTask::verify}) end_orders(task, error);
    expected_.reset();
    is_comparing_ = false;
}

std::vector<std::string> SendingRounds::uncopied_in(std::string const& home) const {
    std::vector<std::string> entries;
    for (auto const& [path, why] : uncopied_)
        if (path.starts_with(home + "/"))
            entries.push_back(fmt::format("{} ({})", application_path(around_.directories.at(home).path, path), why));
    return entries;
}

}  // namespace clusterd::copying
