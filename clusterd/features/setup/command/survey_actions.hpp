// The actions with which setup inspects and tests a machine before it makes a plan. They change nothing that outlives the helper.
#pragma once

#include "clusterd/features/setup/command/inspection.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"

namespace clusterd::procedures {

struct ClockReading {
    std::int64_t wall_ns = 0, boot_ns = 0;
};

// Fails while another command uses the machine.
struct LockMachine {
    static constexpr char const* name = "lock_machine";
    using Reply = NoReply;
};

struct InspectMachine {
    static constexpr char const* name = "inspect_machine";
    using Reply = tool::setup::MachineFacts;
    Texts units = {}, users = {};
};

// software.hpp describes the next three.
struct LocatePrograms {
    static constexpr char const* name = "locate_programs";
    using Reply = Texts;
    Texts names;
};

struct FindSoftware {
    static constexpr char const* name = "find_software";
    using Reply = Texts;
    std::string xml, node;
};

struct FindPackages {
    static constexpr char const* name = "find_packages";
    using Reply = Texts;
    Texts paths;
};

// The path of the other node's disk, if it is known.
struct FindMirrorDisk {
    static constexpr char const* name = "find_mirror_disk";
    using Reply = std::string;
    std::string mirror;
};

// See wire/database_step.hpp.
struct SurveyDatabases {
    static constexpr char const* name = "survey_databases";
    using Reply = std::string;
    std::string request;
};

struct FindFirewalls {
    static constexpr char const* name = "find_firewalls";
    using Reply = Texts;
};

struct MeasureDelays {
    static constexpr char const* name = "measure_delays";
    using Reply = tool::setup::Delays;
};

struct InspectQuorumDisk {
    static constexpr char const* name = "inspect_quorum_disk";
    using Reply = tool::setup::DiskFacts;
    std::string path;
};

struct CheckFence {
    static constexpr char const* name = "check_fence";
    using Reply = NoReply;
    std::string agent;
    Texts parameters = {};
};

struct ReadClocks {
    static constexpr char const* name = "read_clocks";
    using Reply = ClockReading;
};

// address_trial.hpp describes the next four.
struct BeginAddressTrial {
    static constexpr char const* name = "begin_address_trial";
    using Reply = NoReply;
    std::string address, interface;
};

struct HoldTrialAddress {
    static constexpr char const* name = "hold_trial_address";
    using Reply = NoReply;
};

struct AwaitMark {
    static constexpr char const* name = "await_mark";
    struct Reply {
        bool seen = false;
    };
    std::string mark;
};

struct EndAddressTrial {
    static constexpr char const* name = "end_address_trial";
    using Reply = NoReply;
};

// network_probes.hpp describes the rest.
struct SendMark {
    static constexpr char const* name = "send_mark";
    using Reply = NoReply;
    std::string from, to, mark;
};

struct StartEcho {
    static constexpr char const* name = "start_echo";
    using Reply = NoReply;
    std::string own, peer;
};

struct StartTunnelEcho {
    static constexpr char const* name = "start_tunnel_echo";
    using Reply = NoReply;
    Texts peers;
};

struct HearsTunnelEcho {
    static constexpr char const* name = "hears_tunnel_echo";
    using Reply = bool;
    Duration patience;
};

struct StopEchoes {
    static constexpr char const* name = "stop_echoes";
    using Reply = NoReply;
};

struct ProbeLink {
    static constexpr char const* name = "probe_link";
    using Reply = Duration;
    std::string own, peer;
    int mtu = 0;
};

struct RequireUnusedAddress {
    static constexpr char const* name = "require_unused_address";
    using Reply = NoReply;
    std::string address, interface;
};

struct FindHolder {
    static constexpr char const* name = "find_holder";
    using Reply = std::string;
    std::string address, interface;
};

struct FindSource {
    static constexpr char const* name = "find_source";
    using Reply = std::string;
    std::string address;
};

struct PingAddress {
    static constexpr char const* name = "ping_address";
    using Reply = Duration;
    std::string address;
};

void offer_survey_actions(Performer& performer);

}  // namespace clusterd::procedures
