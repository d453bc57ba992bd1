// What status says about a set of files. The texts name paths, and never contents.
#pragma once

#include "clusterd/features/data/machine/files/exchange/exchange.hpp"
#include "clusterd/features/data/model/messages/files_messages.hpp"

namespace clusterd::files {

// "changed on both nodes"
std::string reason_in_words(Exchange const& exchange, Difference const& difference);
// The differences in `in_progress` are only noted.
std::vector<Finding> findings_of(Exchange const& exchange, Paths const& in_progress);

Finding failure_finding(FileSet const& set, std::string const& error);
Finding long_path_finding(FileSet const& set, std::string const& node, std::string const& path);
Finding lag_finding(FileSet const& set, std::string const& cause);
Finding rejection_finding(FileSet const& set, std::string const& node, Paths const& paths, Rejection const& rejection);
// For a node without its peer. `lacks` is empty if the nodes had not compared the set.
Finding outdated_finding(FileSet const& set, std::string const& node, std::string const& peer, std::string const& lacks);

}  // namespace clusterd::files
