#include "clusterd/adapters/copies/receiving/moment_receiver.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <algorithm>

namespace clusterd::copying {

MomentReceiver::MomentReceiver(Homes homes, std::string group, std::set<std::string> known_homes, Outputs outputs)
    : homes_(std::move(homes)), group_(std::move(group)), known_homes_(std::move(known_homes)), outputs_(std::move(outputs)) {}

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
    if (letter != OpenCall::letter && roots_.empty()) throw Interrupted("the standby has begun again");
    if (letter == ListCall::letter) return files::packed(listing_ ? listing_->give_away_some() : ListCall::Answer());
    listing_.reset();
    if (letter == OpenCall::letter)
        open(files::unpacked<OpenCall>(call));
    else if (letter == RecordsCall::letter)
        add(files::unpacked<RecordsCall>(call));
    else if (letter == CommitCall::letter)
        commit(files::unpacked<CommitCall>(call));
    else
        throw Failure("a call about a copy is from another version of clusterd");
    return files::packed(true);
}

void MomentReceiver::close() {
    roots_.clear();
    listing_.reset();
    incoming_.reset();
    settle_moment(homes_, group_);
}

void MomentReceiver::open(OpenCall const& call) {
    close();
    if (!std::ranges::includes(known_homes_, call.homes)) throw Interrupted("another configuration is active");
    make_private_directories(homes_.directory());
    listing_.emplace(homes_.directory(), call.seed,
                     TreeIndex::Outputs{[](Record const&) {}, [](int, std::string const&) {}, outputs_.proceed}, homes_.numeric());
    for (std::string const& home : call.homes) {
        roots_[home] = homes_.root_inode(home);
        if (roots_[home] != 0) listing_->refresh(root_of_home(home), Depth::tree);
    }
    listing_->end_moment();
}

void MomentReceiver::add(RecordsCall const& call) {
    if (!incoming_) {
        std::set<std::string> open_homes;
        for (auto const& [home, inode] : roots_) open_homes.insert(home);
        incoming_.emplace(homes_, group_, std::move(open_homes));
    }
    std::string_view records = call.records;
    take_records(records, [this](Record const& record) { incoming_->add(record); });
    if (!records.empty()) throw Failure("a record of a copy is incomplete");
}

void MomentReceiver::commit(CommitCall const& call) {
    Duration const age = std::chrono::milliseconds(std::clamp<std::int64_t>(call.age_ms, 0, INT32_MAX));
    Instant const taken = boot_now() - age;
    std::int64_t const taken_wall_ms = wall_clock_ms() - to_ms(age);
    for (auto const& [home, inode] : roots_)
        if (homes_.root_inode(home) != inode) throw Failure(homes_.path_of(root_of_home(home)) + " was removed or replaced");
    std::set<std::string> const changed = incoming_ ? incoming_->changed_homes() : std::set<std::string>();
    for (std::string const& home : changed)
        if (roots_.at(home) != 0) preserve(home, call.emptied.contains(home));
    if (incoming_) {
        outputs_.proceed();
        incoming_->commit();
        incoming_.reset();
        settle_moment(homes_, group_, outputs_.before_step);
    }
    for (auto& [home, inode] : roots_) {
        inode = homes_.root_inode(home);
        if (inode == 0) throw Failure("the owner has sent no files for " + homes_.path_of(home));
        bool const is_closed = call.closed.contains(home);
        CopyOrigin const origin = is_closed ? CopyOrigin::handed_over : CopyOrigin::received;
        if (changed.contains(home) || homes_.state_of(home).origin != origin) homes_.set_state(home, {origin, taken_wall_ms});
        outputs_.stored(home, boot_now() - taken, is_closed);
    }
}

void MomentReceiver::preserve(std::string const& home, bool is_emptied) {
    if (homes_.state_of(home).origin == CopyOrigin::written) {
        outputs_.preserved(home, homes_.keep(home), false);
        homes_.set_state(home, {CopyOrigin::received});
    } else if (auto const folder = is_emptied ? homes_.keep_as_previous(home) : std::nullopt) {
        outputs_.preserved(home, *folder, true);
    }
}

}  // namespace clusterd::copying
