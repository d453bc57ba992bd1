// DRBD 9 promotes a disk that has not met its peer since it was attached only after it has twice waited for the timeout of a
// ping. The cluster has already marked that peer's half, so the timeout is lowered for the moment of the promotion.
#pragma once

#include "clusterd/platform/machine/drbd_module.hpp"
#include "resources/storage/drbd_commands.hpp"

#include <functional>
#include <utility>

namespace clusterd {

class LonePromotion {
public:
    using Run = std::function<void(std::vector<std::string>)>;

    LonePromotion(std::string mirror, MirrorState const& state, Run run)
        : mirror_(std::move(mirror)),
          run_(std::move(run)),
          would_wait_(state.disk == "Consistent" && state.connection != "Connected" && machine::runs_drbd_9()) {
        if (would_wait_) run_(drbdadm_command(mirror_, {"--", "--ping-timeout=1", "net-options"}));
    }
    ~LonePromotion() {
        if (would_wait_) run_(drbdadm_command(mirror_, {"net-options"}));
    }
    LonePromotion(LonePromotion const&) = delete;
    LonePromotion& operator=(LonePromotion const&) = delete;

private:
    std::string const mirror_;
    Run const run_;
    bool const would_wait_;
};

}  // namespace clusterd
