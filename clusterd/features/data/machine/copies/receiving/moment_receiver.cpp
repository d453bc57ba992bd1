#include "clusterd/features/data/machine/copies/receiving/moment_receiver.hpp"

#include "clusterd/features/data/machine/copies/receiving/replaced_files.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <algorithm>

namespace clusterd::copying {

MomentReceiver::MomentReceiver(Homes homes, CopyHistory& history, std::string group, std::set<std::string> known_homes,
                               Outputs outputs)
    : homes_(std::move(homes)),
      history_(history),
      group_(std::move(group)),
      known_homes_(std::move(known_homes)),
      outputs_(std::move(outputs)) {}

std::string MomentReceiver::serve(std::string const& request) {
    try {
        if (request.empty()) throw Failure("a call about a copy is empty");
        return dispatch(request[0], std::string_view(request).substr(1));
    } catch (Failure const&) {
        close();
        throw;
    }
}

std::string MomentReceiver::dispatch(char letter, std::string_view call) {
    if (letter == BeginCall::letter) return files::packed(begin(files::unpacked<BeginCall>(call)));
    if (open_.empty()) throw Interrupted("the standby has begun again");
    if (letter == ListCall::letter) return files::packed(list());
    listing_.reset();
    if (letter == MomentCall::letter) return files::packed(commit(files::unpacked<MomentCall>(call)));
    if (letter != RecordsCall::letter) throw Failure("a call about a copy is from another version of clusterd");
    add(files::unpacked<RecordsCall>(call));
    return files::packed(true);
}

void MomentReceiver::close() {
    bool const was_open = !std::exchange(open_, {}).empty();
    shrinking_.clear();
    listing_.reset();
    incoming_.reset();
    if (was_open) note_disturbances();
    settle_moment(homes_, group_);
}

void MomentReceiver::tidy() {
    if (open_.empty()) watch_.reset();
    for (std::string const& home : known_homes_)
        if (!shrinking_.contains(home)) DeletedFiles::drop(homes_, home);
}

BeginCall::Answer MomentReceiver::begin(BeginCall const& call) {
    close();
    if (!std::ranges::includes(known_homes_, call.open.homes)) throw Interrupted("another configuration is active");
    BeginCall::Answer answer;
    bool is_newer = false;
    for (std::string const& home : call.open.homes) {
        history_.learn(home, position_in(call.known, home));
        answer.known[home] = history_.known(home);
        is_newer |= position_in(call.positions, home) < answer.known[home];
        if (history_.is_behind(home)) answer.behind.insert(home);
    }
    if (!is_newer) open(call.open);
    return answer;
}

void MomentReceiver::open(OpenCall const& call) {
    make_private_directories(homes_.directory());
    tidy();
    watch_.emplace();
    locked_ = {};
    first_commit_.reset();
    auto const enter = [this](int directory, std::string const& path) {
        watch_->watch(directory, path);
        locked_.search(directory, path);
    };
    listing_.emplace(homes_, call.seed, TreeIndex::Outputs{{}, enter, outputs_.proceed});
    for (std::string const& home : call.homes) {
        open_[home] = {homes_.root_inode(home), history_.position(home)};
        if (open_[home].root == 0) {
            history_.remember(home, {});
            continue;
        }
        replace_stand_ins(homes_, home);
        listing_->refresh(root_of_home(home), Depth::tree);
        if (history_.is_behind(home) || homes_.state_of(home).origin == CopyOrigin::written) diverged_.insert(home);
    }
    listing_->end_moment();
    // The owner replaces or removes what could not be listed, and so it is preserved.
    unlisted_.clear();
    for (auto const& [path, why] : listing_->uncopied()) {
        diverged_.insert(home_of_path(path));
        unlisted_.push_back({path, files::EntryKind::unknown});
    }
}

ListCall::Answer MomentReceiver::list() {
    ListCall::Answer const part = listing_ ? listing_->give_away_some() : ListCall::Answer();
    return part.empty() ? std::exchange(unlisted_, {}) : part;
}

void MomentReceiver::add(RecordsCall const& call) {
    require_undisturbed();
    if (!incoming_) {
        std::set<std::string> open_homes;
        for (auto const& [home, state] : open_) open_homes.insert(home);
        incoming_.emplace(homes_, group_, std::move(open_homes));
    }
    std::string_view records = call.records;
    take_records(records, [this](Record const& record) {
        locked_.unlock_for(homes_, record);
        incoming_->add(record);
    });
    if (!records.empty()) throw Failure("a record of a copy is incomplete");
}

bool MomentReceiver::note_disturbances() {
    auto disturbed = watch_ ? watch_->take_disturbed() : std::map<std::string, std::string>();
    for (auto const& [home, state] : open_)
        if (homes_.root_inode(home) != state.root || history_.position(home) != state.position) disturbed.emplace(home, home);
    for (auto const& [home, path] : disturbed) {
        diverged_.insert(home);
        history_.distrust(home);
        outputs_.tell(home, CopyNews::disturbed, homes_.path_of(path));
    }
    return !disturbed.empty();
}

void MomentReceiver::require_undisturbed() {
    if (note_disturbances()) throw Interrupted("another program has changed the standby's files in " + homes_.directory());
}

MomentCall::Answer MomentReceiver::commit(MomentCall const& call) {
    Duration const age = std::chrono::milliseconds(std::clamp<std::int64_t>(call.commit.age_ms, 0, INT32_MAX));
    Instant const taken = boot_now() - age;
    std::int64_t const taken_wall_ms = wall_clock_ms() - to_ms(age);
    require_undisturbed();
    if (watch_->has_touched_files() && first_commit_ &&
        (!call.commit.closed.empty() || taken - *first_commit_ > std::chrono::minutes(1)))
        throw Interrupted("the standby compares its files again");
    if (!first_commit_) first_commit_ = taken;
    std::erase_if(shrinking_, [&](auto const& each) { return !call.shrinking.contains(each.first); });
    std::set<std::string> changed;
    for (auto const& [home, state] : open_) {
        if (call.broken.contains(home)) diverged_.insert(home);
        if (incoming_ && incoming_->changes().contains(home)) changed.insert(home);
    }
    // Files that were written here may be equal only in the page cache.
    if (!incoming_ && !diverged_.empty()) flush_filesystem(homes_.directory());
    MomentCall::Answer incomplete = incoming_ ? apply(call) : MomentCall::Answer();
    for (auto& [home, state] : open_) {
        if (state.root == 0) throw Failure("the owner has sent no files for " + homes_.path_of(home));
        bool const is_closed = call.commit.closed.contains(home);
        CopyOrigin const origin = is_closed ? CopyOrigin::handed_over : CopyOrigin::received;
        if (changed.contains(home) || homes_.state_of(home).origin != origin) homes_.set_state(home, {origin, taken_wall_ms});
        state.position = call.positions.contains(home) ? call.positions.at(home) : history_.known(home);
        history_.reach(home, state.position);
        diverged_.erase(home);
        outputs_.stored(home, boot_now() - taken, is_closed);
    }
    return incomplete;
}

MomentCall::Answer MomentReceiver::apply(MomentCall const& call) {
    ChangesByHome const changes = incoming_->changes();
    std::map<std::string, std::string> folders;
    for (auto const& [home, unused] : changes)
        if (auto const folder = open_.at(home).root != 0 ? preserve(home, call) : std::nullopt) folders[home] = *folder;
    outputs_.proceed();
    require_undisturbed();
    incoming_->commit();
    incoming_.reset();
    // After a failure, the series is closed, and the moment's own changes do not count as another program's.
    auto series = std::exchange(open_, {});
    MomentCall::Answer incomplete = settle_moment(homes_, group_, outputs_.before_step);
    watch_->excuse(homes_, changes);
    open_ = std::move(series);
    for (auto const& [home, folder] : folders)
        outputs_.tell(home, diverged_.contains(home) ? CopyNews::preserved : CopyNews::emptied, folder);
    for (auto& [home, state] : open_)
        if (state.root == 0) state.root = homes_.root_inode(home);
    require_undisturbed();
    return incomplete;
}

std::optional<std::string> MomentReceiver::preserve(std::string const& home, MomentCall const& call) {
    if (diverged_.contains(home)) return keep_replaced_files(homes_, home, *incoming_, outputs_.proceed);
    bool const is_emptied = call.commit.emptied.contains(home);
    if (!is_emptied && !call.shrinking.contains(home)) return std::nullopt;
    auto const deleted = shrinking_.try_emplace(home, homes_, home, outputs_.proceed).first;
    if (is_emptied) return shrinking_.extract(deleted).mapped().keep_as_previous(*incoming_);
    deleted->second.collect(*incoming_);
    return std::nullopt;
}

}  // namespace clusterd::copying
