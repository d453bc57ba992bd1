// The actions that use a node's running daemon. They have no inverses.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

// GET of a path of the API. The daemons' transport always asks the daemon that it is connected to.
struct QueryDaemon {
    static constexpr char const* name = "query_daemon";
    using Reply = std::string;
    std::string path;
};

// Makes a <files> element equal to its copy on the node `from`. An empty `set` means all elements.
struct PushFiles {
    static constexpr char const* name = "push_files";
    using Reply = NoReply;
    std::string set, from;
};

}  // namespace clusterd::procedures
