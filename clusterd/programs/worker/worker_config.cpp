// The worker's part in a configuration: at its start, and when another one counts. The rooms that look at resources are told, the
// address gate stands where there are addresses, networks are watched, the watchdog is armed. See worker.hpp.
#include "clusterd/programs/worker/worker.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/adapters/quorum/witness.hpp"
#include "clusterd/programs/worker/memory.hpp"
#include "config/parse.hpp"
#include "config/values.hpp"

#include <cstdlib>
#include <filesystem>
#include <set>
#include <utility>

namespace clusterd {

namespace {

constexpr int started_with_another_file = 3;  // an exit status of no other meaning to the guard: the next worker follows at once
constexpr Duration least_permit_without_gate = std::chrono::seconds(3);  // an address's lifetime counts in seconds, and ends late (resources/network/lifetime.hpp)

}  // namespace

// A node whose own file was old, and that had nothing stored, began with what can't change while it runs: the timing that its permit rests on, for one. It has
// nothing online yet. What is decided is stored; the next worker begins with that.
void Worker::start_anew_if_fixed_differs(Spec const& was, Spec const& is) {
    auto const fixed = compare(was, is).fixed;
    if (fixed.empty() || !shared_) return;
    note(EventKind::start_warning, Severity::warning, "this node's configuration file was another one than the cluster's (" + fixed.front() + "): clusterd-worker starts again with the cluster's");
    shared_->permit_end_ns.store(0);
    shared_->forget_resume();
    history_->flush_log();
    std::_Exit(started_with_another_file);
}

// The rooms that look at resources are told of the configuration that counts now.
void Worker::configured() {
    ConfigPtr const before = std::exchange(shown_config_, node_->config());
    Spec const& spec = node_->spec();
    if (before) start_anew_if_fixed_differs(before->spec, spec);
    hosts_->configure(std::shared_ptr<Spec const>(shown_config_, &spec));
    fences_->configure(spec);
    clients_->configure(spec);
    configure_addresses();
    // Also where there is no address yet: nft(8) takes its time, and the first one may come while all runs.
    if (!before && !resumed_) (void)gate_->open();  // a permit may be running out while one waits
    if (!addresses_.empty() && !std::exchange(needs_gate_, true))
        if (auto const opened = open_gate(); !opened) no_gate_ = opened.error();
    if (shared_) shared_->kill_ns.store(spec.timing.kill.count());
    if (spec.watchdog != watchdog_) arm_watchdog(spec.watchdog);
    use_quorum_disk(key_change_->ring());
    counts_.forget_all_but(spec);
    telling_ = read_.first == shown_config_->hash ? read_.second : parse_config(shown_config_->xml, "the configuration", Standing::counts).telling;
    alerts_->configure(spec.cluster, telling_.alerts);
    if (metrics_served_) serve_metrics();  // not before the start is over
    trim_ = loop_.at(loop_.now().mono + std::chrono::seconds(10), give_memory_back);  // not beside the starts that it may bring
    if (before && (before->spec.networks != spec.networks || local_networks(spec, self_) != watched_networks_)) loop_.post([this] { watch_networks(); });  // not within a callback of theirs
}

// The disk that the configuration names. Another one takes the place of the one before, which may hang: the core reads it before it counts on it.
// Called while an event is handled, or before the first: what the old one still owed is taken up after that.
void Worker::use_quorum_disk(KeyRing const& keys) {
    Spec const& spec = node_->spec();
    if (!spec.quorum_disk) return;
    QuorumPlace const place{*spec.quorum_disk, spec.witness};
    if (quorum_ && shown_quorum_ == place) return;
    shown_quorum_ = place;
    auto next = next_disk_ ? next_disk_->give(place) : nullptr;
    if (next) next->use_keys(keys, [](Result<Done> const&) {});  // they may have changed since it was opened
    else next = open_quorum_disk(place, keys);
    if (auto const before = std::exchange(quorum_, std::move(next))) before->let_go();
}

std::unique_ptr<QuorumDisk> Worker::open_quorum_disk(QuorumPlace const& place, KeyRing const& keys, bool only_look) {
    Spec const& spec = node_->spec();
    QuorumDisk::Options options{.path = place.path,
                                .cluster = spec.cluster,
                                .self = self_,
                                .key = keys.key,
                                .lock_dir = options_.state_dir,
                                .parse_config = [this](std::string xml) { return make_config(std::move(xml), "the quorum disk's configuration", Standing::counts); },
                                .on_event = [this](Event e) { if (!next_disk_ || !next_disk_->take(e)) happen(std::move(e)); },
                                .slow = spec.timing.permit / 5,
                                .hung = spec.timing.permit,
                                .opener = disk_or_witness({place.access, self_, std::max<Duration>(spec.timing.permit, std::chrono::seconds(1))}),
                                .io_program = std::filesystem::read_symlink("/proc/self/exe").replace_filename("clusterd-disk"),
                                .only_look = only_look};
    auto disk = quorum_ ? std::make_unique<QuorumDisk>(std::move(options), loop_, *quorum_) : std::make_unique<QuorumDisk>(std::move(options), loop_);
    if (expected_cluster_ != Uuid{}) disk->set_expected_uuid(expected_cluster_);
    if (keys.two()) disk->use_keys(keys, [](Result<Done> const&) {});
    return disk;
}

Result<ConfigPtr> Worker::read_config(std::string const& xml, std::string const& file_name) {
    Telling telling;
    auto config = make_config(xml, file_name, Standing::counts, &telling);
    if (config) read_ = {(*config)->hash, std::move(telling)};
    return config;
}

// Thousands of resources take longer to read than a heartbeat may wait.
void Worker::read_config_aside(std::string xml, char const* file_name, Standing standing, std::function<void(Result<ConfigPtr> const&)> done) {
    if (!read_thread_) read_thread_ = std::make_unique<IoThread>("read", loop_);
    read_thread_->run([this, back = read_thread_->back(), xml = std::move(xml), file_name, standing, done = std::move(done)]() mutable {
        as_any_thread();
        Telling telling;
        auto config = make_config(std::move(xml), file_name, standing, &telling);
        back->post([this, done = std::move(done), config = std::move(config), telling = std::move(telling)]() mutable {
            if (config) read_ = {(*config)->hash, std::move(telling)};
            done(config);
        });
    });
}

// Those of a long configuration are megabytes, and a worker that follows a dead one has only what is left of the permit.
void Worker::read_revisions() {
    auto const read = [dir = options_.state_dir, &store = *store_] { return std::make_shared<Revisions>(dir, store); };
    if (shown_config_->xml.size() < long_xml) return void(revisions_ = read());
    revisions_thread_ = std::make_unique<IoThread>("revisions", loop_);  // not read_thread_: decisions wait for that one, and this waits for a disk
    revisions_thread_->run([this, back = revisions_thread_->back(), read] {
        as_any_thread();
        back->post([this, revisions = read()] {
            revisions_ = revisions;
            note_revision();
            for (auto const& line : {revisions_->known(), Revisions::ask_again()})
                if (replica_->up()) replica_->send_aux(line);
        });
    });
}

// Once a decision says that the configuration counts, not while it is only the file's.
void Worker::note_revision() {
    DecisionPtr const decision = node_->decision();
    if (!revisions_ || !decision || !decision->config || decision->config == recorded_config_ || decision->config != node_->config()) return;
    recorded_config_ = decision->config;
    revisions_->counts(decision->origin, *decision->config);
}

// What a takeover would lack here, whatever is taken over.
std::vector<Lack> Worker::node_lacks() const {
    std::vector<Lack> lacks;
    Status const s = node_->status(loop_.now());
    if (s.quorum.state == QuorumState::failed || s.quorum.state == QuorumState::uninitialised) lacks.push_back({"the quorum disk can't be used: " + s.quorum.message, "without it this node takes nothing over from one that is lost"});
    if (!no_gate_.empty()) lacks.push_back({no_gate_, ""});
    if (stop_told_.first != 0 && !stop_told_.second) lacks.push_back({"something that was killed is still present, so no resource can start", "'clusterctl events' shows what it is; remove it manually, or reboot"});
    for (auto& problem : fences_->problems()) lacks.push_back({std::move(problem), "until it does, nothing here can make sure that the other node is off"});
    if (std::string rate = clock_rate_concern(); !rate.empty()) lacks.push_back({std::move(rate), ""});
    if (!watchdog_problem_.empty()) lacks.push_back({watchdog_problem_, ""});
    if (std::string const error = store_->last_error(); !error.empty()) lacks.push_back({"the state directory can't be written: " + error, ""});
    for (std::size_t i = 0; i < networks_well_.size() && i < node_->spec().networks.size(); ++i)
        if (!networks_well_[i]) lacks.push_back({"network " + node_->spec().networks[i].name + " is down", "its cable, switch port, and the address that it pings"});
    return lacks;
}

void Worker::watch_networks() {
    networks_well_.assign(node_->spec().networks.size(), 1);
    watched_networks_ = local_networks(node_->spec(), self_);
    networks_ = std::make_unique<Networks>(loop_, watched_networks_.networks,
                                           Networks::Callbacks{[this](int network, bool well, std::string message) {
                                                                   auto& was = networks_well_.at(static_cast<std::size_t>(network));
                                                                   bool const back = well && !was;
                                                                   was = well;
                                                                   happen(event::NetworkState{network, well, std::move(message)});
                                                                   if (back) keeper_->healed();
                                                               },
                                                               [this](Severity s, std::string m) { note(EventKind::network_down, s, m); }},
                                           watched_networks_.next_hops);
}

// A guard that went on has it still, and says so again.
void Worker::arm_watchdog(WatchdogSpec const& wanted) {
    watchdog_ = wanted;
    watchdog_seconds_ = 0;
    watchdog_problem_ = wanted.device.empty() ? "" : "the watchdog is not armed yet: " + wanted.device + " hasn't answered";
    guard_->watchdog(wanted.device, static_cast<int>(wanted.timeout / std::chrono::seconds(1)));
}

void Worker::watchdog_armed(GuardEvent const& e) {
    if (!watchdog_ || e.device != watchdog_->device) return;  // another one was wanted before
    watchdog_seconds_ = e.seconds;
    watchdog_problem_.clear();
    if (e.seconds > 0 && !e.message.empty()) note(EventKind::watchdog, Severity::warning, e.message);
    if (e.seconds > 0) return;
    watchdog_problem_ = "the watchdog is not armed: " + e.message;
    note(EventKind::watchdog, Severity::warning, watchdog_problem_);
}

// Without it nothing silences an address when all processes of ours are frozen, but its own lifetime, where the permit is long enough for
// one (docs/internals/protocol.md, "The address gate").
Result<Done> Worker::open_gate() {
    auto const opened = gate_->open();
    if (opened) return Done{};
    if (node_->spec().timing.permit < least_permit_without_gate)
        return Error{"ip-address resources need the address gate, for the permit is shorter than 3 s: " + opened.error() +
                     ". Install nftables, or use <timing profile=\"wan\"/> or permit=\"3s\" or more, on both nodes"};
    hosts_->no_gate();
    note(EventKind::address_gate, Severity::warning, opened.error() + ". Its addresses are taken off by the kernel at the permit's end (valid_lft)");
    return Done{};
}

// What stands at a clean start was left by one that had no time to take it off, also where its run directory is lost.
Result<Done> Worker::sweep() {
    if (resumed_) return Done{};
    auto const swept = sweep_addresses(floating_);
    if (!swept) return Error{swept.error()};
    for (auto const& s : *swept) note(EventKind::start_warning, Severity::warning, s);
    return Done{};
}

}  // namespace clusterd
