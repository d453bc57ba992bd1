// Has the daemon copy secret files to the node that lacks them, before a configuration needs them.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "config/credential_files.hpp"

namespace clusterd::tool {

// A file that could not be copied is no error here, because the checks of the new configuration report it.
void share_credentials(Options const& options, std::vector<CredentialFile> const& files,
                       std::vector<CredentialFile> const& except = {});

}  // namespace clusterd::tool
