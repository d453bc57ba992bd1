// See messages.hpp.
#include "clusterd/programs/clusterctl/setup/messages.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/wire/json_struct.hpp"

#include <sodium.h>

#include <algorithm>

namespace clusterd::tool::setup {

BOOST_DESCRIBE_ENUM(Action, identify, inspect, locate, find_unit, find_firewalls, find_source, open_port, find_packages, read_file,
                    find_peer_disk, find_holder, install_file, run_command, lock, read_clocks, measure_delays, start_echo,
                    stop_echoes, probe_link, probe_address, ping, connect, inspect_disk, check_fence, query_daemon, read_vote,
                    write_file, add_witness, init_vote, release_units, find_files, save_files, start_daemon, start_drill,
                    poll_drill, stop_drill, stop_daemon, undo, keep, cut_over, find_databases)
BOOST_DESCRIBE_STRUCT(OwnAddress, (), (interface, address, prefix, mtu, permanent))
BOOST_DESCRIBE_STRUCT(UnitAccount, (), (name, uid, gid))
BOOST_DESCRIBE_STRUCT(ListeningPort, (), (address, port))
BOOST_DESCRIBE_STRUCT(UnitFacts, (),
                      (name, real_name, installed, masked, running, socket_activated, triggers, wrapped_units, users, ports))
BOOST_DESCRIBE_STRUCT(MachineFacts, (),
                      (name, version, revision, boot_id, has_systemd, hypervisor, router, ssh_address, addresses, units, accounts,
                       key_id, cluster_remnant))
BOOST_DESCRIBE_STRUCT(Request, (), (action, target, source, list, users, content, number, flag, id))
BOOST_DESCRIBE_STRUCT(Response, (), (text, list, numbers, facts, error, refused, id))

namespace {

template <class Message>
Result<Message> parse_setup_message(std::string_view line, std::string_view what) {
    if (line.size() > longest_setup_line) return Error{std::string(what) + " is longer than 16 MiB"};
    return json_fields::read<Message>(line, what, json_fields::read_struct<Message>);
}

}  // namespace

std::string encode_content(std::string const& bytes) {
    return hex_text(std::vector<std::uint8_t>(bytes.begin(), bytes.end()));
}

Result<std::string> decode_content(std::string const& text) {
    std::vector<std::uint8_t> bytes((text.size() / 2) + 1);
    if (sodium_hex2bin(bytes.data(), bytes.size(), text.data(), text.size(), nullptr, nullptr, nullptr) != 0)
        return Error{"the content of a file is not hexadecimal"};
    return std::string(bytes.begin(), bytes.end() - 1);
}

std::string request_line(Request const& request) {
    return json_fields::write(json_fields::object_of(request));
}

std::string response_line(Response const& response) {
    return json_fields::write(json_fields::object_of(response));
}

Result<Request> parse_request_line(std::string_view line) {
    return parse_setup_message<Request>(line, "the request");
}

Result<Response> parse_response_line(std::string_view line) {
    return parse_setup_message<Response>(line, "the response");
}

Result<WitnessOutput> parse_witness_output(std::string_view json) {
    return json_fields::read<WitnessOutput>(json, "the output of 'clusterctl witness'", [](json_fields::Fields const& fields) {
        WitnessOutput output{fields.flag("created"), {}, fields.text_or_null("header"), fields.text_or_null("ca_certificate")};
        if (fields.has("urls")) json_fields::read_value(fields.at("urls"), "urls", output.urls);
        return output;
    });
}

Result<DrillOutput> parse_drill_output(std::string_view json) {
    return json_fields::read<DrillOutput>(json, "the output of 'clusterctl drill'", [](json_fields::Fields const& fields) {
        if (fields.array("legs").empty()) throw json_fields::Bad("legs: is empty");
        json_fields::Fields const leg(fields.array("legs").front(), "legs[0]");
        DrillOutput output;
        if (leg.has("client_ms")) output.client_ms = leg.integer("client_ms");
        if (!leg.has("failover")) return output;
        output.timeline_ms = 0;
        leg.object("failover").each("phases", [&](json_fields::Fields const& phase) {
            output.timeline_ms += std::max(phase.small("ms"), 0);
        });
        return output;
    });
}

}  // namespace clusterd::tool::setup
