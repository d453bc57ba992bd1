// The duties of the feature standby. all_duties.cpp gives them their names.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

// Surveys this machine when it has changed, exchanges surveys with the peer, and reports where this node differs as a standby.
// The verb `now` surveys both machines, and returns a machine::Comparison. The verbs `contents`, `propose` and `include-shares` are
// for root, and go to the job `compare`.
std::unique_ptr<Duty> make_compare_duty(DutyContext const& context, DutyPost& post);

// Stores and reports the starts that have failed on this node. The verb "passed" tells it of a successful trial.
std::unique_ptr<Duty> make_failed_starts_duty(DutyContext const& context, DutyPost& post);
// The verb "both" asks both nodes whether the resources of a proposed configuration could start.
std::unique_ptr<Duty> make_preflight_duty(DutyContext const& context, DutyPost& post);
// Watches what clusterd needs for its own next start, the programs of running servers, and the ports of the peer's servers.
std::unique_ptr<Duty> make_self_check_duty(DutyContext const& context, DutyPost& post);

// The duty "standby-writes" names a file that was written to the path of a <data> on the standby, where the group never sees it.
// That is only a note, because the scripts of packages write there too.
std::unique_ptr<Duty> make_standby_writes_duty(DutyContext const& context, DutyPost& post);

// The duty "seal-victims" names the units of this node that have failed on a sealed path.
std::unique_ptr<Duty> make_seal_victims_duty(DutyContext const& context, DutyPost& post);

// The duty "state". It reports the state of this node's services that would not follow their group.
// The job "state" surveys the services, and ends. The small job "writes" stays, and says when another survey is needed.
std::unique_ptr<Duty> make_state_duty(DutyContext const& context, DutyPost& post);

// The duty `trials`: decides when this node tries the start of the peer's groups, and keeps the evidence
// (docs/reference/standby-checks.md). The verb `run` tries all services and processes now, `now` those that have automatic trials,
// and `repeat` those that have failed. Each answers with a TrialReport. `settle` reads a TrialOrder, and answers when no change of
// that group awaits its trial.
std::unique_ptr<Duty> make_trials(DutyContext const& context, DutyPost& post);

namespace clients {
// The duty `clients` (docs/reference/standby-checks.md). Each node runs rounds for its own network and for the groups that it owns,
// and the peer takes the client's part in them. messages/client_survey.hpp lists the steps of a round.
std::unique_ptr<Duty> make_clients_duty(DutyContext const& context, DutyPost& post);

// The duty `loss` reports lasting packet loss between the nodes. It sends nothing while the heartbeats arrive regularly.
std::unique_ptr<Duty> make_loss_duty(DutyContext const& context, DutyPost& post);

// Measures the downtime of a group's NFS clients. The server accepts connections long before it lets them open files, so the new
// owner waits for the end of the grace period, in the job `nfs-grace`.
std::unique_ptr<Duty> make_nfs_grace_duty(DutyContext const& context, DutyPost& post);

// The duty "udp". It keeps the rules for the attribute `udp-ports` on both nodes, so that a failover does not wait for them.
std::unique_ptr<Duty> make_udp_duty(DutyContext const& context, DutyPost& post);
}  // namespace clients

}  // namespace clusterd
