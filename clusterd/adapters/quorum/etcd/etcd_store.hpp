// The objects of a witness as keys in etcd.
//
// Every write is a transaction that compares the key's revision, so a delayed write never lands after a newer one, and a
// request can safely be sent again to another member. Every read is linearizable. No call blocks for longer than the timeout.
#pragma once

#include "clusterd/adapters/quorum/object_store.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/time.hpp"

#include <memory>
#include <string>

namespace clusterd {

// `name` is "etcd:" followed by the members' URLs. The path of the URLs selects the keys. No connection is made yet.
Result<std::unique_ptr<ObjectStore>> open_etcd_store(std::string const& name, WitnessSpec const& access, Duration timeout);

}  // namespace clusterd
