#include "clusterd/core/node/mark_watch.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration joint_mark_patience = std::chrono::milliseconds(1500);
// A requester repeats a refused command within this time.
constexpr Duration own_store_test_lifetime = std::chrono::seconds(10);
constexpr Duration third_vote_test_lifetime = std::chrono::seconds(3);

}  // namespace

bool MarkWatch::could_serve_alone(GroupSpec const* group) const {
    GroupDecision const* const placed = group != nullptr ? node_.decided(*group) : nullptr;
    if (placed == nullptr || placed->owner != node_.self() || placed->draining_to) return false;
    return possible_now(*group, *replication_.acting(), node_.self()) && !node_.copies.storage().is_ill(group->name);
}

bool MarkWatch::is_mark_awaited(std::vector<std::string> const& commanded) const {
    auto const is_for_files = [this](std::string const& name) { return could_serve_alone(group_of_mark(node_.spec(), name)); };
    auto const is_for_database = [this](auto const& copy) {
        std::optional<MarkRequest> const& request = copy.second.request;
        // A leader that hears the request may have reasons to refuse a promotion.
        if (!request || (request->cause == MarkCause::promotion && node_.channel.works())) return false;
        auto const& marks = replication_.acting()->old_copies;
        bool const is_granted = marks.contains(copy.first) && marks.at(copy.first).mark == request->mark;
        return !is_granted && could_serve_alone(find_by_name(node_.spec(), copy.first).group);
    };
    return std::ranges::any_of(commanded, is_for_files) || std::ranges::any_of(node_.reconciler.report().copies, is_for_database);
}

// The fault that keeps the peer from storing may keep the third vote from storing too, while it still answers reads.
bool MarkWatch::has_tested_third_vote(Instant since, Effects& out) {
    if (membership_.is_last_node()) return true;
    QuorumDiskView const& disk = membership_.disk();
    if (disk.tested_at() >= std::max(since, node_.now.mono - third_vote_test_lifetime)) return true;
    if (!disk.owes_write_test()) membership_.test_disk(node_.now, out);
    return false;
}

void MarkWatch::advance(std::vector<std::string> const& commanded, Effects& out) {
    Instant const now = node_.now.mono;
    bool const is_awaited = node_.joined() && replication_.acting() && is_mark_awaited(commanded);
    awaited_since_ = is_awaited ? std::min(awaited_since_, now) : forever;
    if (!is_awaited) return;
    // The groups of the node that loses the third vote are killed, so only a lasting fault of the link justifies that.
    if (membership_.peer().fitness.groups_online > 0 && membership_.surroundings().can_talk) return;
    Instant const since = node_.channel.works() ? awaited_since_ : std::min(awaited_since_, node_.sync_down_since());
    Duration const waited = now - since;
    if (waited < joint_mark_patience / 2) return;
    bool const third_vote_stores = has_tested_third_vote(since + joint_mark_patience / 2, out);
    if (own_store_tested_ < now - own_store_test_lifetime) {
        own_store_tested_ = now;
        return replication_.prove();
    }
    if (!third_vote_stores) return;
    if (waited >= joint_mark_patience && now > own_store_tested_ && replication_.unstored_since() == forever)
        membership_.leave_peer(node_.now);
}

}  // namespace clusterd
