// Finds the files that a new resource needs on both nodes. All functions block.
#pragma once

#include "clusterd/wire/machine_facts.hpp"

namespace clusterd::machine {

Proposal propose_files(ProposalOrder const& order);

inline constexpr char const* samba_include_line = "include = /run/samba/clusterd.conf";

// Adds that line to smb.conf, unless Samba's configuration has it.
Result<Done> include_cluster_shares();

// ListedFile::digest of a file or link, or an empty text if it is missing.
std::string listed_digest(std::string const& path);

}  // namespace clusterd::machine
