// The catalogue of reasons. Each entry is
//
//   REASON(identifier, "names of the fields", "The message, with {name} for a field.", "What it means.", "What to do.")
//
// The identifier, with hyphens for underscores, is the code in JSON, in the journal and for `clusterctl explain`. Never rename one
// that was released. The three texts may be reworded at any time, because no logic depends on them.
#include "clusterd/core/model/catalogue/adapters.inc"
#include "clusterd/core/model/catalogue/commands.inc"
#include "clusterd/core/model/catalogue/copies.inc"
#include "clusterd/core/model/catalogue/group_checks.inc"
#include "clusterd/core/model/catalogue/holds.inc"
#include "clusterd/core/model/catalogue/live_changes.inc"
#include "clusterd/core/model/catalogue/membership.inc"
#include "clusterd/core/model/catalogue/node.inc"
#include "clusterd/core/model/catalogue/placement.inc"
#include "clusterd/core/model/catalogue/precautions.inc"
#include "clusterd/core/model/catalogue/reconciler.inc"
#include "clusterd/core/model/catalogue/ride_through.inc"
#include "clusterd/core/model/catalogue/tiebreakers.inc"
#include "clusterd/core/model/catalogue/worker.inc"
