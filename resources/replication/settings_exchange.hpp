// Brings the primary's settings to the replica (Engine::shared_settings).
//
// The primary shows a digest among its copy's attributes. A replica that lacks those settings asks for them, one window at a time.
// Attributes travel only over the encrypted connection between the nodes, and the status shows none of these.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"
#include "resources/replication/engine.hpp"

#include <functional>

namespace clusterd {

inline constexpr std::size_t largest_shared_settings = 1U << 20U;

std::string encode_settings(SharedSettings const& settings);
Result<SharedSettings> decode_settings(std::string_view bytes);

class SettingsExchange {
public:
    using Take = std::function<Result<Done>(SharedSettings const&)>;

    // On the primary.
    void offer(SharedSettings const& settings);
    bool peer_is_behind(CopyProperties const& peer) const;

    // On the replica. It calls `take` when new settings are complete, and again some seconds after a failure.
    void receive(CopyProperties const& peer, Instant now, Take const& take);
    // The next receive() takes the settings even if they have not changed.
    void take_again() { taken_.clear(); }
    bool is_receiving() const { return !wanted_.empty(); }

    // Adds this side's attributes, and a warning if the settings are not passed on.
    void complete(CopyProperties const& peer, CopyState& state);

private:
    void collect(std::string const& offered, CopyProperties const& peer);
    void add_offer(CopyProperties const& peer, CopyProperties& own) const;

    std::string bytes_, digest_;  // The last complete settings of either node.
    bool offers_ = false;
    std::string wanted_, received_;  // The digest and the beginning of the settings that are on their way.
    std::string taken_;              // The digest of the settings that the engine was last given.
    std::string problem_;
    int failures_ = 0;
    Instant retry_ = forever;
    CopyRole role_ = CopyRole::unknown;
};

}  // namespace clusterd
