#include "clusterd/features/setup/command/survey_actions.hpp"

#include <list>

#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/features/databases/machine/steps.hpp"
#include "clusterd/features/setup/command/address_trial.hpp"
#include "clusterd/features/setup/command/importing/local_files.hpp"
#include "clusterd/features/setup/command/network_probes.hpp"
#include "clusterd/features/setup/command/software.hpp"
#include "clusterd/features/setup/machine/host_firewall.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"

namespace clusterd::tool::setup {

namespace {

std::string peer_disk_of_mirror(FindMirrorDisk const& action) {
    Daemon daemon(Options().socket);
    auto const seen =
        parse_mirror_reply(try_duty(daemon, "mirror/step", mirror_json(MirrorRequest{.record = {.name = action.mirror}})).body);
    return seen && seen->record ? seen->record->peer_disk : "";
}

Duration time_to_connect(ConnectTo const& action) {
    std::string const address = resolve_host(action.host);
    if (address.empty()) throw Stop{exit_failed, "the name " + action.host + " is not known"};
    Instant const start = boot_now();
    connect_tcp(address, action.port);
    return boot_now() - start;
}

void offer_inspections(Performer& performer) {
    performer.offer<InspectMachine>([](auto const& action) { return inspect_machine(action.units, action.users); });
    performer.offer<LocatePrograms>([](auto const& action) { return locate_programs(action.names); });
    performer.offer<FindSoftware>([](auto const& action) { return software_for_node(action.xml, action.node); });
    performer.offer<FindPackages>([](auto const& action) { return packages_of_paths(action.paths); });
    performer.offer<FindMirrorDisk>(peer_disk_of_mirror);
    performer.offer<SurveyDatabases>([](auto const& action) { return machine::perform_database_step(action.request); });
    performer.offer<FindFirewalls>([](auto const&) { return active_firewalls(); });
    performer.offer<MeasureDelays>([](auto const&) { return measure_machine_delays(); });
    performer.offer<InspectQuorumDisk>([](auto const& action) { return inspect_quorum_disk(action.path); });
    performer.offer<CheckFence>([](auto const& action) { check_fence_device(action.agent, action.parameters); });
    performer.offer<ReadClocks>([](auto const&) {
        return ClockReading{Duration(std::chrono::system_clock::now().time_since_epoch()).count(), boot_now().ns};
    });
    performer.offer<ProposeFiles>([](ProposeFiles const& action) {
        return to_json(machine::propose_files(value_or_stop(machine::from_json<machine::ProposalOrder>(action.order))));
    });
    performer.offer<MatchFiles>([](auto const& action) { return local_files().match(action.pattern); });
    performer.offer<ReadPermissions>([](auto const& action) {
        auto const found = local_files().permissions(action.path);
        return found ? ReadPermissions::Reply{true, found->executable, found->only_root_writes} : ReadPermissions::Reply{};
    });
}

void offer_address_trial(Performer& performer) {
    auto const trial = std::make_shared<std::optional<AddressTrial>>();
    performer.offer<BeginAddressTrial>([trial](auto const& action) { trial->emplace(action.address, action.interface); });
    performer.offer<HoldTrialAddress>([trial](auto const&) { trial->value().hold(); });
    performer.offer<SendMark>([](auto const& action) { send_mark(action.from, action.to, action.mark); });
    performer.offer<AwaitMark>([trial](auto const& action) { return AwaitMark::Reply{trial->value().has_seen(action.mark)}; });
    performer.offer<EndAddressTrial>([trial](auto const&) { trial->reset(); });
}

void offer_network_probes(Performer& performer) {
    auto const echoes = std::make_shared<std::list<LinkEcho>>();
    performer.offer<StartEcho>([echoes](auto const& action) { echoes->emplace_back(action.own, action.peer); });
    auto const tunnel = std::make_shared<std::optional<TunnelEcho>>();
    performer.offer<StartTunnelEcho>([tunnel](auto const& action) { tunnel->emplace(action.peers); });
    performer.offer<HearsTunnelEcho>([tunnel](auto const& action) { return tunnel->value().hears_peer(action.patience); });
    performer.offer<StopEchoes>([echoes, tunnel](auto const&) {
        echoes->clear();
        tunnel->reset();
    });
    performer.offer<ProbeLink>([](auto const& action) { return probe_link(action.own, action.peer, action.mtu); });
    performer.offer<RequireUnusedAddress>([](auto const& action) { require_unused_address(action.address, action.interface); });
    performer.offer<FindHolder>([](auto const& action) { return other_holder_of(action.address, action.interface); });
    performer.offer<FindSource>([](auto const& action) { return source_address_for(action.address); });
    performer.offer<PingAddress>([](auto const& action) { return ping_address(action.address); });
    performer.offer<ConnectTo>(time_to_connect);
}

}  // namespace
}  // namespace clusterd::tool::setup

namespace clusterd::procedures {

void offer_survey_actions(Performer& performer) {
    tool::setup::offer_inspections(performer);
    tool::setup::offer_address_trial(performer);
    tool::setup::offer_network_probes(performer);
}

}  // namespace clusterd::procedures
