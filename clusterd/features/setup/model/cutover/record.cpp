#include "clusterd/features/setup/model/cutover/record.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd::procedures {

BOOST_DESCRIBE_STRUCT(OldResource, (), (name, node, agent, promoted))
BOOST_DESCRIBE_STRUCT(RecordedNode, (), (name, host, units, enabled_units, files, firewall_removals))
BOOST_DESCRIBE_STRUCT(CutoverRecord, (),
                      (manager, nodes, configuration, vote_uuid, witness_host, started_witness, witness_firewall_removals,
                       resources, stops_itself, cib, properties, finished))

std::string record_json(CutoverRecord const& record) {
    return json_fields::write(json_fields::object_of(record));
}

Result<CutoverRecord> parse_cutover_record(std::string const& json) {
    auto record = json_fields::read<CutoverRecord>(json, cutover_record_path, json_fields::read_struct<CutoverRecord>);
    if (!record) return record;
    bool const has_nodes = record->nodes.size() == 2 && !record->nodes[0].units.empty() && !record->nodes[1].units.empty();
    if (has_nodes && (record->manager == "keepalived" || record->manager == "pacemaker")) return record;
    return Error{std::string(cutover_record_path) + " does not describe two nodes with keepalived or Pacemaker"};
}

}  // namespace clusterd::procedures
