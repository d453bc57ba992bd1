#include "tests/unit/procedures/helper_world.hpp"

#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"

namespace clusterd::procedures::model {

namespace {

void end_helper_on(Box& machine) {
    if (!machine.enabled.contains(daemon_unit)) machine.running.erase(daemon_unit);
}

void equip_with_files(Box& machine, Performer& performer) {
    auto& files = machine.files;
    performer.offer<ReadFile>([&](auto const& action) { return FileContent{files.at(action.path)}; });
    performer.offer<MatchFiles>([&](auto const& action) { return Texts(files.count(action.pattern), action.pattern); });
    performer.offer<OverwriteFile>([&](auto const& action) { files[action.path] = action.content.bytes; });
    performer.offer<RemoveFiles>([&](auto const& action) {
        for (std::string const& path : action.paths) files.erase(path);
    });
    performer.offer<InstallFile>([&](InstallFile const& action) {
        if (files.contains(action.path)) throw Stop{exit_refused, action.path + " exists"};
        performer.note(RemoveFiles{{action.path}});
        files[action.path] = action.content.bytes;
        return Texts();
    });
    performer.offer<ProposeFiles>([](auto const&) { return ""; });
    performer.offer<SaveTree>([&](auto const& action) { performer.note(OverwriteFile{action.path, {files.at(action.path)}}); });
}

}  // namespace

void HelperWorld::equip(Box& machine, Performer& performer) {
    equip_with_files(machine, performer);
    equip_with_vote(machine, performer);
    performer.offer<ClaimState>([&](auto const&) {
        if (machine.files.contains(usual_state_directory)) throw Stop{exit_refused, "there is state"};
        performer.note(EraseState{});
    });
    performer.offer<EraseState>([&](auto const&) { machine.files.erase(usual_state_directory); });
    performer.offer<StartDaemon>([&](auto const&) {
        machine.running.insert(daemon_unit);
        machine.files[usual_state_directory] = machine.files.at(configuration_path);
    });
    performer.offer<StopDaemon>([&](auto const&) { machine.running.erase(daemon_unit); });
    performer.offer<AwaitPeerStop>([&](AwaitPeerStop const& action) {
        if (!performer.undoes_alone()) return;
        Box& peer = static_cast<Box&>(node(action.address));
        end_helper_on(peer);
        if (peer.running.contains(daemon_unit)) throw Stop{exit_failed, "the peer still runs"};
    });
    performer.offer<PushFiles>([this](auto const&) { box(1).files["/etc/app"] = box(0).files.at("/etc/app"); });
    performer.offer<ConnectTo>([](auto const&) { return Duration(); });
    performer.offer<CompareNodes>([](auto const&) {});
    performer.offer<StartDrill>([](auto const&) {});
    performer.offer<StopDrill>([](auto const&) {});
    performer.offer<PollDrill>([](auto const&) { return PollDrill::Reply{DrillOutput()}; });
}

void HelperWorld::equip_with_vote(Box& machine, Performer& performer) {
    // As with a real witness, the vote's data goes only together with the pair.
    auto const data = [this]() -> std::string& { return witness ? box(2).files.at("pair") : vote; };
    performer.offer<JoinWitness>([&](auto const&) {
        if (!machine.files.contains("pair")) performer.note(LeaveWitness{});
        machine.files.emplace("pair", "");
        return JoinWitness::Reply{"https://gamma:7781/shop", "s3same", "certificate"};
    });
    performer.offer<LeaveWitness>([&](auto const&) { machine.files.erase("pair"); });
    performer.offer<InitVote>([&performer, data](auto const&) {
        if (!data().empty()) throw Stop{exit_refused, "the vote is in use"};
        performer.note(EraseVote{});
        return data() = "uuid";
    });
    performer.offer<EraseVote>([this](auto const&) { vote.clear(); });
    performer.offer<ReadVote>([data](auto const&) { return data(); });
}

Status HelperWorld::status_on(Box& machine) {
    if (!machine.running.contains(daemon_unit)) throw Stop{exit_no_daemon, "no daemon"};
    Status status;
    status.permit = running(daemon_unit) == 2 ? PermitSource::joined : PermitSource::alone;
    for (NodeStatus& each : status.nodes) each.state = NodeState::up;
    status.quorum.state = QuorumState::ok;
    status.facts.has_vote = true;
    GroupStatus& group = status.groups.emplace_back();
    group.name = "web";
    group.state = GroupState::online;
    group.owner = NodeIndex::a;
    return status;
}

void HelperWorld::disconnect() {
    World::disconnect();
    for (std::size_t const index : {0U, 1U}) end_helper_on(box(index));
}

int HelperWorld::running(std::string const& unit) const {
    return static_cast<int>(box(0).running.count(unit) + box(1).running.count(unit));
}

int HelperWorld::enabled(std::string const& unit) const {
    return static_cast<int>(box(0).enabled.count(unit) + box(1).enabled.count(unit));
}

int HelperWorld::having(std::string const& path) const {
    return static_cast<int>(box(0).files.count(path) + box(1).files.count(path));
}

bool HelperWorld::is_a_pair() const {
    return running(daemon_unit) == 2 && enabled(daemon_unit) == 2 && having(key_path) == 2 && having(usual_state_directory) == 2 &&
           (witness ? box(2).files.contains("pair") : !vote.empty());
}

NewPair HelperWorld::new_pair() const {
    return {.stored = {"shop", {"alpha", "beta"}},
            .vote = witness ? ThirdVote::witness : ThirdVote::disk,
            .place = {"/dev/quorum", {.header_file = "/etc/header", .ca_file = "/etc/ca"}},
            .key = "s3same",
            .link = {"alpha", "beta"},
            .configuration = [] { return "xml"; }};
}

}  // namespace clusterd::procedures::model
