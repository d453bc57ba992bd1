// The requests that `clusterctl setup` sends to its helper on each machine, and the replies. Each is one line of JSON. Pure.
//
// Setup refuses a helper of another version after the first request, so only `id`, `action`, the request `identify` and its reply
// must keep their form between versions.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/programs/clusterctl/setup/facts.hpp"

#include <optional>
#include <string_view>

namespace clusterd::tool::setup {

inline constexpr std::size_t longest_setup_line = 16U << 20U;

// The helper's first line. Everything before it, such as the output of a login script, is ignored.
inline constexpr std::string_view helper_greeting = "clusterd setup helper 1";

// While the helper has changes to undo, it treats this much silence as a lost connection.
inline constexpr std::chrono::seconds helper_silence_limit{30};

// The comments name the members of Request that an action reads, and after "->" the members of Reply that it sets.
enum class Action : std::uint8_t {
    // These actions change nothing.
    identify,        // -> text: the version
    inspect,         // list: units; users -> facts
    locate,          // list -> list, as in software.hpp
    find_unit,       // target -> list, likewise
    find_packages,   // list -> list, likewise
    read_file,       // target -> text: the encoded content; numbers: 1 if the file is secret; list: see file_rights.hpp
    find_peer_disk,  // target: a mirror -> text: the path of the other node's disk, if it is known
    find_files,      // content -> text; see file_copies.hpp
    find_databases,  // content -> text; see wire/database_step.hpp
    lock,            // Fails while another setup uses the machine.
    read_clocks,     // -> numbers: the wall clock and the boot clock, in microseconds
    measure_delays,  // -> numbers: the worst fsync and the worst scheduling delay, in microseconds
    start_echo,      // source: own address; target: the peer's address
    stop_echoes,     //
    find_firewalls,  // -> list, as in host_firewall.hpp
    find_source,     // target -> text: the own address from which packets go there
    probe_link,      // source, target; number: the MTU -> numbers: the worst round trip, in microseconds
    probe_address,   // target: the virtual address; source: the interface. Fails if another host has the address.
    ping,            // target -> numbers: the round trip
    connect,         // target: a host; number: a port -> numbers: the time to connect
    find_holder,     // as probe_address -> text: the other host's MAC address, if one responds
    inspect_disk,    // target -> text: the disk's content; numbers: the size and the time of one read
    check_fence,     // target: the agent; list: NAME=VALUE
    query_daemon,    // target: a path of the API -> text
    read_vote,       // target; list: as for init_vote -> text: the cluster's UUID
    // The helper records how to undo these actions.
    write_file,     // target: a name in /etc/clusterd; content; flag: the file is secret
    install_file,   // target: a path; content: encoded; flag: the file is secret; list: its rights -> list: warnings
    open_port,      // source: the address to admit; number: the port; list: the protocols
    add_witness,    // target: the witness's address; source: the cluster -> list: the URL, the header and the CA certificate
    init_vote,      // target; source: the cluster; flag: overwrite; list: the members of WitnessSpec -> text: the UUID
    release_units,  // list: units to stop and disable; flag: they may run on both machines at once
    save_files,     // target: a file or tree that an undo restores; content: the other node's reply to find_files
    start_daemon,   //
    start_drill,    // target: the group; flag: --hard
    poll_drill,     // -> numbers, when the drill has ended: the client's downtime and the timeline's length, in milliseconds
    stop_drill,     //
    // These actions end a setup, and cannot be undone.
    run_command,  // list: arguments of clusterctl -> text: the output; numbers: the exit code
    cut_over,     // See cutover/node_actions.hpp.
    stop_daemon,  //
    undo,         // flag: clusterd has stopped on both nodes -> list: what could not be undone
    keep,         // A lost connection no longer undoes the changes.
};

struct Request {
    Action action = Action::identify;
    std::string target = {};
    std::string source = {};
    std::vector<std::string> list = {};
    std::vector<std::string> users = {};
    std::string content = {};
    int number = 0;
    bool flag = false;
    std::int64_t id = 0;
};

struct Response {
    std::string text = {};
    std::vector<std::string> list = {};
    std::vector<std::int64_t> numbers = {};
    std::optional<MachineFacts> facts = {};
    std::string error = {};  // It is empty if the action succeeded.
    bool refused = false;    // The action failed because it would have destroyed something.
    std::int64_t id = 0;
};

// A file may hold any bytes, but JSON may not.
std::string encode_content(std::string const& bytes);
Result<std::string> decode_content(std::string const& text);

std::string request_line(Request const& request);
std::string response_line(Response const& response);
Result<Request> parse_request_line(std::string_view line);
Result<Response> parse_response_line(std::string_view line);

// The output of `clusterctl --json witness init` or `witness add`.
struct WitnessOutput {
    bool created = false;
    std::vector<std::string> urls;
    std::string header, ca_certificate;
};
Result<WitnessOutput> parse_witness_output(std::string_view json);

// The first move in the output of `clusterctl --json drill`.
struct DrillOutput {
    std::int64_t client_ms = -1;  // It is -1 if the group has no port that a client could test.
    std::int64_t timeline_ms = -1;
};
Result<DrillOutput> parse_drill_output(std::string_view json);

}  // namespace clusterd::tool::setup
