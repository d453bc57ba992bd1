// Chooses and checks the storage for an application's directories, by the rules of `add data`. Failures are thrown as Stop.
#pragma once

#include "clusterd/features/protect/command/plan_output.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"

namespace clusterd::tool::protect {

struct StorageChoice {
    std::string name = {};   // The value of the attribute `storage`.
    std::string mount = {};  // It is empty for copies.
    std::int64_t new_mirror_bytes = 0;
    std::string promise = {};
    std::string place = {};  // Of a new mirror.
    Texts large = {};        // The directories whose originals take a disk, or much space.
    bool grows = false;
};

// Why one of the nodes could not mount a <data> at the path, or an empty text.
std::string obstacle_to_directory(TerminalPair& pair, std::string const& path);

// Whether choose_storage() would give a mirror or a shared filesystem.
bool gets_filesystem(TerminalPair& pair, GroupSpec const* group, std::string desired);

// It changes nothing, and adds notes to the plan. `daemons` is null before the pair runs. If the user accepts copies in place of a
// mirror, that becomes the request.
StorageChoice choose_storage(TerminalPair& pair, DaemonPair* daemons, Spec const& spec, std::string& desired, Facts const& facts,
                             Plan& plan);

// A sentence on how the group's copied data gets the desired storage, or an empty text.
std::string advice_on_copies(Spec const& spec, std::string const& group, std::string const& desired);

// The other node must have its accounts by now.
void require_mappable_accounts(DaemonPair& pair, StorageChoice const& choice, Plan const& plan);

}  // namespace clusterd::tool::protect
