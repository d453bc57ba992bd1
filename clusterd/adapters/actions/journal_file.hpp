// The journals' files, and the locks that show whether a procedure's runner is alive. All functions throw Stop if they fail.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

namespace clusterd::procedures {

JournalStorage journal_files(std::string const& directory);
// A directory for copies that the inverses need. It is deleted together with the journal.
std::string journal_attachments(std::string const& directory, std::string const& name);

inline constexpr char const* setup_lock = "/etc/clusterd";
std::string cluster_lock(std::string const& socket);
// The lock lasts as long as the descriptor.
UniqueFd take_procedure_lock(std::string const& path);

FindProcedures::Reply find_procedures(std::string const& directory, std::string const& socket);

}  // namespace clusterd::procedures
