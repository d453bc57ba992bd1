// See verification.hpp.
#include "clusterd/adapters/store/verification.hpp"

#include "clusterd/adapters/store/record.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "clusterd/wire/decision.hpp"

namespace clusterd::store {

Result<StoredFiles> verify_files(std::string const& directory) {
    std::string path;
    auto const content_of = [&](std::string const& name) {
        path = directory + "/" + name;
        auto bytes = os::read_file(path, decision_header_bytes + max_decision);
        return bytes ? std::move(*bytes) : std::string();
    };
    auto const damaged = [&path] { return Error{path + " is missing or damaged"}; };
    auto const id = decode_identity(content_of("store"));
    if (!id) return damaged();
    Commit newest;
    for (char const* const name : {"terms.0", "terms.1"}) {
        std::optional<Commit> const commit = decode_commit(content_of(name)).newest;
        if (!commit) return damaged();
        if (commit->sequence > newest.sequence) newest = *commit;
    }
    if (content_of("decision." + std::to_string(1 - newest.copy)).empty()) return damaged();
    if (newest.length == 0) return StoredFiles{*id};
    std::string const file = content_of("decision." + std::to_string(newest.copy));
    auto const bytes = decode_decision_file(file, newest);
    if (!bytes) return damaged();
    auto const decoded = decode_decision(*bytes);
    if (!decoded) return damaged();
    Hash const& config = decoded->config;
    std::string const xml = config == Hash{} ? "" : content_of("config-" + to_hex(config) + ".xml");
    if (config != Hash{} && hash_config(xml) != config) return damaged();
    return StoredFiles{*id, decoded->decision, xml};
}

}  // namespace clusterd::store
