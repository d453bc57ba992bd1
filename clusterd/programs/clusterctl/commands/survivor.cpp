#include "clusterd/programs/clusterctl/commands/survivor.hpp"

#include "clusterd/diagnosis/problems.hpp"
#include "clusterd/features/update/command/following.hpp"
#include "clusterd/programs/clusterctl/cli/failure.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/commands/storage_loss.hpp"
#include "clusterd/programs/clusterctl/commands/survivor_plan.hpp"
#include "clusterd/programs/clusterctl/text/status_text.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <thread>

namespace clusterd::tool {
namespace {

class Survivor {
public:
    explicit Survivor(Options const& options) : options_(options), quiet_(options), daemon_(options.socket), pair_(daemon_) {
        quiet_.silent = true;
        quiet_.no_wait = false;
    }

    int run() {
        await_own_arbitration();
        stop_if_nothing_can_start(exit_refused);
        agreed_ = plan();
        if (agreed_.needs_consent()) require_typed_name(question(), peer());
        look();  // The peer may have returned while the question was open.
        if (agreed_.forces_quorum && plan().forces_quorum) daemon_.post("/v1/quorum/force", force_json(self()));
        auto const deadline = Clock::now() + options_.timeout;
        for (look(); !groups_still_to_start(pair_.status, pair_.spec).empty(); pause_and_look()) {
            stop_if_nothing_can_start(exit_failed);
            if (Clock::now() >= deadline) throw Stop{exit_timed_out, why_unfinished()};
            try {
                remove_obstacles();
            } catch (Stop const& stop) {
                if (stop.code != exit_refused && stop.code != exit_failed) throw;
                last_refusal_ = stop.message;
            }
        }
        return report();
    }

private:
    using Clock = std::chrono::steady_clock;

    std::string self() const { return pair_.status.nodes[at(pair_.status.self)].name; }
    std::string peer() const { return pair_.status.nodes[at(other(pair_.status.self))].name; }

    SurvivorPlan plan() const {
        return plan_for_survivor(pair_.status, pair_.spec, [](std::int64_t wall_ms) { return local_time(wall_ms, wall_now_ms()); });
    }

    void look() {
        pair_ = PairSnapshot(daemon_);
        if (std::string const sign = peers_sign_of_life(pair_.status); !sign.empty())
            throw Stop{exit_refused,
                       fmt::format("refused: {} is running: {}. 'clusterctl status' shows the next step", peer(), sign)};
    }

    void pause_and_look() {
        std::this_thread::sleep_for(std::chrono::milliseconds(300));
        if (interrupted) throw Stop{exit_interrupted, "interrupted. To go on, run 'clusterctl online --alone' again"};
        look();
    }

    // A node that is about to get the third vote needs no force, and then knows what it has missed.
    void await_own_arbitration() {
        auto const is_settling = [this] {
            return std::ranges::any_of(diagnosis_at(pair_.status, wall_now_ms()).findings, [](Finding const& each) {
                return each.cause == Cause::starting || each.cause == Cause::arbitrating;
            });
        };
        auto const deadline = Clock::now() + std::chrono::seconds(5) + (4 * pair_.spec.timing.permit);
        for (look(); is_settling() && Clock::now() < deadline;) pause_and_look();
        if (!pair_.status.facts.has_state)
            throw Stop{exit_refused,
                       fmt::format("refused: {} has never run in this cluster, so it has no data to continue with. Start {}",
                                   self(), peer())};
    }

    void stop_if_nothing_can_start(int code) const {
        if (auto const names = databases_that_end_the_start(pair_.status, pair_.spec); !names.empty())
            throw Stop{code, fmt::format("the copy of {0} on {1} is half rebuilt, and cannot be used. Bring {2} back, or restore a "
                                         "backup on {1} and repeat this command",
                                         fmt::join(names, " and of "), self(), peer())};
    }

    std::string question() const {
        int const width = stdout_paint().width;
        std::string text = fmt::format("{} will run the groups without {}.", self(), peer());
        text += agreed_.losses.empty() ? "\n" : " This data is lost, because the copies cannot be merged later:\n";
        for (std::string const& loss : agreed_.losses) text += "  " + wrapped(loss, width, 4) + "\n";
        if (agreed_.forces_quorum)
            text += wrapped("Any command or change of the configuration that this node has missed is lost.", width, 0) + "\n";
        if (!agreed_.needs_peer_off())
            return text + fmt::format("If you can start {0} again, do that instead. To give up the data of {0}", peer());
        if (agreed_.peer_outlived_links)
            text += wrapped(fmt::format("WARNING: {} was still running after the links failed, so it may be running now.", peer()),
                            width, 0) +
                    "\n";
        return text + wrapped(power_off_warning(pair_.status), width, 0) +
               fmt::format("\nTo confirm that {} is powered off", peer());
    }

    // Only what the user has seen is given up. A forced quorum has warned of every mirror and copy.
    void remove_obstacles() {
        Status const& status = pair_.status;
        SurvivorPlan const now = plan();
        bool const is_agreed = agreed_.forces_quorum || (std::ranges::includes(agreed_.marks, now.marks) &&
                                                         std::ranges::includes(agreed_.databases, now.databases));
        if (!is_agreed || (now.confirms_fencing && !agreed_.needs_peer_off()))
            throw Stop{exit_timed_out, "more is needed than you have confirmed. Run 'clusterctl online --alone' again"};
        if (now.confirms_fencing) daemon_.post("/v1/fence", fence_json({peer(), user_name(), true, false, options_.reason}));
        if (!holds_permit(status)) return;
        if (status.nodes[at(status.self)].paused) give_or_stop(quiet_, {.verb = Verb::resume, .target = self()});
        for (std::string const& mark : now.marks) {
            Command withdrawal{.verb = Verb::outdate, .target = mark, .to = status.old_copies.at(mark).mark};
            withdrawal.on = false;
            give_or_stop(quiet_, withdrawal);
        }
        for (std::string const& name : now.databases)
            if (status.replicated.at(name).copies[at(status.self)].state.role == CopyRole::replica)
                give_or_stop(quiet_, {.verb = Verb::accept_loss, .target = name, .to = self()});
    }

    std::string why_unfinished() const {
        return fmt::format("not online after {}: {}{}. 'clusterctl status' shows the next step", options_.timeout_text,
                           some_groups(groups_still_to_start(pair_.status, pair_.spec)),
                           last_refusal_.empty() ? "" : " (" + last_refusal_ + ")");
    }

    int report() const {
        std::string text = fmt::format("The groups run on {}, and nothing can fail over.", self());
        if (agreed_.needs_peer_off())
            text += fmt::format(" Keep {} off until you have checked the links between the nodes.", peer());
        text += fmt::format(" If {0} is lost for good, 'clusterctl replace-node {0}' brings a new machine in.", peer());
        fmt::print("{}\n", options_.json ? outcome_json("", "done", text) : wrapped(text, stdout_paint().width, 0));
        return exit_done;
    }

    Options const& options_;
    Options quiet_;
    Daemon daemon_;
    PairSnapshot pair_;
    SurvivorPlan agreed_;
    std::string last_refusal_;
};

}  // namespace

int continue_alone(Options const& options) {
    return Survivor(options).run();
}

}  // namespace clusterd::tool
