#include "clusterd/features/data/model/messages/storage_watch.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {

BOOST_DESCRIBE_ENUM(StorageFault, none, full, stalled, failed)
BOOST_DESCRIBE_STRUCT(StoragePlace, (), (directory, postgres_cluster, drbd, folder, shared_device))
BOOST_DESCRIBE_STRUCT(StorageState, (), (fault, path, error, since_ns, tested_ns, test_took_ns, crawls, device, lacks_inodes))
BOOST_DESCRIBE_STRUCT(StorageList, (), (places, states))

std::string storage_json(StorageList const& list) {
    return json_fields::write(json_fields::object_of(list));
}

Result<StorageList> parse_storage(std::string_view line) {
    return json_fields::read<StorageList>(
        line, "the list of storage", [](json_fields::Fields const& all) { return json_fields::read_struct<StorageList>(all); });
}

}  // namespace clusterd
