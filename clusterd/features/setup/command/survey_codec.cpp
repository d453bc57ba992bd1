// The messages of survey_actions.hpp.
#include "clusterd/features/setup/command/survey_actions.hpp"
#include "clusterd/wire/actions/codec.hpp"

namespace clusterd::tool::setup {

BOOST_DESCRIBE_STRUCT(OwnAddress, (), (interface, address, prefix, mtu, permanent))
BOOST_DESCRIBE_STRUCT(UnitAccount, (), (name, uid, gid))
BOOST_DESCRIBE_STRUCT(ListeningPort, (), (address, port))
BOOST_DESCRIBE_STRUCT(UnitFacts, (),
                      (name, real_name, installed, masked, running, socket_activated, triggers, wrapped_units, users, ports))
BOOST_DESCRIBE_STRUCT(MachineFacts, (),
                      (name, version, revision, boot_id, has_systemd, hypervisor, router, ssh_address, addresses, units, accounts,
                       key_id, cluster_remnant))
BOOST_DESCRIBE_STRUCT(Delays, (), (disk_sync, scheduling))
BOOST_DESCRIBE_STRUCT(DiskFacts, (), (bytes, content, read_time))

}  // namespace clusterd::tool::setup

namespace clusterd::procedures {

CLUSTERD_PACKABLE(tool::setup::MachineFacts);
CLUSTERD_PACKABLE(tool::setup::Delays);
CLUSTERD_PACKABLE(tool::setup::DiskFacts);
CLUSTERD_MESSAGE(ClockReading, (wall_ns, boot_ns));
CLUSTERD_MESSAGE(LockMachine, ());
CLUSTERD_MESSAGE(InspectMachine, (units, users));
CLUSTERD_MESSAGE(LocatePrograms, (names));
CLUSTERD_MESSAGE(FindSoftware, (xml, node));
CLUSTERD_MESSAGE(FindPackages, (paths));
CLUSTERD_MESSAGE(FindMirrorDisk, (mirror));
CLUSTERD_MESSAGE(SurveyDatabases, (request));
CLUSTERD_MESSAGE(FindFirewalls, ());
CLUSTERD_MESSAGE(MeasureDelays, ());
CLUSTERD_MESSAGE(InspectQuorumDisk, (path));
CLUSTERD_MESSAGE(CheckFence, (agent, parameters));
CLUSTERD_MESSAGE(ReadClocks, ());
CLUSTERD_MESSAGE(BeginAddressTrial, (address, interface));
CLUSTERD_MESSAGE(HoldTrialAddress, ());
CLUSTERD_MESSAGE(AwaitMark, (mark));
CLUSTERD_MESSAGE(AwaitMark::Reply, (seen));
CLUSTERD_MESSAGE(EndAddressTrial, ());
CLUSTERD_MESSAGE(SendMark, (from, to, mark));
CLUSTERD_MESSAGE(StartEcho, (own, peer));
CLUSTERD_MESSAGE(StartTunnelEcho, (peers));
CLUSTERD_MESSAGE(HearsTunnelEcho, (patience));
CLUSTERD_MESSAGE(StopEchoes, ());
CLUSTERD_MESSAGE(ProbeLink, (own, peer, mtu));
CLUSTERD_MESSAGE(RequireUnusedAddress, (address, interface));
CLUSTERD_MESSAGE(FindHolder, (address, interface));
CLUSTERD_MESSAGE(FindSource, (address));
CLUSTERD_MESSAGE(PingAddress, (address));

}  // namespace clusterd::procedures
