// The messages of this folder.
#include "clusterd/wire/actions/codec.hpp"

#include "clusterd/wire/actions/setup/daemon.hpp"
#include "clusterd/wire/actions/setup/helper.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"
#include "clusterd/wire/actions/setup/stored_plan.hpp"

namespace clusterd {

BOOST_DESCRIBE_STRUCT(WitnessSpec, (), (header_file, ca_file, certificate_file, certificate_key_file, s3_key_file, s3_region))

}  // namespace clusterd

namespace clusterd::procedures {

CLUSTERD_MESSAGE(HelperRequest, (id, call));
CLUSTERD_MESSAGE(HelperResponse, (id, text, error, refused));

CLUSTERD_MESSAGE(ProgramOutcome, (code, output, failure));
CLUSTERD_MESSAGE(RunProgram, (command));
CLUSTERD_MESSAGE(RunClusterctl, (arguments));
CLUSTERD_MESSAGE(ConnectTo, (host, port));
CLUSTERD_MESSAGE(FileContent, (bytes, secret, rights));
CLUSTERD_MESSAGE(ReadFile, (path));
CLUSTERD_MESSAGE(MatchFiles, (pattern));
CLUSTERD_MESSAGE(ReadPermissions, (path));
CLUSTERD_MESSAGE(ReadPermissions::Reply, (exists, executable, only_root_writes));
CLUSTERD_MESSAGE(ProposeFiles, (order));
CLUSTERD_MESSAGE(OverwriteFile, (path, content));
CLUSTERD_MESSAGE(RemoveFiles, (paths));
CLUSTERD_MESSAGE(InstallFile, (path, content, displace));
CLUSTERD_MESSAGE(PutFileBack, (path, saved));
CLUSTERD_MESSAGE(SaveTree, (path, arriving));
CLUSTERD_MESSAGE(RestoreTree, (path, directory));
CLUSTERD_MESSAGE(OpenPort, (from, port, protocols, is_tunnelled));
CLUSTERD_MESSAGE(RemoveFirewallRule, (command));

BOOST_DESCRIBE_STRUCT(VotePlace, (), (path, access))
BOOST_DESCRIBE_STRUCT(DrillOutput, (), (client_ms, timeline_ms))
CLUSTERD_MESSAGE(JoinWitness, (address, cluster));
CLUSTERD_MESSAGE(JoinWitness::Reply, (url, header, ca_certificate));
CLUSTERD_MESSAGE(LeaveWitness, (cluster, erase, keep_directory));
CLUSTERD_MESSAGE(InitVote, (vote, cluster, overwrite));
CLUSTERD_MESSAGE(EraseVote, (vote, uuid, remove_file));
CLUSTERD_MESSAGE(ClaimState, ());
CLUSTERD_MESSAGE(EraseState, (keep_directory));
CLUSTERD_MESSAGE(UnsealMountPoints, (except));
CLUSTERD_MESSAGE(StartDaemon, ());
CLUSTERD_MESSAGE(StopDaemon, ());
CLUSTERD_MESSAGE(AwaitPeerStop, (address));
CLUSTERD_MESSAGE(StartDrill, (group, hard));
CLUSTERD_MESSAGE(StopDrill, ());
CLUSTERD_MESSAGE(ReadVote, (vote));
CLUSTERD_MESSAGE(PollDrill, ());
CLUSTERD_MESSAGE(PollDrill::Reply, (result));
CLUSTERD_MESSAGE(CompareNodes, ());

BOOST_DESCRIBE_STRUCT(ReplacementChoices, (),
                      (rotates_key, has_files, has_mirror, pauses, was_paused, had_permit, missing_packages, missing_programs))
CLUSTERD_MESSAGE(StoredSetup, (cluster, nodes, hosts, witness, replacement));

}  // namespace clusterd::procedures
