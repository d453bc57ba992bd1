#include "clusterd/wire/adopted_server.hpp"

#include "clusterd/wire/actions/additions.hpp"
#include "clusterd/wire/actions/codec.hpp"

namespace clusterd {

BOOST_DESCRIBE_ENUM(AdoptionStage, on_trial, retired, rolled_back)
BOOST_DESCRIBE_ENUM(UnitStep, inspect, retire, vacate, enable, start)
BOOST_DESCRIBE_STRUCT(ServerIdentity, (), (type, unit, cluster, data, port, password_file))
BOOST_DESCRIBE_STRUCT(AdoptedServer, (),
                      (resource, revision, previous, identity, runs_on_both, data_moves, new_storage, ran_on, used_new_storage,
                       holder, term, index, probed, stage, enabled))
BOOST_DESCRIBE_STRUCT(AdoptedServers, (), (servers))
BOOST_DESCRIBE_STRUCT(UnitRequest, (), (step, server, enabled, own_addresses, peer_addresses))
BOOST_DESCRIBE_STRUCT(UnitListener, (), (address, port))
BOOST_DESCRIBE_STRUCT(UnitReply, (), (error, installed, running, enabled, listeners, starts_at_boot))

namespace {

template <class Message>
Result<Message> parse_adoption_text(std::string_view text, std::string_view what) {
    if (text.size() > longest_adoption_text) return Error{std::string(what) + " is longer than 7 MiB"};
    return json_fields::read<Message>(text, what, json_fields::read_struct<Message>);
}

}  // namespace

std::string adoption_json(AdoptedServers const& servers) {
    return json_fields::write(json_fields::object_of(servers));
}

std::string adoption_json(UnitRequest const& request) {
    return json_fields::write(json_fields::object_of(request));
}

std::string adoption_json(UnitReply const& reply) {
    return json_fields::write(json_fields::object_of(reply));
}

Result<AdoptedServers> parse_adopted_servers(std::string_view text) {
    return parse_adoption_text<AdoptedServers>(text, "the list of adopted servers");
}

Result<UnitRequest> parse_unit_request(std::string_view text) {
    return parse_adoption_text<UnitRequest>(text, "the request");
}

Result<UnitReply> parse_unit_reply(std::string_view text) {
    auto reply = parse_adoption_text<UnitReply>(text, "the answer about the unit");
    if (reply && !reply->error.empty()) return Error{reply->error};
    return reply;
}

}  // namespace clusterd

namespace clusterd::procedures {

CLUSTERD_PACKABLE(UnitReply);
CLUSTERD_MESSAGE(InspectService, (unit));
CLUSTERD_MESSAGE(RetireService, (unit));
BOOST_DESCRIBE_STRUCT(FirstPush, (), (set, path, is_allowed))
CLUSTERD_MESSAGE(ResourceAddition, (command, resource, group, unit, retiring, source, target, pushes));

}  // namespace clusterd::procedures
