#include "clusterd/programs/clusterctl/commands/share_credentials.hpp"

#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <algorithm>
#include <map>

namespace clusterd::tool {

void share_credentials(Options const& options, std::vector<CredentialFile> const& files,
                       std::vector<CredentialFile> const& except) {
    std::map<std::string, std::vector<std::string>> paths;
    for (CredentialFile const& file : files)
        if (std::ranges::count(except, file) == 0) paths[file.may_differ ? "files/seed" : "files/offer"].push_back(file.path);
    for (auto const& [request, list] : paths) {
        Daemon daemon(options.socket);
        try {
            try_duty(daemon, request, JsonObject{{"paths", list}}.text());
        } catch (Stop const& stop) {
            if (stop.code == exit_interrupted) throw;
        }
    }
}

}  // namespace clusterd::tool
