#include "clusterd/features/data/duty/mirror_positions.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/core/node/node.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration busy_position_pace = std::chrono::seconds(5), idle_position_pace = std::chrono::minutes(10);
constexpr Duration unconfirmed_position_pace = std::chrono::seconds(20), position_patience = std::chrono::seconds(10);
// A job that waits for a disk cannot be killed, so no second one is started beside it.
constexpr Duration longest_position_job = std::chrono::hours(24);
// The filesystem writes the time stamp of a position later, which must not call for another position.
constexpr std::int64_t sectors_of_a_time_stamp = 16;

std::int64_t sectors_written_to(std::uint16_t device) {
    auto const text = os::read_file(fmt::format("/sys/block/drbd{}/stat", device), 8192);
    std::vector<std::string> const fields = split_blanks(text ? *text : "");
    auto const sectors = parse_integer(fields.size() > 6 ? fields[6] : "");
    return sectors ? *sectors : 0;
}

std::map<std::string, MirrorMemory> memories_in(std::string const& text) {
    std::map<std::string, MirrorMemory> memories;
    if (auto const parsed = parse_mirror_memories(text))
        for (MirrorMemory const& memory : parsed->mirrors) memories[memory.mirror] = memory;
    return memories;
}

MirrorMemory memory_of(std::map<std::string, MirrorMemory> const& memories, std::string const& mirror) {
    return memories.contains(mirror) ? memories.at(mirror) : MirrorMemory{mirror};
}

Result<PositionProbe> probe_in(Result<std::string> const& line) {
    auto probe = line ? parse_position_probe(*line) : line.failure();
    if (probe && !probe->error.empty()) return Error{probe->error};
    return probe;
}

}  // namespace

MirrorPositions::MirrorPositions(DutyContext const& context, DutyPost& post, std::function<void(std::string const&)> distrust)
    : context_(context),
      post_(post),
      distrust_(std::move(distrust)),
      file_(context.loop, context.paths.state_dir + "/mirrors.json", [this] { return recall(); }),
      memories_(memories_in(file_.load())) {}

std::string MirrorPositions::recall() const {
    MirrorMemories all;
    for (auto const& [name, memory] : memories_) all.mirrors.push_back(memory);
    return mirror_json(all);
}

void MirrorPositions::remember(MirrorMemory const& memory) {
    memories_[memory.mirror] = memory;
    peers_memories_.erase(memory.mirror);
    file_.save();
}

void MirrorPositions::consult_peer(std::function<void()> done) {
    post_.ask(other(context_.self), {"mirror", "recall", recall()}, 3 * position_patience,
              [this, done = std::move(done)](Result<std::string> const& answer) {
                  if (answer) peers_memories_ = memories_in(*answer);
                  peer_has_positions_ = peer_has_positions_ || answer;
                  done();
              });
}

std::vector<std::string> MirrorPositions::hear_peer(std::string const& body) {
    peers_memories_ = memories_in(body);
    std::vector<std::string> doubted;
    for (auto const& [mirror, watched] : watched_)
        if (memory_of(peers_memories_, mirror).peer.number > memory_of(memories_, mirror).own.number) doubted.push_back(mirror);
    return doubted;
}

void MirrorPositions::note_going_on_alone(std::string const& mirror) {
    MirrorMemory memory = memory_of(memories_, mirror);
    if (memory.alone_to == 0) memory.alone_from = memory.own.number;
    memory.alone_to = highest_number(mirror) + 1;
    remember(memory);
}

MirrorPosition MirrorPositions::required(std::string const& mirror) const {
    return required_position(memory_of(memories_, mirror), memory_of(peers_memories_, mirror));
}

// The time keeps a number above those that a restored machine has forgotten.
std::int64_t MirrorPositions::highest_number(std::string const& mirror) const {
    MirrorMemory const own = memory_of(memories_, mirror), peer = memory_of(peers_memories_, mirror);
    return std::max({context_.loop.now().wall_ms, own.own.number, own.peer.number, peer.own.number, peer.peer.number});
}

void MirrorPositions::begin_anew(std::string const& mirror, bool outdates_peer) {
    if (!knows(mirror) && !peers_memories_.contains(mirror)) return;
    std::int64_t const number = highest_number(mirror) + 1;
    remember({mirror, {0, number}, outdates_peer ? unreachable_position(number) : MirrorPosition{}});
}

void MirrorPositions::watch(std::string const& mirror, std::uint16_t device) {
    watched_[mirror].device = device;
    if (!task_) task_.emplace(context_.scheduler, ScheduledTask::Options{busy_position_pace}, [this] { compare_due_mirrors(); });
    task_->run_within(Duration{0});
}

