// `clusterctl mirror convert`.
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/wire/api.hpp"

#include <fmt/format.h>

namespace clusterd::tool {

int convert_mirror(Options const& options, std::string const& mirror) {
    Daemon daemon(options.socket);
    auto const reply =
        parse_mirror_reply(ask_duty(daemon, "mirror/step", mirror_json(MirrorRequest{MirrorStep::convert, {mirror}})));
    if (!reply || !reply->error.empty()) throw Stop{exit_failed, "failed: " + (reply ? reply->error : reply.error())};
    std::string const message = reply->needs_conversion
                                    ? fmt::format("The metadata of {} is converted. clusterd starts this half within 10 s.", mirror)
                                    : fmt::format("Nothing to do: DRBD can read the metadata of {} on this node.", mirror);
    fmt::print("{}\n", options.json ? outcome_json("", "done", message) : message);
    return exit_done;
}

}  // namespace clusterd::tool
