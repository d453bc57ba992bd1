#include "tests/sim/replicated.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/simulation/copied_files.hpp"
#include "tests/hand_built_types.hpp"
#include "tests/sim/ride_through.hpp"

namespace clusterd::sim {
namespace {

Setup replicated_setup(ConfigPtr config, std::uint64_t seed) {
    Setup setup;
    setup.config = std::move(config);
    setup.seed = seed;
    return setup;
}

ResourceSpec replicated_address(std::string const& name) {
    ResourceSpec address;
    address.name = name;
    set_type(address, "ip-address");
    address.attributes["address"] = name;
    return address;
}

ConfigPtr with_freezing_of(std::uint64_t seed, ConfigPtr const& config) {
    return seed >= first_ride_seed || seed % 3 != 0 ? with_ride_through(*config, false) : without_freezing(*config);
}

class RandomReplicatedRun {
public:
    RandomReplicatedRun(std::uint64_t seed, BrokenPromise broken, OtherData data)
        : random_(seed ^ 0x5eed), data_(data), pair_(with_freezing_of(seed, with_other_data(draw_config(), data)), seed) {
        ServerBehaviour& servers = pair_.service.behaviour;
        servers.broken = broken;
        servers.id_survives_crash = random_.chance(0.7);
        servers.resynchronises_itself = random_.chance(0.5);
        servers.call_fails = random_.chance(0.5) ? 0 : random_.real() * 0.15;
        servers.demotion_drains = random_.chance(0.5) ? 1 : 0.5;
        servers.call = {ms / 2, random_.between(1, 150) * ms};
        servers.setting = {ms, random_.between(1, 2000) * ms};
        servers.start = {ms, random_.between(1, 500) * ms};
        Conditions& world = pair_.cluster.conditions;
        world.delay = {ms / 4, random_.between(1, 60) * ms};
        world.fsync = {ms, random_.between(1, 60) * ms};
        world.comes_back = true;
        for (double& weight : weights_) weight = random_.chance(0.6) ? random_.real() : 0;
        longest_pause_ = random_.between(300, 5000) * ms;
    }

    std::string run() {
        pair_.cluster.logging = std::getenv("CLUSTERD_SIM_LOG") != nullptr;  // NOLINT(concurrency-mt-unsafe)
        pair_.cluster.log_limit = 100000;
        try {
            pair_.start();
            pair_.run_until([this] { return pair_.is_in_sync(); });
            while (pair_.cluster.now < 60'000 * ms) {
                if (data_ != OtherData::none && random_.chance(0.5)) disturb_other_data();
                if (has_feature(first_seed_with_ill_storage) && random_.chance(0.15)) disturb_storage();
                inject_fault();
                if (restores() && random_.chance(0.3)) handle_a_copy();
                pair_.run(random_.between(0, longest_pause_));
                if (random_.chance(0.3)) act_as_operator();
            }
            if (!recovers()) throw Violation("5", "the pair does not return to a primary with a current replica");
        } catch (Violation const& violation) {
            std::string story;
            for (std::string const& line : pair_.cluster.log) story += line + "\n";
            return story + "BROKEN invariant " + violation.what();
        }
        return {};
    }

private:
    enum class Fault : std::uint8_t {
        power_cut,
        server_crash,
        data_loss,
        host_crash,
        worker_crash,
        freeze,
        heartbeat_cut,
        replication_cut,
        slow_replica,
        move,
        clean_stop,
        quorum_loss,
        restart,
        count
    };

    ConfigPtr draw_config() {
        ReplicationSpec replication;
        replication.mode = random_.pick<ReplicationMode>(
            {ReplicationMode::sync, ReplicationMode::sync, ReplicationMode::strict, ReplicationMode::async});
        return replicated_config(replication, random_.chance(0.25));
    }

    Fault draw_fault() {
        for (int attempt = 0; attempt < 100; ++attempt)
            if (auto const index = random_.below(weights_.size()); random_.chance(weights_[index]))
                return static_cast<Fault>(index);
        return Fault::move;
    }

    void inject_fault() {
        Cluster& cluster = pair_.cluster;
        NodeIndex const node = random_.chance(0.5) ? NodeIndex::a : NodeIndex::b;
        Ns const lasts = random_.between(50, 4000) * ms;
        switch (draw_fault()) {
            case Fault::power_cut:
                cluster.power_cut(node);
                return cluster.after(lasts, [&cluster, node] { cluster.power_on(node); });
            case Fault::server_crash:
                return pair_.service.crash_server(node, false);
            case Fault::data_loss:
                return pair_.service.crash_server(node, true);
            case Fault::host_crash:
                return pair_.service.crash_host(node);
            case Fault::worker_crash:
                return cluster.kill_worker(node, lasts / 10);
            case Fault::freeze:
                cluster.freeze(node, random_.chance(0.7));
                return cluster.after(2 * lasts, [&cluster, node] { cluster.thaw(node); });
            case Fault::replication_cut:
                pair_.service.cut_until = cluster.now + lasts / (random_.chance(0.5) ? 1 : 10);
                return;
            case Fault::slow_replica:
                pair_.service.slow_until = cluster.now + lasts;
                return;
            case Fault::clean_stop:
                return cluster.leave(node);
            case Fault::quorum_loss:
                if (cluster.setup.seed >= first_ride_seed && random_.chance(0.7)) {
                    cluster.disk_fails(other(node), true);
                    cluster.after(lasts, [&cluster, node] { cluster.disk_fails(other(node), false); });
                }
                cluster.disk_fails(node, true);
                cluster.after(lasts, [&cluster, node] { cluster.disk_fails(node, false); });
                [[fallthrough]];
            case Fault::heartbeat_cut:
                cluster.cut(node, true);
                return cluster.after(lasts, [&cluster, node] { cluster.cut(node, false); });
            case Fault::restart:
                pair_.give(node, Verb::offline, "db");
                return cluster.after(lasts / 4, [this, node] { pair_.give(node, Verb::online, "db"); });
            default:
                pair_.give(node, Verb::move, "db");
        }
    }

