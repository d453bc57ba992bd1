#include "clusterd/features/data/model/messages/mirror_watch.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {

BOOST_DESCRIBE_ENUM(MirrorAct, look, resume, release, release_with_proof, disconnect, connect, discard, test_disk, suspend)
BOOST_DESCRIBE_STRUCT(MirrorOrder, (), (mirror, state_directory, act))
BOOST_DESCRIBE_STRUCT(MirrorSight, (),
                      (is_answer, error, is_primary, is_suspended, has_disk, has_current_disk, stands_alone, is_connected,
                       is_mirrored, is_being_released, has_proof, waited, is_standbys_fault, is_too_slow))

std::string mirror_json(MirrorOrder const& order) {
    return json_fields::write(json_fields::object_of(order));
}

std::string mirror_json(MirrorSight const& sight) {
    return json_fields::write(json_fields::object_of(sight));
}

Result<MirrorOrder> parse_mirror_order(std::string_view line) {
    return json_fields::read<MirrorOrder>(
        line, "the mirror's order", [](json_fields::Fields const& all) { return json_fields::read_struct<MirrorOrder>(all); });
}

Result<MirrorSight> parse_mirror_sight(std::string_view line) {
    return json_fields::read<MirrorSight>(
        line, "the mirror's state", [](json_fields::Fields const& all) { return json_fields::read_struct<MirrorSight>(all); });
}

}  // namespace clusterd
