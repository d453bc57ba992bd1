// The advice that several findings share, and the commands in the catalogue's advice for each cause.
#pragma once

#include "clusterd/core/model/finding.hpp"

namespace clusterd {

// systemd restarts a daemon that fails, so the last lines of `systemctl status` are about that, and not about the cause.
inline constexpr char failure_log_command[] = "journalctl -t clusterd -b -n 5";

// The catalogue's advice, with the finding's names in place of GROUP, RESOURCE and NODE. A command that lacks a name is no step.
Advice general_advice(Finding const& finding);

// For a node that has quorum, but lacks data that only its lost peer has.
Advice advice_on_lost_data(std::string const& peer);
bool gives_up_peers_data(Finding const& finding);

// It has no full stop. `url` is that of the present witness.
Advice advice_on_new_witness(std::string const& url);

}  // namespace clusterd
