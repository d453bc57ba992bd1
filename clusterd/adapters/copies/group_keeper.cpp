#include "clusterd/adapters/copies/group_keeper.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "config/resource_types/data_layout.hpp"

#include <fmt/format.h>

#include <malloc.h>
#include <algorithm>

namespace clusterd::copying {
namespace {

using files::Parcel;
using files::ParcelKind;

constexpr Duration round_period = std::chrono::seconds(3), soon = std::chrono::milliseconds(300);
constexpr Duration longest_retry = std::chrono::seconds(20), listing_period = std::chrono::seconds(10);
constexpr int running_per_paused = 15;  // The services run at least so many times as long as they were paused.
constexpr std::size_t most_waiting_parcels = 64;

// The peer's message says nothing about which node it is.
struct PeerFailure : Failure {
    using Failure::Failure;
};

std::set<std::string> homes_of(CopiedGroup const& group) {
    std::set<std::string> homes;
    for (CopiedDirectory const& directory : group.directories) homes.insert(data_home_name(directory.path));
    return homes;
}

std::set<std::string> numeric_homes_of(CopiedGroup group) {
    std::erase_if(group.directories, [](CopiedDirectory const& directory) { return !directory.has_numeric_owners; });
    return homes_of(group);
}

bool lists(CopySituation const& situation, CopiedDirectory const& directory) {
    return std::ranges::count(situation.in_use, directory.resource) > 0;
}

}  // namespace

GroupKeeper::GroupKeeper(CopySetup const& setup, CopiedGroup group, Outputs outputs)
    : group_(std::move(group)),
      key_(files::hash_of(group_.name)),
      node_(setup.node),
      peer_(setup.peer),
      outputs_(std::move(outputs)),
      homes_(setup.store_directory, numeric_homes_of(group_)),
      cgroups_(setup.run_directory, group_.programs),
      freezer_(setup.run_directory + "/paused-" + group_.name),
      receiver_(homes_, group_.name, homes_of(group_), receiver_outputs()) {
    for (CopiedDirectory const& directory : group_.directories) directories_[data_home_name(directory.path)] = directory;
}

void GroupKeeper::post(CopySituation situation) {
    std::lock_guard const lock(mutex_);
    posted_ = std::move(situation);
    has_news_ = true;
    wake_.notify_one();
}

void GroupKeeper::post(Parcel parcel) {
    std::lock_guard const lock(mutex_);
    if (inbox_.size() >= most_waiting_parcels) inbox_.pop_front();
    inbox_.push_back(std::move(parcel));
    wake_.notify_one();
}

void GroupKeeper::run() {
    tell_peer({.kind = ParcelKind::hello});
    for (;;) {
        auto const parcel = await_parcel(std::min(next_round_, next_listing_));
        if (has_news_) follow(latest_situation());
        if (parcel) take(*parcel);
        if (boot_now() >= next_round_) try_round();
        if (boot_now() >= next_listing_) list_kept_folders();
    }
}

std::optional<Parcel> GroupKeeper::await_parcel(Instant deadline) {
    std::unique_lock lock(mutex_);
    wake_.wait_for(lock, std::chrono::milliseconds(ms_left(deadline)), [this] { return has_news_ || !inbox_.empty(); });
    if (inbox_.empty()) return std::nullopt;
    Parcel parcel = std::move(inbox_.front());
    inbox_.pop_front();
    return parcel;
}

CopySituation GroupKeeper::latest_situation() {
    std::lock_guard const lock(mutex_);
    has_news_ = false;
    return posted_;
}

bool GroupKeeper::ends_work(CopySituation const& next) const {
    return next.session != situation_.session || next.part != situation_.part;
}

void GroupKeeper::follow(CopySituation next) {
    if (ends_work(next)) {
        sender_.reset();
        server_ = {};
        retry_after_ = {};
        try {
            receiver_.close();
        } catch (Failure const&) {
            // A start or the next call meets the same failure, and reports it.
        }
        if (next.part == CopyPart::receiver) tell_peer({.kind = ParcelKind::changed});
    }
    CopySituation const previous = std::exchange(situation_, std::move(next));
    for (CopiedDirectory const& directory : group_.directories)
        if (lists(situation_, directory) && (!lists(previous, directory) || situation_.serial != previous.serial))
            prepare(directory);
    next_round_ = situation_.part == CopyPart::sender ? boot_now() : forever;
}

// A start must not wait for the end of a long round, so a situation that allows the round to go on is followed at once.
void GroupKeeper::proceed() {
    if (!has_news_) return;
    CopySituation next = latest_situation();
    if (!ends_work(next)) return follow(std::move(next));
    has_news_ = true;
    throw Interrupted("the connection or the group's owner has changed");
}

void GroupKeeper::prepare(CopiedDirectory const& directory) {
    std::string const home = data_home_name(directory.path);
    try {
        receiver_.close();
        if (homes_.root_inode(home) == 0) throw Failure(homes_.path_of(root_of_home(home)) + " is missing");
        HomeState const state = homes_.state_of(home);
        if (state.origin != CopyOrigin::written) homes_.set_state(home, {CopyOrigin::written});
        tell({.news = CopyNews::prepared,
              .resource = directory.resource,
              .serial = situation_.serial,
              .is_closed = state.origin == CopyOrigin::handed_over,
              .wall_ms = state.moment_wall_ms});
    } catch (Failure const& failure) {
        tell({.news = CopyNews::unusable, .resource = directory.resource, .serial = situation_.serial, .text = failure.what()});
    }
}

bool GroupKeeper::is_in_use(CopiedDirectory const& directory) const {
    return lists(situation_, directory) || homes_.is_mounted_on(data_home_name(directory.path), directory.path);
}

void GroupKeeper::take(Parcel const& parcel) {
    if (parcel.kind == ParcelKind::request)
        return tell_peer(server_.answer(parcel, [this](std::string const& request) { return serve(request); }));
    if (parcel.kind == ParcelKind::hello) sender_.reset();
    if (parcel.kind <= ParcelKind::changed && situation_.part == CopyPart::sender) next_round_ = boot_now();
}

std::string GroupKeeper::serve(std::string const& request) {
    if (situation_.part != CopyPart::receiver) throw Interrupted(node_ + " is not the standby yet");
    for (CopiedDirectory const& directory : group_.directories)
        if (is_in_use(directory)) throw Interrupted(fmt::format("{} is still mounted on {}", directory.path, node_));
    return receiver_.serve(request);
}

MomentReceiver::Outputs GroupKeeper::receiver_outputs() {
    return {[this] { proceed(); },
            [this](std::string const& home, Duration age, bool is_closed) {
                tell({.news = CopyNews::received,
                      .resource = directories_.at(home).resource,
                      .is_closed = is_closed,
                      .at_ns = (boot_now() - age).ns});
            },
            [this](std::string const& home, std::string const& folder, bool was_emptied) {
                tell({.news = was_emptied ? CopyNews::emptied : CopyNews::preserved,
                      .resource = directories_.at(home).resource,
                      .text = folder});
                next_listing_ = long_ago;
            }};
}

void GroupKeeper::list_kept_folders() {
    next_listing_ = boot_now() + listing_period;
    for (auto const& [home, directory] : directories_) {
        std::vector<std::string> const folders = homes_.kept_folders(home);
        tell({.news = CopyNews::kept_folders,
              .resource = directory.resource,
              .count = static_cast<std::int64_t>(folders.size()),
              .text = folders.empty() ? "" : folders.back()});
    }
    ::malloc_trim(0);
}

void GroupKeeper::try_round() {
    std::int64_t const serial = situation_.serial;
    try {
        send_round(serial);
        retry_after_ = {};
    } catch (Failure const& failure) {
        sender_.reset();
        bool const is_passing = dynamic_cast<Interrupted const*>(&failure) != nullptr;
        std::string const& node = dynamic_cast<PeerFailure const*>(&failure) != nullptr ? peer_ : node_;
        tell({.news = is_passing ? CopyNews::delayed : CopyNews::failed,
              .serial = serial,
              .text = is_passing ? failure.what() : fmt::format("on {}, {}", node, failure.what())});
        // Each attempt reads all files on both nodes.
        retry_after_ = std::clamp(2 * retry_after_, is_passing ? soon : round_period, longest_retry);
        next_round_ = boot_now() + retry_after_;
    }
    if (situation_.serial != serial) next_round_ = boot_now();
}

void GroupKeeper::send_round(std::int64_t serial) {
    Instant const began = boot_now();
    std::set<std::string> homes, closed;
    for (auto const& [home, directory] : directories_) {
        bool const is_used = is_in_use(directory);
        bool const has_news =
            homes_.root_inode(home) != 0 && (situation_.peer_is_outdated || homes_.state_of(home).origin != CopyOrigin::received);
        if (is_used || has_news) homes.insert(home);
        if (!is_used && has_news) closed.insert(home);
        if (!is_used && !has_news) tell({.news = CopyNews::nothing_to_send, .resource = directory.resource, .serial = serial});
    }
    if (std::exchange(sent_homes_, homes) != homes) sender_.reset();
    next_round_ = began + round_period;
    if (homes.empty()) return;
    if (!sender_) {
        settle_moment(homes_, group_.name);
        auto const call = [this](std::string const& request) {
            return files::call_in_parcels(request, [this](Parcel parcel) { return round_trip(std::move(parcel)); });
        };
        sender_.emplace(MomentSender::Means{homes_, cgroups_, freezer_, call, [this] { proceed(); }}, homes);
    }
    MomentSender::Round const round = sender_->send_moment(closed);
    next_round_ = std::max({began + (round.moment ? round_period : soon), boot_now() + soon,
                            round.moment.value_or(boot_now()) + (running_per_paused + 1) * round.pause});
    if (!round.moment) return tell({.news = CopyNews::delayed, .serial = serial, .text = round.obstacle});
    for (std::string const& home : homes) {
        bool const is_closed = closed.contains(home) && situation_.serial == serial;
        tell({.news = CopyNews::sent,
              .resource = directories_.at(home).resource,
              .serial = serial,
              .is_closed = is_closed,
              .at_ns = round.moment->ns});
        if (is_closed && homes_.state_of(home).origin != CopyOrigin::handed_over)
            homes_.set_state(home, {CopyOrigin::handed_over, wall_clock_ms()});
    }
}

// The wait has no limit of its own. The duty marks a standby that does not answer, and a lost connection ends the wait.
Parcel GroupKeeper::round_trip(Parcel parcel) {
    std::uint64_t const id = parcel.id;
    tell_peer(std::move(parcel));
    for (;;) {
        proceed();
        auto reply = await_parcel(forever);
        if (!reply || reply->kind == ParcelKind::changed) continue;
        if (reply->kind == ParcelKind::hello) throw Interrupted(peer_ + " has begun again");
        if (reply->kind == ParcelKind::request)
            tell_peer({.kind = ParcelKind::interruption, .id = reply->id, .bytes = "both nodes send"});
        if (reply->kind == ParcelKind::request || reply->id != id) continue;
        if (reply->kind == ParcelKind::failure) throw PeerFailure(reply->bytes);
        return std::move(*reply);
    }
}

void GroupKeeper::tell(CopyNote note) const {
    note.group = group_.name;
    outputs_.note(note);
}

void GroupKeeper::tell_peer(Parcel parcel) const {
    parcel.set = key_;
    outputs_.parcel(parcel);
}

}  // namespace clusterd::copying
