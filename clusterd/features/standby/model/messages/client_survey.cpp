#include "clusterd/features/standby/model/messages/client_survey.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "clusterd/wire/json_struct.hpp"

#include <algorithm>
#include <tuple>

namespace clusterd::clients {

BOOST_DESCRIBE_ENUM(Step, look, visit, knock, count, store, await)
BOOST_DESCRIBE_ENUM(Claim, listener, local_check, resource_type, check)
BOOST_DESCRIBE_ENUM(Response, not_sent, none, reset, open)
BOOST_DESCRIBE_STRUCT(PortProbe, (), (response, arrived, arrived_at))
BOOST_DESCRIBE_STRUCT(Admission, (), (client, request, reply))
BOOST_DESCRIBE_ENUM(WayKind, gateway, elsewhere, direct, discarded, missing)
BOOST_DESCRIBE_STRUCT(Way, (), (client, kind, as_owner, route, static_gateway))
BOOST_DESCRIBE_STRUCT(Obstacle, (), (what, command))
BOOST_DESCRIBE_STRUCT(HeartbeatGap, (), (after_ms, before_ms))
BOOST_DESCRIBE_STRUCT(HeartbeatGaps, (), (gaps))
BOOST_DESCRIBE_STRUCT(CheckAttribute, (), (name, value))
BOOST_DESCRIBE_STRUCT(Port, (),
                      (group, resource, address, number, udp, claim, check, attributes, owner_address, standby_address, listening,
                       listens_on, owner_status, standby_status, valid_from, valid_until, failure, to_floating, to_owner,
                       to_standby, as_stranger, owner_admits, standby_admits, page_size, outsider_status))
BOOST_DESCRIBE_STRUCT(Server, (), (group, resource, unit, addresses))
BOOST_DESCRIBE_STRUCT(InterfaceDrops, (), (name, count, index, former_name))
BOOST_DESCRIBE_STRUCT(Stranger, (), (address, mac, interface, of_peer))
BOOST_DESCRIBE_STRUCT(Gateway, (), (address, answers_probe, unresolved, pinned_mac))
BOOST_DESCRIBE_STRUCT(Routing, (), (v6, has_default, default_leads_to_clients, forwards, unrouted, discarded, gateways, ways))
BOOST_DESCRIBE_STRUCT(Network, (),
                      (floating, links, peer_links, peer_macs, peer_connected, macs, own_addresses, missing_links, drops, strangers,
                       routing, clients, obstacles))
BOOST_DESCRIBE_STRUCT(Note, (), (key, value, version))
BOOST_DESCRIBE_ENUM(Grade, not_asked, unreachable, silent, garbled, failing, refused, missing, empty, good)
BOOST_DESCRIBE_STRUCT(Answer, (), (grade, text))
BOOST_DESCRIBE_STRUCT(Credentials, (), (merits, flaws, objection, names, valid_from, valid_until))
BOOST_DESCRIBE_ENUM(Asker, owner, outsider, standby)
BOOST_DESCRIBE_STRUCT(Question, (), (resource, address, port, udp, dialect, name, asker, is_identification, answer, credentials))
BOOST_DESCRIBE_STRUCT(Place, (), (host, port))
BOOST_DESCRIBE_STRUCT(Mention, (), (place, protocol, is_declared, has_own_port))
BOOST_DESCRIBE_STRUCT(ServedName, (), (protocol, name))
BOOST_DESCRIBE_STRUCT(PortHint, (), (port, dialect, proxy, tls))
BOOST_DESCRIBE_STRUCT(Reading, (), (files, stamp, names, mentions, hints, named, logs))
BOOST_DESCRIBE_STRUCT(ServiceUser, (), (id, groups))
BOOST_DESCRIBE_STRUCT(LogPlace, (), (path, size))
BOOST_DESCRIBE_STRUCT(Trouble, (), (subject, text, next, is_certain))
BOOST_DESCRIBE_STRUCT(Complaint, (), (subject, text, lines))
BOOST_DESCRIBE_STRUCT(Condition, (), (users, troubles, complaints, error, abilities, logs, journal_us))
BOOST_DESCRIBE_STRUCT(Listener, (), (address, port, udp, socket))
BOOST_DESCRIBE_STRUCT(Service, (),
                      (group, resource, unit, program, addresses, paths, udp_ports, checked_names, reading, listeners, contacts,
                       data, condition))
BOOST_DESCRIBE_STRUCT(Approach, (), (lookup, address, connection, request))
BOOST_DESCRIBE_STRUCT(BackEnd, (), (resource, mention, is_used, owner, standby))
BOOST_DESCRIBE_STRUCT(Inquiry, (), (services, questions, back_ends))
BOOST_DESCRIBE_STRUCT(Survey, (),
                      (step, round, with_certificates, with_control, servers, ports, network, notes_file, notes, inquiry,
                       owner_may_filter))
BOOST_DESCRIBE_STRUCT(PortSummary, (),
                      (group, resource, address, port, protocol, owner, from_standby, standby_firewall, http_status, question))
BOOST_DESCRIBE_STRUCT(Summary, (), (ports, accepted))

std::string survey_json(Survey const& survey) {
    return json_fields::write(json_fields::object_of(survey));
}

Result<Survey> parse_survey(std::string_view json) {
    auto survey = json_fields::read<Survey>(json, "the clients' view", json_fields::read_struct<Survey>);
    if (survey && survey->ports.size() > most_ports) return Error{"the clients' view: there are too many ports"};
    return survey;
}

std::string gaps_json(HeartbeatGaps const& gaps) {
    return json_fields::write(json_fields::object_of(gaps));
}

Result<HeartbeatGaps> parse_gaps(std::string_view json) {
    return json_fields::read<HeartbeatGaps>(json, "the heartbeats' gaps", json_fields::read_struct<HeartbeatGaps>);
}

void add_unless_known(std::vector<Port>& ports, Port const& port) {
    auto const same = [&port](Port const& known) {
        return known.address == port.address && known.number == port.number && known.udp == port.udp;
    };
    if (ports.size() < most_ports && std::ranges::none_of(ports, same)) ports.push_back(port);
}

// A URL may contain a secret, so the key has only a digest of the request.
std::string usual_status_key(std::string const& group, std::vector<CheckAttribute> const& check) {
    std::string request;
    for (auto const& [name, value] : check)
        if (name == "url" || name == "method" || name == "request-header") request += value + "\n";
    return "status: " + group + " " + hex_text(hash_config(request)).substr(0, 8);
}

std::vector<Note> merged_notes(std::vector<Note> ours, std::vector<Note> const& theirs) {
    ours.insert(ours.end(), theirs.begin(), theirs.end());
    std::ranges::sort(ours, [](Note const& a, Note const& b) {
        return std::tie(a.key, b.version, a.value) < std::tie(b.key, a.version, b.value);
    });
    ours.erase(std::unique(ours.begin(), ours.end(), [](Note const& a, Note const& b) { return a.key == b.key; }), ours.end());
    while (ours.size() > most_notes) ours.erase(std::ranges::min_element(ours, {}, &Note::version));
    return ours;
}

std::string summary_json(Summary const& summary) {
    return json_fields::write(json_fields::object_of(summary));
}

Result<Summary> parse_summary(std::string_view json) {
    return json_fields::read<Summary>(json, "the clients' view", json_fields::read_struct<Summary>);
}

std::string acceptance_json(std::string const& group) {
    return json_fields::write(boost::json::object{{"group", group}});
}

Result<std::string> parse_acceptance(std::string_view json) {
    return json_fields::read<std::string>(json, "the request",
                                          [](json_fields::Fields const& in) { return in.text_or_null("group"); });
}

}  // namespace clusterd::clients