// It is empty unless the mirror's group stays on this node.
std::string MirrorPositions::mount_here(std::string const& mirror) const {
    GroupSpec const* const group = group_of_mirror(context_.node.spec(), mirror);
    DecisionPtr const decision = context_.node.decision();
    if (group == nullptr || !decision || !decision->groups.contains(group->name)) return {};
    GroupDecision const& placed = decision->groups.at(group->name);
    if (placed.owner != context_.self || placed.draining_to || !placed.wanted_online) return {};
    std::string const device = fmt::format("/dev/drbd{}", watched_.at(mirror).device);
    for (ResourceSpec const& resource : group->resources)
        if (resource.type == "filesystem" && resource.attributes.at("device") == device) return resource.attributes.at("mount");
    return {};
}

void MirrorPositions::compare_due_mirrors() {
    for (auto const& [mirror, watched] : watched_) {
        if (!watched.served.empty() || mount_here(mirror).empty()) continue;
        bool const was_written = std::abs(sectors_written_to(watched.device) - watched.sectors) > sectors_of_a_time_stamp;
        if (was_written || context_.loop.now().mono >= watched.due) compare_halves(mirror, [](auto) {});
    }
    task_->finish();
}

void MirrorPositions::compare_halves(std::string const& mirror, Verdict done) {
    if (!watched_.contains(mirror) || !(knows(mirror) || peer_has_positions_)) return done({});
    watched_.at(mirror).waiting.push_back(std::move(done));
    if (watched_.at(mirror).served.empty()) write(mirror);
}

void MirrorPositions::write(std::string const& mirror) {
    Watched& watched = watched_.at(mirror);
    watched.served = std::exchange(watched.waiting, {});
    PositionProbe const order{.mirror = mirror,
                              .mount = mount_here(mirror),
                              .device = watched.device,
                              .after = {memory_of(memories_, mirror).peer.offset, highest_number(mirror)}};
    if (order.mount.empty()) return finish(mirror);
    auto const written = [this, mirror, &watched](Result<std::string> const& line) {
        watched.sectors = sectors_written_to(watched.device);
        watched.due = context_.loop.now().mono + unconfirmed_position_pace;
        auto own = probe_in(line);
        if (!own) return finish(mirror);
        // The blocks of a position that is gone may be reused, so both nodes must stop requiring it.
        if (own->blocks.empty()) own->blocks = {{0, own->after.number + 1}};
        show_to_peer(*own);
    };
    watched.writing = context_.jobs.run("mirror-position", mirror_json(order), longest_position_job, written);
}

void MirrorPositions::show_to_peer(PositionProbe const& own) {
    if (!own.is_mirrored && own.blocks.back().offset != 0) return judge(own, Error{"the halves are not mirrored"});
    post_.ask(other(context_.self), {"mirror", "read", mirror_json(PositionProbe{own.mirror, own.blocks})}, position_patience,
              [this, own](Result<std::string> const& answer) { judge(own, probe_in(answer)); });
}

void MirrorPositions::read_for_peer(std::string const& body, DutyReply const& reply) {
    auto const owners = parse_position_probe(body);
    if (!owners || owners->blocks.empty() || !watched_.contains(owners->mirror) || watched_.at(owners->mirror).reading)
        return reply(Error{"the mirror cannot be read now"});
    auto const read = [this, reply, peer = *owners](Result<std::string> const& line) {
        if (auto const own = probe_in(line)) note_comparison(*own, peer);
        reply(line);
        watched_.at(peer.mirror).reading.reset();
    };
    std::string const order = mirror_json(PositionProbe{owners->mirror, owners->blocks});
    watched_.at(owners->mirror).reading = context_.jobs.run("mirror-position", order, longest_position_job, read);
}

void MirrorPositions::judge(PositionProbe const& own, Result<PositionProbe> const& peer) {
    if (peer && peer->blocks.size() == own.blocks.size()) return finish(own.mirror, note_comparison(own, *peer));
    MirrorMemory memory = memory_of(memories_, own.mirror);
    if (memory.alone_to == 0) {
        memory.alone_from = std::max(memory.own.number, own.number_before);
        memory.alone_to = own.blocks.back().number;
    }
    memory.own = own.blocks.back();
    remember(memory);
    finish(own.mirror);
}

// Both nodes come to the same result, and the one that is behind acts on it.
std::optional<NodeIndex> MirrorPositions::note_comparison(PositionProbe const& own, PositionProbe const& peer) {
    auto const [here, there] = std::ranges::mismatch(own.blocks, peer.blocks);
    if (here == own.blocks.end() || here->offset == 0) {
        MirrorPosition const common = std::ranges::max(own.blocks.back(), peer.blocks.back(), {}, &MirrorPosition::number);
        remember({own.mirror, common, common});
        watched_.at(own.mirror).due = context_.loop.now().mono + idle_position_pace;
        return std::nullopt;
    }
    if (here->number > there->number) return other(context_.self);
    remember({own.mirror, *there, *there});
    distrust_(own.mirror);
    return context_.self;
}

void MirrorPositions::finish(std::string const& mirror, std::optional<NodeIndex> behind) {
    Watched& watched = watched_.at(mirror);
    for (Verdict const& done : std::exchange(watched.served, {})) done(behind);
    if (!watched.waiting.empty() && watched.served.empty()) write(mirror);
}

}  // namespace clusterd
