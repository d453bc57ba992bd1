#include "clusterd/programs/worker/finishing/graceful_close.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/attributes.hpp"
#include "config/text/words.hpp"

#include <csignal>

namespace clusterd::finishing {

// If a reload fails, the connections are reset and counted when their time is up.
std::vector<std::unique_ptr<Job>> ask_servers_to_close(DutyContext const& context, std::string const& group) {
    std::vector<std::unique_ptr<Job>> jobs;
    GroupSpec const* const spec = find_group(context.node.spec(), group);
    if (spec == nullptr) return jobs;
    for (ResourceSpec const& resource : spec->resources) {
        Attributes const given(resource.attributes);
        if (resource.type != "service" && resource.type != "process") continue;
        auto const words = split_words(given.text("command"));
        std::string const order =
            JsonObject{{"unit", given.text("unit")}, {"program", words && !words->empty() ? words->front() : ""}}.text();
        auto const done = [&guard = context.guard, name = resource.name](Result<std::string> const& reply) {
            if (reply && *reply == "HUP") (void)guard.signal(name, "main", SIGHUP);
        };
        jobs.push_back(context.jobs.run("close-connections", order, std::chrono::minutes(1), done));
    }
    return jobs;
}

}  // namespace clusterd::finishing
