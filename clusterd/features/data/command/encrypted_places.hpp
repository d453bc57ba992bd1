// Keeps a command from copying data off an encrypted disk onto a plain one, unless the user has asked for that.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/clusterctl/procedures/terminal_pair.hpp"

namespace clusterd::tool {

// What is at `from` on the first node will also be stored in these places. See procedures::FindEncryption.
struct DataPassage {
    std::string from;
    procedures::Texts on_first = {}, on_second = {};
    bool can_choose_storage = false;
};
using DataPassages = std::vector<DataPassage>;

// `storage` is the attribute of a <data>. Unless that is "copy" or a filesystem of `spec`, the data gets a new mirror at `place`.
DataPassage passage_of_data(Spec const& spec, std::string const& path, std::string const& storage, std::string const& place);
// Those of the files, data directories and databases that the group has, and `present` lacks.
DataPassages new_passages(Spec const& present, Spec const& planned, GroupSpec const& group);

// These throw Stop. The second takes the owner of each group for its first node, and otherwise `first`.
void require_encrypted_places(TerminalPair const& pair, std::string const& first, DataPassages const& passages);
void require_encrypted_places(TerminalPair const& pair, std::string const& first, Spec const& present, Spec const& planned);
// The same for a running pair, whose first node is this one.
void require_encrypted_places(Options const& options, Spec const& present, Spec const& planned);

}  // namespace clusterd::tool
