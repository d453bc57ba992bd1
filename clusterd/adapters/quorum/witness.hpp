// The HTTP witness: a quorum disk without a disk. The same blocks, kept as objects in a directory of a web server on a third machine.
// Behind disk_file.hpp, so that the session and all above it work on it as on any disk.
//
// It promises what a disk does by being one:
// * A write that is late never lands over a newer one. Each names what it replaces (If-Match), and a server that doesn't check that and
//   write in one step is refused. An object of this node's own is written once, unchanged, before it is read for the first time: from then
//   on whatever an earlier clusterd of this node had sent and lost sight of is refused, too.
// * What is read was written before, and is the newest: a server or proxy that answers from a cache is refused.
// * Nothing blocks for longer than `patience`.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/adapters/quorum/disk_file.hpp"

namespace clusterd {

class HttpStore;
class ObjectStore;

struct WitnessUse {
    WitnessSpec access;
    NodeIndex self = NodeIndex::a;
    Duration patience = std::chrono::seconds(5);  // for one request's answer
};

// A web server's directory, or the keys in etcd for a name that begins with "etcd:".
Result<std::unique_ptr<ObjectStore>> open_object_store(std::string const& url, WitnessSpec const& access, Duration patience);

// For reading only, it looks at nothing but what is asked for.
Result<std::unique_ptr<DiskFile>> open_witness(std::string const& url, DiskAccess access, WitnessUse const& use);

// For a path a disk, for a URL a witness.
DiskOpener disk_or_witness(WitnessUse use);

// Whether the server does what the promises above rest on, tried on the object `name`; else what it does instead. witness_proof.cpp.
Result<Done> prove_server(HttpStore& store, std::string const& name);

// The same for any store. etcd needs no proof, because its transactions are atomic by definition.
Result<Done> prove_store(ObjectStore& store, std::string const& name);

// Makes everything of a quorum disk there, the header last. Only for a server that passed prove_server().
Result<Done> lay_out_witness(ObjectStore& store, std::string const& header);

// Undoes lay_out_witness() if the store can delete objects, and if the header is still that of `disk`.
Result<Done> erase_witness(ObjectStore& store, StoreId disk);

// The bytes of an object that holds `content`. Many servers make an object's ETag of its inode, its length and the clock's tick: so no
// two in a row have the same length. What ends in zeros and what doesn't read the same.
std::string object_of(std::string_view content);

}  // namespace clusterd
