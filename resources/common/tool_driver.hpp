// The base of the drivers that manage an object outside the guard's cgroups through the object's own tools: a volume, a pool, a
// mount, a container or a virtual machine. It runs the tools through the guard, tells the guard about the object, and watches.
#pragma once

#include "clusterd/platform/guard/client.hpp"
#include "config/attributes.hpp"
#include "resources/common/status_watch.hpp"
#include "resources/driver.hpp"

#include <string>
#include <vector>

namespace clusterd {

// Runs a tool and returns its output. The drivers pass one that uses the guard, and the readiness checks one that does not.
using ToolRunner = std::function<Result<std::string>(std::vector<std::string> argv)>;
Result<std::string> inspect_with_tool(std::vector<std::string> argv, std::vector<std::string> environment = {});
inline ToolRunner inspecting_tools(std::vector<std::string> environment = {}) {
    return [environment = std::move(environment)](std::vector<std::string> argv) {
        return inspect_with_tool(std::move(argv), environment);
    };
}

class ToolDriver : public Driver {
public:
    // Names a guard that is too old to end the object.
    std::string obstacle(Instant deadline) override;

protected:
    // `subject` starts each message, as in "lvm volumes (shared)".
    ToolDriver(ResourceSpec resource, DriverContext context, std::string subject);

    // `kind` is "start", which needs a permit, or "stop" or "status". The tool is killed shortly before the deadline.
    Result<std::string> run(char const* kind, std::vector<std::string> argv, Instant deadline) const;
    Result<std::string> run_with(OneShot& shot, char const* kind, std::vector<std::string> argv, Instant deadline) const;
    struct ToolOutcome {
        Result<std::string> output;
        bool has_finished;  // The tool has succeeded or failed by itself, and was not interrupted.
    };
    ToolOutcome attempt(OneShot& shot, char const* kind, std::vector<std::string> argv, Instant deadline) const;
    OneShot make_shot() const { return {context_.guard, context_.events}; }
    ToolRunner status_tools(Instant deadline) const;

    // A guard that is too old gives an error only for `start` and `found`.
    Result<guard::ObjectStatus> track(guard::ObjectAction action, guard::ObjectKind kind = {}, std::string const& name = {}) const;

    DriverOutcome failed(std::string const& what, bool restart_here = true) const;
    DriverOutcome unknown(std::string const& what) const;
    // Releases the object at the guard, and kills what is left of the resource's tools and of a guest.
    DriverOutcome offline() const;
    // Watches until `look` returns something other than online. A driver whose `look` uses its own members calls unwatch() in its
    // destructor.
    DriverOutcome online(Duration every, std::function<DriverOutcome(OneShot&)> look);
    void unwatch() { watch_.end(); }
    // An earlier agent host may have left a tool running, which would complete its work after the stop.
    void kill_leftover_tools() const;

    ResourceSpec const& resource() const { return resource_; }
    Attributes attributes() const { return Attributes(resource_.attributes); }
    GuardClient& guard_client() const { return context_.guard; }
    void set_environment(std::vector<std::string> environment) { settings_.env = std::move(environment); }

private:
    ResourceSpec const resource_;
    DriverContext const context_;
    std::string const subject_;
    CommandSettings settings_;
    StatusWatch watch_;
};

inline DriverOutcome still_online() {
    return {ResourceState::online, {}, true};
}

}  // namespace clusterd
