// Judges the results of a round. docs/reference/standby-checks.md states the rules. Pure.
#pragma once

#include "clusterd/features/standby/duty/clients/firewall_watch.hpp"
#include "clusterd/features/standby/duty/clients/survey_plan.hpp"
#include "clusterd/features/standby/duty/clients/suspicions.hpp"

#include <deque>

namespace clusterd::clients {

struct Verdicts {
    SurveyPlan const& plan;
    Notes& notes;
    NodeIndex self = NodeIndex::a;
    std::string node = {}, peer = {};
    bool peer_is_standby = true;  // It is up, and neither paused nor being stopped.
    std::vector<Suspicion> found = {};
    FirewallComparison firewalls = {};
};

// The standby's ARP or neighbour probes for this address go unanswered, so the tests of its ports say nothing about firewalls.
void judge_lost_address(Verdicts& verdicts, std::string const& group, std::string const& resource);
// `ports` belong to resources that are healthy on this node.
std::vector<PortSummary> judge_ports(Verdicts& verdicts, std::vector<Port> const& ports);
// Adds the TCP ports on which the servers have served clients before, so that a port that has vanished is missed.
void add_remembered_ports(Survey& survey, Notes const& notes);
// Whether a probe did not pass the standby's firewall, so that the next round should compare it with the owner's.
bool needs_control(Port const& port);

void judge_exposures(Verdicts& verdicts);
// Whether a node has limited a port, so that the firewalls must be compared even if the owner has none.
bool knows_closed_ports(Notes const& notes);
// Whether the standby's limit of this port is the intended one.
bool is_closed_by_standby(Verdicts const& verdicts, Port const& port);

// `answered` has the last answer to each question that the service is still asked.
void judge_answers(Verdicts& verdicts, Service const& service, std::vector<Question> const& answered);
void judge_certificates(Verdicts& verdicts, Service const& service, std::vector<Question> const& answered, std::int64_t unix_time);
void judge_udp_ports(Verdicts& verdicts, Service const& service);

void judge_network(Verdicts& verdicts, Network const& network);
std::vector<std::string> remembered_clients(Notes const& notes);
// For messages, as in "clients such as 192.168.7.9".
std::string clients_like(std::string const& client);

class FlapCounter {
public:
    // A peer that reboots drops the carrier of a direct cable several times, so the drops count only once the same incarnation
    // of the peer is heard again. `peer` is 0 while the peer is silent.
    void judge(Verdicts& verdicts, std::vector<InterfaceDrops> const& counters, Incarnation peer, Instant now);

private:
    struct History {
        std::int64_t counter = 0;
        std::deque<Instant> drops = {};
        Instant flapping_until = long_ago;
    };
    Incarnation peer_ = 0;
    std::map<std::string, History> interfaces_;
};

}  // namespace clusterd::clients
