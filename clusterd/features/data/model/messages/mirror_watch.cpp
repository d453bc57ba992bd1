#include "clusterd/features/data/model/messages/mirror_watch.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {

BOOST_DESCRIBE_ENUM(MirrorAct, look, resume, release, release_with_proof, disconnect, connect, discard, test_disk, suspend)
BOOST_DESCRIBE_STRUCT(MirrorOrder, (), (mirror, state_directory, act))
BOOST_DESCRIBE_STRUCT(MirrorSight, (),
                      (is_answer, error, is_primary, is_suspended, has_disk, has_current_disk, stands_alone, is_connected,
                       is_mirrored, is_being_released, has_proof, waited, is_standbys_fault, is_too_slow, is_suspended_by_keeper,
                       is_suspended_by_user, reports_split, settings_fault, addresses, waited_for_any))

template <>
inline constexpr std::string_view json_fields::null_when_empty<MirrorSight> =
    " is_suspended_by_keeper is_suspended_by_user reports_split settings_fault addresses waited_for_any_us ";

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
