// The steps of setup that keep the service's configuration equal on both nodes. All of them throw Stop if they fail.
#pragma once

#include "clusterd/programs/clusterctl/setup/session.hpp"

namespace clusterd::tool::setup {

machine::FirstCopy plan_copy_between(Machine& from, Machine& to, machine::ProposalOrder const& order,
                                     std::vector<FilesSpec> const& existing);
// Sets Plan::copy, and changes nothing.
void plan_file_copies(Session& session);
// Before clusterd starts: lets the peer restore its files if setup is undone.
void save_peer_files(Session& session);
// After clusterd has started.
void make_first_copy(Session& session);

// The helper's side. It takes a machine::ProposalOrder, and returns a machine::Proposal.
std::string find_service_files(std::string const& json);

}  // namespace clusterd::tool::setup
