// What clusterd needs from one kind of replicating server. ReplicatedDriver calls these methods one at a time.
//
// The core decides when each call is safe (docs/internals/replication.md). An engine only has to keep the promises stated here.
// A new agent host creates a new engine beside a server that is already running, so an engine must be able to find everything
// out again. Before its first change of a setting, it ends whatever its predecessor may still have pending in the server.
//
// A copy is `foreign` if its directory has content and the engine cannot show that only clusterd's server has written to it: data
// from before the resource existed, a restored backup (even one that contains clusterd's own files), or the work of a server that
// somebody else started. The engine finds that out from the files, in look() while the server is stopped and again in start(), so
// no state shows changed data under the old id. The flag is stored with the data, and only claim_copy() clears it. A foreign copy
// gets a new id. It keeps its id only if it was the primary and its log provably continues with every foreign write, so that a
// replica would receive them all. Copies that version 0.2.0 wrote are not foreign.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "clusterd/core/model/result.hpp"
#include "resources/replication/comparison.hpp"
#include "resources/replication/damage.hpp"

namespace clusterd {

struct ForeignServer {
    int pid = 0;          // It is 0 if there is no such server.
    int stop_signal = 0;  // It causes a clean shutdown.
};

// Names and values of the engine's choice. They may be secret, and are limited to 1 MiB in all.
using SharedSettings = std::map<std::string, std::string>;

// An attribute with sentences that say why the copy is preserved. If a replica that is not foreign has it, the driver stops the
// server and makes the copy foreign.
inline constexpr char const* copy_disputed_key = "disputed";
inline constexpr char const* ahead_of_primary_text = "It has received writes that the primary no longer has in its log.";

struct CopyProgress {
    std::string directory = {};  // The data directory. It is empty while it is unknown.
    unsigned owner = 0;          // The id of the server's user.
    std::uint64_t changes = 0;   // A number that changes with the data, and stays the same on an idle server.
    std::uint64_t applied = 0;   // A replica has applied the log up to this offset.
    // A text that changes whenever a client may have changed the shared settings. It is empty if the engine cannot tell.
    std::string orders = {};
    bool withholds_proof = false;  // A replica is still looking for changes that have bypassed the log.
    bool commits_wait = false;     // The primary is set to wait for the replica.
};

// A setting in the server's own files, which an attribute overrules.
struct OverruledSetting {
    std::string name, value, attribute;
    std::string in_effect = {};
};

using TestWrite = std::function<Result<Done>(Instant deadline)>;

class Engine {
public:
    virtual ~Engine() = default;

    // Reads the state, about ten times a second. It fills in the id, `has_data`, `foreign` and the port even while the server is
    // stopped. The driver adds `final_position`, `foreign_server`, `commits_blocked` and `takes_orders`. It fails only if a server
    // that has finished starting does not answer.
    virtual Result<CopyState> look(Instant deadline) = 0;

    // What the last look() has found beyond the state.
    virtual CopyProgress progress() const = 0;
    // The last look() has failed only because the server does not accept clusterd's login.
    virtual bool refuses_login() { return false; }
    // The last look() has failed because the server makes clusterd wait for a lock that a client holds.
    virtual bool waits_for_lock() { return false; }
    // These two are called while the server runs. The clues are those that its log has gained since the last call.
    virtual Clues new_clues() { return {}; }
    virtual DamageSearch damage_search() const { return {}; }
    // It is called after start().
    virtual std::vector<OverruledSetting> overruled_settings() { return {}; }
    // The function adds something to the primary's log that changes no data. It runs in a thread that may outlive the engine.
    virtual TestWrite test_write() const = 0;

    // Starts the server read-only and following nobody. It returns at once; look() reports the progress.
    virtual Result<Done> start(Instant deadline) = 0;
    // Stops a server that is not the primary, or a rebuild. A clean stop keeps the copy's id.
    virtual Result<Done> stop(Instant deadline) = 0;
    // Makes the replica follow the peer. If that would need a change of the data, look() sets `needs_rebuild` instead.
    virtual Result<Done> follow(Instant deadline) = 0;
    // When this returns, nothing more is received from the peer. Everything that was received is kept.
    virtual Result<Done> unfollow(Instant deadline) = 0;
    // Begins to rewind or replace the data, and returns at once. The id is dropped first, and a new one is drawn last. The old
    // data stays intact until the rebuild has succeeded, or is first marked durably as incomplete (core/model/copy_work.hpp).
    virtual Result<Done> rejoin(Instant deadline) = 0;
    // Like rejoin(), but nothing of the old data is reused, so the result equals the primary whatever the old data was. It may be
    // called while the server is stopped, or is a replica that follows nobody. If it cannot work, look() gives the cause in the
    // attribute "no-rebuild". With `sets_aside`, the old data stays whole in folder_of_old_copies(), under a name that ends with
    // `differing_suffix`.
    virtual Result<Done> replace(bool sets_aside, Instant deadline) = 0;
    virtual std::string folder_of_old_copies() const = 0;

    // Applies everything that was received, and makes the server writable. From the first write on, commits wait for the replica
    // if and only if `waiting` is set.
    virtual Result<Done> promote(bool waiting, Instant deadline) = 0;
    // Returns only when the setting is in effect for every later commit. Turning it off releases the commits that wait.
    virtual Result<Done> set_waiting(bool waiting, Instant deadline) = 0;
    // Ends all writes, lets the replica receive them, and returns the position that the replica must reach. Afterwards the server
    // is stopped, or is a replica that follows nobody. It is also called after a promotion that failed or was interrupted.
    virtual Result<LogPosition> demote(Instant deadline) = 0;

    // Makes the running server use its configuration files. An error names what the server rejects. It may still be starting.
    virtual Result<Done> reload(Instant /*deadline*/) { return Error{"this server reads its configuration only when it starts"}; }
    // The primary's settings that must hold after a failover, without those that clusterd or the node owns. They are read every
    // second and before a demotion. After an error, the replica keeps the settings that it has.
    virtual Result<SharedSettings> shared_settings(Instant /*deadline*/) { return SharedSettings{}; }
    // Gives the replica the primary's settings, and removes those that the primary lacks. It is called after each change, start and
    // reload, and also for a stopped server that cannot start. The status shows an error, which must therefore contain no value.
    virtual Result<Done> take_settings(SharedSettings const& /*settings*/, Instant /*deadline*/) { return Done{}; }

    // A server that somebody else has started on the data. This is called only while the resource's own server is stopped.
    virtual ForeignServer foreign_server() { return {}; }
    // That server is about to be shut down, and must not lose data by that. After an error, it is left running.
    virtual Result<Done> before_foreign_stop(Instant /*deadline*/) { return Done{}; }
    // That server has been stopped, and may have changed the data. Returns sentences for the operator about those changes.
    virtual Result<std::string> after_foreign_server() { return std::string(); }
    // The copy must lose its id, and become foreign. The server is stopped, or is about to be.
    virtual void distrust_copy() = 0;
    // Clears `foreign`, and keeps the id. It is called just before a foreign copy is promoted or replaced.
    virtual Result<Done> claim_copy() = 0;

    // Prepares this node's half of `clusterctl copy verify`. It returns at once. The server is the primary or a replica.
    virtual Result<DigestJob> digest_job() = 0;
    // The copies were found to be equal, so this one is not `unverified`.
    virtual void note_verified() {}

    // All processes of the resource are about to be killed. The engine ends its own background work.
    virtual void abandon() {}
};

}  // namespace clusterd
