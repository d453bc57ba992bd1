// See graceful_close.hpp.
#include "clusterd/programs/worker/finishing/graceful_close.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/wire/api.hpp"
#include "config/attributes.hpp"
#include "config/known_servers.hpp"
#include "config/text/words.hpp"

#include <csignal>
#include <filesystem>

namespace clusterd::finishing {

// If a reload fails, the connections are reset and counted when their time is up.
std::vector<std::unique_ptr<Job>> ask_servers_to_close(DutyContext const& context, std::string const& group) {
    std::vector<std::unique_ptr<Job>> jobs;
    GroupSpec const* const spec = find_group(context.node.spec(), group);
    if (spec == nullptr) return jobs;
    for (ResourceSpec const& resource : spec->resources) {
        Attributes const given(resource.attributes);
        KnownServer const* const server = known_server(given.text("unit"));
        if (server != nullptr && server->reload_closes_connections)
            jobs.push_back(context.jobs.run("reload", R"({"checks":[],"unit":)" + json_text(given.text("unit")) + "}",
                                            std::chrono::minutes(1), [](Result<std::string> const&) {}));
        // The other servers' signals depend on the options with which they were started.
        auto const words = split_words(resource.type == "process" ? given.text("command") : "");
        if (words && !words->empty() && std::filesystem::path(words->front()).filename() == "nginx")
            (void)context.guard.signal(resource.name, "main", SIGHUP);
    }
    return jobs;
}

}  // namespace clusterd::finishing
