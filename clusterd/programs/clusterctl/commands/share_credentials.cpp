#include "clusterd/programs/clusterctl/commands/share_credentials.hpp"

#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/wire/api.hpp"

#include <algorithm>

namespace clusterd::tool {

void share_credentials(Options const& options, std::vector<CredentialFile> const& files,
                       std::vector<CredentialFile> const& except) {
    std::string paths;
    for (CredentialFile const& file : files)
        if (std::ranges::count(except, file) == 0) paths += (paths.empty() ? "" : ",") + json_text(file.path);
    if (paths.empty()) return;
    Daemon daemon(options.socket);
    try_duty(daemon, "files/offer", "{\"paths\":[" + paths + "]}");
}

}  // namespace clusterd::tool
