#include "clusterd/features/standby/model/messages/start_checks.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd::json_fields {
template <>
inline constexpr FindingForm finding_form<PreflightOfNode> = FindingForm::start_check;
template <>
inline constexpr FindingForm finding_form<SelfCheckResult> = FindingForm::start_check;
}  // namespace clusterd::json_fields

namespace clusterd {

BOOST_DESCRIBE_STRUCT(FailedStart, (), (resource, cause, definition, by_check))
BOOST_DESCRIBE_STRUCT(FailedStarts, (), (starts))
BOOST_DESCRIBE_STRUCT(PassedStart, (), (resource))
BOOST_DESCRIBE_STRUCT(RunningResource, (), (resource, node))
BOOST_DESCRIBE_STRUCT(PreflightRequest, (), (proposed, resources, active, running, disables_units))
BOOST_DESCRIBE_STRUCT(AddressHolder, (), (resource, address, mac, interface))
BOOST_DESCRIBE_STRUCT(PreflightOfNode, (), (node, error, checked, problems, absent_secrets, address_holders))
BOOST_DESCRIBE_STRUCT(Preflight, (), (nodes))
BOOST_DESCRIBE_STRUCT(WatchedServer, (), (resource, units, pid_file, moves))
BOOST_DESCRIBE_STRUCT(ServerPort, (), (resource, address, port))
BOOST_DESCRIBE_STRUCT(ServerPorts, (), (ports))
BOOST_DESCRIBE_STRUCT(SelfCheckRequest, (),
                      (node, peer, key_file, key_hash, state_dir, run_dir, paths, secret_files, needs_curl, programs_stamp, servers,
                       peer_ports))
BOOST_DESCRIBE_STRUCT(SelfCheckResult, (), (needs, replaced, ports, taken, programs_stamp, installing, watched, stamp))

template <class Document>
std::string start_check_json(Document const& document) {
    return json_fields::write(json_fields::object_of(document));
}

template <class Document>
Result<Document> parse_start_check(std::string_view json) {
    return json_fields::read<Document>(json, "a start check", json_fields::read_struct<Document>);
}

template std::string start_check_json(FailedStarts const&);
template Result<FailedStarts> parse_start_check(std::string_view);
template std::string start_check_json(PassedStart const&);
template Result<PassedStart> parse_start_check(std::string_view);
template std::string start_check_json(PreflightRequest const&);
template Result<PreflightRequest> parse_start_check(std::string_view);
template std::string start_check_json(PreflightOfNode const&);
template Result<PreflightOfNode> parse_start_check(std::string_view);
template std::string start_check_json(Preflight const&);
template Result<Preflight> parse_start_check(std::string_view);
template std::string start_check_json(ServerPorts const&);
template Result<ServerPorts> parse_start_check(std::string_view);
template std::string start_check_json(SelfCheckRequest const&);
template Result<SelfCheckRequest> parse_start_check(std::string_view);
template std::string start_check_json(SelfCheckResult const&);
template Result<SelfCheckResult> parse_start_check(std::string_view);

}  // namespace clusterd
