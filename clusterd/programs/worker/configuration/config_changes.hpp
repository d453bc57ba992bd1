// Turns a request for another configuration into a command for the core: an operator's `apply`, or the rollback of a configuration
// that was not confirmed. Worker::activate_configuration() does the rest when the core has adopted it.
#pragma once

#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/configuration/config_reader.hpp"
#include "clusterd/programs/worker/configuration/inherited_access.hpp"
#include "clusterd/programs/worker/event_queue.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/peer/mixed_versions.hpp"

#include <functional>
#include <string>

namespace clusterd {

class Duties;

class ConfigChanges {
public:
    struct Uses {
        Loop& loop;
        Node const& node;
        EventQueue& queue;
        EventRecorder& recorder;
        ConfigReader& reader;
        MixedVersions const& versions;
        Duties& duties;
        NodeIndex self;
    };
    ConfigChanges(std::string node_name, Uses uses, std::function<void(effect::CommandUpdate const&)> refused);

    // The command's configuration has only its XML. It is parsed and checked first.
    void apply(Command command);
    // Gives an older pair's configuration the marker of config/defaults_marker.hpp and the former values of
    // config/default_access.hpp, once both nodes are upgraded and joined.
    void complete_stored_text();
    void add_warnings(Status& status) const { inherited_.warn(status); }
    void roll_back(effect::RevertConfiguration const& rollback);

private:
    void parsed(Command command, Result<ConfigPtr> const& config);
    void give(Command command);
    // Gives the command once the servers that the active configuration has adopted can be handed back.
    void give_rollback(Command const& command, std::function<void(Result<std::string> const&)> const& prepared);

    std::string node_name_;
    Uses uses_;
    std::function<void(effect::CommandUpdate const&)> refused_;
    InheritedAccess inherited_;
    Instant next_marking_ = long_ago;
    bool prepares_rollback_ = false;
    Hash failed_rollback_{};  // The configuration for which a failed rollback has been recorded.
};

}  // namespace clusterd
