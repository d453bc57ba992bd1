// At each connection, the nodes tell each other the newest position that they know of each copied directory. A start waits
// briefly for that, because a machine that was restored as a whole cannot tell by itself that its copy has gone backwards.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/wire/copy_messages.hpp"

#include <functional>
#include <utility>

namespace clusterd::copying {

class PeerPositions {
public:
    void ask(DutyPost& post, NodeIndex peer, std::function<void()> answered) {
        ++awaited_;
        post.ask(peer, {"copies", "positions", "{}"}, std::chrono::seconds(3),
                 [this, answered = std::move(answered)](Result<std::string> const& answer) {
                     --awaited_;
                     auto const parsed = parse_copy_json<KnownPositions>(answer ? *answer : "");
                     of_peer_ = parsed ? *parsed : KnownPositions{};
                     answered();
                 });
    }
    void forget() { of_peer_ = {}; }
    KnownPositions of_peer() const { return {of_peer_.directories, awaited_ > 0}; }

    void is_asked(DutyReply reply) { question_ = std::move(reply); }
    void offer(KnownPositions const& own) {
        if (question_ && !own.is_awaited) std::exchange(question_, {})(copy_json(own));
    }

private:
    KnownPositions of_peer_;
    int awaited_ = 0;
    DutyReply question_;
};

}  // namespace clusterd::copying
