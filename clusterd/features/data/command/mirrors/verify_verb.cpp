// `clusterctl copy verify` for a mirror, or for what lies on one.
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_survey.hpp"
#include "clusterd/features/data/model/mirror_differences.hpp"
#include "clusterd/features/update/command/following.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/wire/api.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

// It holds no lock, because a verification can take hours.
class HalvesComparison {
public:
    HalvesComparison(Options const& options, Status const& status, std::string mirror)
        : terminal_(options, true), nodes_{status.nodes[0].name, status.nodes[1].name}, mirror_(std::move(mirror)) {}

    void run() {
        for (std::string const& node : nodes_) ask(node, MirrorStep::look);
        if (!progress().is_running) {
            for (std::string const& node : nodes_) ask(node, MirrorStep::expect_verification);
            ask(nodes_[0], MirrorStep::verify);
        }
        terminal_.say(fmt::format("Comparing the halves of the mirror {}, which continues if you press Ctrl-C", mirror_));
        MirrorVerification const result = await_end();
        if (!result.has_read_all)
            throw Stop{exit_failed,
                       "failed: the comparison was interrupted. When 'clusterctl status' shows that the mirror is synchronised, "
                       "repeat the command"};
        if (result.different_bytes > 0)
            throw Stop{exit_failed, "failed: " + different_halves(mirror_, result.different_bytes).line()};
        std::string const message = fmt::format("The halves of the mirror {} are equal.", mirror_);
        fmt::print("{}\n", terminal_.options.json ? outcome_json("", "done", message) : message);
    }

private:
    MirrorReply ask(std::string const& node, MirrorStep step) const {
        Daemon daemon(terminal_.options.socket);
        MirrorReply reply = procedures::value_or_stop(
            parse_mirror_reply(ask_duty(daemon, "mirror/step", mirror_json(MirrorRequest{step, {mirror_}}), node)));
        if (!reply.error.empty()) throw mirror_refusal(fmt::format("on {}, {}", node, reply.error));
        return reply;
    }

    MirrorVerification progress() const {
        auto const first = ask(nodes_[0], MirrorStep::follow_verification).verification.value_or(MirrorVerification{});
        auto const second = ask(nodes_[1], MirrorStep::follow_verification).verification.value_or(MirrorVerification{});
        return {first.is_running || second.is_running, first.has_read_all && second.has_read_all,
                std::min(first.percent, second.percent), std::max(first.different_bytes, second.different_bytes)};
    }

    MirrorVerification await_end() {
        for (std::int64_t shown = 0;;) {
            terminal_.sleep(std::chrono::seconds(2));
            MirrorVerification const now = progress();
            if (!now.is_running) return now;
            if (now.percent < shown + 10 || now.percent >= 100) continue;
            shown = now.percent;
            terminal_.say(fmt::format("{}% compared", shown));
        }
    }

    TerminalPair terminal_;
    std::array<std::string, 2> const nodes_;
    std::string const mirror_;
};

}  // namespace

bool verify_mirror(Options const& options, std::string const& name) {
    Daemon daemon(options.socket);
    PairSnapshot const pair(daemon);
    ResourceSpec const* named = find_by_name(pair.spec, name).resource;
    if (named != nullptr && (named->traits.copied || named->traits.replicated)) return false;
    if (named != nullptr && named->type == "data") named = find_by_name(pair.spec, named->attributes.at("storage")).resource;
    // With order="listed", a filesystem also depends on the mirrors before its own.
    std::string mirror;
    for (GroupSpec const& group : pair.spec.groups)
        for (ResourceSpec const& each : group.resources) {
            if (!each.traits.mirrored) continue;
            bool const carries =
                named != nullptr && named->type == "filesystem" && with_dependents(group, each.name).contains(named->name);
            if (carries || &each == named || each.attributes.at("drbd") == name) mirror = each.attributes.at("drbd");
        }
    if (!mirror.empty()) HalvesComparison(options, pair.status, mirror).run();
    return !mirror.empty();
}

}  // namespace clusterd::tool