    void disturb_storage() {
        Cluster& cluster = pair_.cluster;
        NodeIndex const node = random_.chance(0.5) ? NodeIndex::a : NodeIndex::b;
        Ns const lasts = random_.between(100, 25'000) * ms;
        cluster.set_storage(node, random_.pick<StorageFault>({StorageFault::failed, StorageFault::full, StorageFault::stalled}));
        if (random_.chance(0.5)) pair_.service.cut_until = cluster.now + lasts;
        cluster.after(lasts, [&cluster, node] { cluster.set_storage(node, StorageFault::none); });
    }

    void disturb_other_data() {
        Cluster& cluster = pair_.cluster;
        Ns const until = cluster.now + random_.between(50, 6000) * ms;
        if (data_ == OtherData::mirror) cluster.mirrors["r0"].cut_until = until;
        if (cluster.copied.contains("files") && random_.chance(0.7)) cluster.copied.at("files")->cut_until = until;
        if (data_ == OtherData::copied_in_own_group && random_.chance(0.6)) pair_.give(NodeIndex::a, Verb::move, "app");
    }

    // Every group runs, and could move.
    bool is_well() {
        if (!pair_.is_in_sync()) return false;
        if (data_ == OtherData::none) return true;
        std::string const storage = data_ == OtherData::mirror ? "r0" : "files";
        return pair_.cluster.machine(NodeIndex::a).node->decision()->old_copies.empty() &&
               (pair_.cluster.active(NodeIndex::a, storage) || pair_.cluster.active(NodeIndex::b, storage));
    }

    bool has_feature(std::uint64_t first_seed) const { return pair_.cluster.setup.seed % first_ride_seed >= first_seed; }
    bool restores() const { return has_feature(first_seed_with_restores); }

    void give_copy_command(Verb verb, NodeIndex node) {
        if (verb == Verb::use) pair_.service.accept_loss();
        if (verb == Verb::discard || verb == Verb::rebuild) pair_.service.give_up_restored(node);
        pair_.give(NodeIndex::a, verb, "store", clusterd::name_of(pair_.cluster.spec(), node));
        last_command_ = pair_.cluster.now;
    }

    // An operator does not restore a backup while a command to overwrite that copy is on its way.
    void handle_a_copy() {
        NodeIndex const node = random_.chance(0.5) ? NodeIndex::a : NodeIndex::b;
        if (random_.chance(0.5))
            give_copy_command(random_.pick<Verb>({Verb::use, Verb::rebuild, Verb::verify}), node);
        else if (pair_.cluster.now > last_command_ + 10'000 * ms)
            pair_.service.restore(node);
    }

    // The operator accepts a loss only if both nodes are there and neither has a current copy.
    void act_as_operator() {
        Machine const& machine = pair_.cluster.machine(NodeIndex::a);
        DecisionPtr const decision = machine.node && machine.resume.role == Role::joined ? machine.node->decision() : nullptr;
        if (!decision || !decision->copies.contains("store")) return;
        CopyRecord const& record = decision->copies.at("store");
        Spec const& spec = pair_.cluster.spec();
        if (record.kept) give_copy_command(Verb::discard, *record.kept);
        if (CopyOrders const open = CopyOrders::read(record.properties); open.undecided[0] || open.undecided[1])
            return give_copy_command(Verb::use, random_.chance(0.5) ? NodeIndex::a : NodeIndex::b);
        // A copied directory catches up while its group is offline, but the mark of a mirror stays.
        NodeIndex const owner = decision->groups.at("db").owner;
        if (data_ == OtherData::mirror && !record.is_current(owner) && old_storage(spec.groups[0], *decision, other(owner))) {
            pair_.service.accept_loss();
            pair_.give(NodeIndex::a, Verb::accept_loss, "store", clusterd::name_of(spec, owner));
            return;
        }
        if (record.is_current(NodeIndex::a) || record.is_current(NodeIndex::b)) return;
        pair_.service.accept_loss();
        pair_.give(NodeIndex::a, Verb::accept_loss, "store",
                   clusterd::name_of(spec, random_.chance(0.5) ? NodeIndex::a : NodeIndex::b));
    }

    bool recovers() {
        pair_.service.behaviour.call_fails = 0;
        pair_.service.behaviour.demotion_drains = 1;
        pair_.run(10'000 * ms);
        for (int round = 0; round < 100 && !is_well(); ++round) {
            if (round % 5 == 0) pair_.give(NodeIndex::a, Verb::online, "db");
            act_as_operator();
            pair_.run_until([this] { return is_well(); }, 3000 * ms, 200 * ms);
        }
        return is_well();
    }

    Random random_;
    OtherData data_;
    ReplicatedPair pair_;
    std::array<double, static_cast<std::size_t>(Fault::count)> weights_{};
    Ns longest_pause_ = 0;
    Ns last_command_ = 0;
};

}  // namespace

ConfigPtr replicated_config(ReplicationSpec const& replication, bool acknowledges_early, bool with_reader) {
    auto config = std::make_shared<Config>();
    config->hash[0] = 1;
    config->xml = "<cluster/>";
    Spec& spec = config->spec;
    spec.cluster = "simulated";
    spec.nodes = {{{"alpha", {{"192.0.2.1", 7780}}}, {"beta", {{"192.0.2.2", 7780}}}}};
    spec.quorum_disk = "/dev/quorum";
    ResourceSpec store;
    store.name = store.type = "store";
    store.traits = {.replicated = true, .acknowledges_early = acknowledges_early};
    store.replication = replication;
    store.retry_after = store.retry_at_most = std::chrono::seconds(5);
    GroupSpec& group = spec.groups.emplace_back();
    group.name = "db";
    group.preferred = NodeIndex::a;
    group.resources = {store, replicated_address("db-ip")};
    group.resources[1].depends.children.push_back({Dependency::Kind::name, "store", {}});
    if (!with_reader) return config;
    GroupSpec& reader = spec.groups.emplace_back();
    reader.name = "reader";
    reader.follows_replica = "store";
    reader.resources = {replicated_address("read-ip")};
    return config;
}

ConfigPtr with_other_data(ConfigPtr const& base, OtherData data) {
    if (data == OtherData::none) return base;
    auto config = std::make_shared<Config>(*base);
    ResourceSpec storage;
    storage.retry_after = storage.retry_at_most = std::chrono::seconds(5);
    if (data == OtherData::mirror) {
        set_type(storage, "mirror");
        storage.name = storage.attributes["drbd"] = "r0";
    } else {
        storage.name = "files";
        storage.type = "data";
        storage.traits.copied = true;
        storage.attributes["path"] = "/srv/files";
    }
    std::vector<GroupSpec>& groups = config->spec.groups;
    if (data != OtherData::copied_in_own_group) {
        groups[0].resources[1].depends.children.push_back({Dependency::Kind::name, storage.name, {}});
        groups[0].resources.push_back(storage);
        return config;
    }
    GroupSpec& group = groups.emplace_back();
    group.name = "app";
    group.preferred = NodeIndex::a;
    group.resources = {storage, replicated_address("app-ip")};
    group.resources[1].depends.children.push_back({Dependency::Kind::name, storage.name, {}});
    return config;
}

ReplicatedPair::ReplicatedPair(ConfigPtr config, std::uint64_t seed)
    : cluster(replicated_setup(std::move(config), seed)), service(*cluster.services.at("store")) {}

void ReplicatedPair::start() {
    cluster.power_on(NodeIndex::a);
    cluster.power_on(NodeIndex::b);
}

bool ReplicatedPair::run_until(std::function<bool()> const& condition, Ns limit, Ns step) {
    for (Ns const end = cluster.now + limit; !condition() && cluster.now < end;) run(step);
    return condition();
}

std::string ReplicatedPair::give(NodeIndex node, Verb verb, std::string target, std::string to) {
    std::string id = "command" + std::to_string(++commands_);
    cluster.command(node, Command{id, verb, std::move(target), std::move(to)});
    return id;
}

Outcome ReplicatedPair::order(NodeIndex node, Verb verb, std::string target, std::string to) {
    std::string const id = give(node, verb, std::move(target), std::move(to));
    run_until([&] { return cluster.memory.commands.at(id).ended != never; });
    return cluster.memory.commands.at(id).outcome;
}

bool ReplicatedPair::is_current(NodeIndex node, NodeIndex seen_by) const {
    Machine const& machine = cluster.machine(seen_by);
    DecisionPtr const decision = machine.node ? machine.node->decision() : nullptr;
    return decision && decision->copies.contains("store") && decision->copies.at("store").is_current(node);
}

bool ReplicatedPair::is_in_sync() {
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b})
        if (!is_current(node, NodeIndex::a) || !is_current(node, NodeIndex::b)) return false;
    return server(NodeIndex::a).streaming || server(NodeIndex::b).streaming;
}

std::string run_replicated_seed(std::uint64_t seed, BrokenPromise broken, OtherData data) {
    return RandomReplicatedRun(seed, broken, data).run();
}

}  // namespace clusterd::sim
