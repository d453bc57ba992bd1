#include "clusterd/programs/worker/votes/quorum_access.hpp"

#include "clusterd/adapters/quorum/witness.hpp"
#include "clusterd/core/membership/disk_view.hpp"
#include "clusterd/programs/worker/configuration/config_reader.hpp"
#include "config/parse.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace clusterd {

QuorumAccess::QuorumAccess(NodeIndex self, std::string state_dir, Uuid const& cluster, Uses uses, Callbacks callbacks)
    : self_(self),
      state_dir_(std::move(state_dir)),
      cluster_(cluster),
      uses_(uses),
      callbacks_(std::move(callbacks)),
      permit_(uses.node.spec().timing.permit),
      next_(uses.loop, uses.node.spec().nodes[at(self)].name, uses.node.spec().nodes[at(other(self))].name,
            {.open = [this](QuorumPlace const& place) { return open(place, callbacks_.keys(), Purpose::inspect); },
             .tell = [this](std::string const& line) { uses_.peer.send_line(line); },
             .told = callbacks_.next_disk_reported}),
      memory_file_(uses.loop, state_dir_, uses.node.quorum_disk().memory()) {}

void QuorumAccess::configure(KeyRing const& keys) {
    Spec const& spec = uses_.node.spec();
    // A disk's timeouts are set when the disk is opened, and depend on the permit.
    bool const same_permit = std::exchange(permit_, spec.timing.permit) == spec.timing.permit;
    if (!spec.quorum_disk) {
        if (auto const previous = std::exchange(disk_, nullptr)) previous->let_go();
        return;
    }
    QuorumPlace const place{*spec.quorum_disk, spec.witness};
    if (disk_ && place_ == place && same_permit) return;
    place_ = place;
    auto replacement = next_.give(place);
    if (replacement && !same_permit) std::exchange(replacement, nullptr)->let_go();
    if (replacement)
        replacement->use_keys(keys, [](Result<Done> const&) {});  // The keys may have changed since it was opened.
    else
        replacement = open(place, keys, Purpose::use);
    if (encrypts_) replacement->encrypt();
    if (auto const previous = std::exchange(disk_, std::move(replacement))) previous->let_go();
}

void QuorumAccess::encrypt() {
    encrypts_ = true;
    if (disk_) disk_->encrypt();
}

void QuorumAccess::use_keys(KeyRing const& keys, std::function<void(Result<Done>)> done) {
    if (!disk_) return done(Done{});
    disk_->use_keys(keys, std::move(done));
}

void QuorumAccess::read(std::uint64_t id) {
    if (disk_) disk_->read(id, uses_.node.quorum_disk().read_extras());
}

void QuorumAccess::test_write(std::function<void()> done) {
    if (!disk_ || !uses_.node.quorum_disk().ok() || uses_.node.resume_state().role != Role::joined) return done();
    auto const once = [pending = std::make_shared<std::function<void()>>(std::move(done))] {
        if (auto const call = std::exchange(*pending, nullptr)) call();
    };
    // The disk may hang or be replaced. After one permit, its health shows the hang.
    test_timeout_ =
        uses_.loop.at(uses_.loop.now().mono + std::min<Duration>(permit_ + permit_ / 10, std::chrono::seconds(3)), once);
    disk_->test_write(once);
}

void QuorumAccess::after_step() {
    memory_file_.update(uses_.node.quorum_disk().memory());
    DecisionPtr const decision = uses_.node.decision();
    if (!decision || decision->cluster == cluster_) return;
    cluster_ = decision->cluster;
    if (disk_) disk_->set_expected_uuid(cluster_);
}

std::unique_ptr<QuorumDisk> QuorumAccess::open(QuorumPlace const& place, KeyRing const& keys, Purpose purpose) {
    Spec const& spec = uses_.node.spec();
    auto const parse = [](std::string xml) {
        return make_config(std::move(xml), "the quorum disk's configuration", Standing::counts);
    };
    QuorumDisk::Options options{
        .path = place.path,
        .cluster = spec.cluster,
        .self = self_,
        .key = keys.key,
        .lock_dir = state_dir_,
        .parse_config = parse,
        .on_event = [this](Event event) { take(std::move(event)); },
        .slow = spec.timing.permit / 5,
        .hung = spec.timing.permit,
        .opener = disk_or_witness({place.access, self_, std::max<Duration>(spec.timing.permit, std::chrono::seconds(1))}),
        .io_program = std::filesystem::read_symlink("/proc/self/exe").replace_filename("clusterd-disk"),
        .only_look = purpose == Purpose::inspect};
    auto opened = disk_ ? std::make_unique<QuorumDisk>(std::move(options), uses_.loop, *disk_)
                        : std::make_unique<QuorumDisk>(std::move(options), uses_.loop);
    if (cluster_ != Uuid{}) opened->set_expected_uuid(cluster_);
    if (keys.two()) opened->use_keys(keys, [](Result<Done> const&) {});
    return opened;
}

void QuorumAccess::take(Event event) {
    if (!next_.take(event)) uses_.queue.dispatch(std::move(event));
}

}  // namespace clusterd
