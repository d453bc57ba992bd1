// The cluster as the permanent console reaches it. A call that needs root goes to a privileged helper, with the user's password.
#pragma once

#include "clusterd/programs/console/cluster/cluster.hpp"

namespace clusterd::console {

// The network-facing side. It decides nothing that the helper relies on.
class AdministeredCluster final : public Cluster {
public:
    AdministeredCluster(Cluster& unprivileged, std::string helper_socket)
        : unprivileged_(unprivileged), helper_socket_(std::move(helper_socket)) {}

    Answer call(Identity const& identity, Call const& call) override;

private:
    Answer ask_helper(Identity const& identity, Call const& call) const;

    Cluster& unprivileged_;
    std::string const helper_socket_;
};

// The refusal of a request that needs root, if the user is no administrator or has still to give the password.
std::optional<Answer> refusal_of_root_request(Identity const& identity);

// The helper's side, after clusterd-login has verified `user`: performs the one call that arrives on `line`, and logs it.
void perform_for_administrator(int line, Cluster& cluster, std::string const& user);

}  // namespace clusterd::console
