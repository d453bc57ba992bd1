// The driver and the readiness check of <virtual-server>: a service in the kernel's IPVS table.
//
// The guard does not remove the service. IPVS takes its packets from the input hook, after the address firewall, so a node without
// a permit forwards nothing. If only the real servers change, the agent host makes a new driver, whose probe adopts the service.
#include "config/text/words.hpp"
#include "resources/balancer/pool_watch.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/common/status_watch.hpp"

#include <sys/utsname.h>
#include <algorithm>
#include <fstream>

namespace clusterd {
namespace {

class VirtualServerDriver final : public Driver {
public:
    VirtualServerDriver(ResourceSpec const& resource, DriverContext context)
        : resource_(resource), context_(std::move(context)), configured_(resource) {}

    DriverOutcome probe(Instant /*deadline*/) override {
        auto const present = ipvs::find_service(configured_.id());
        if (!present) return {ResourceState::unknown, present.error()};
        if (!*present) {
            halt_watch();
            return {ResourceState::offline, {}};
        }
        if (watch_ && watch_->is_active()) return {ResourceState::online, {}};
        ServerPool pool = configured_;
        pool.adopt(**present);
        return watch(std::move(pool));
    }

    // All real servers count as up until their first check, so that clients need not wait for the checks after a failover.
    DriverOutcome start(Instant deadline) override {
        halt_watch();
        if (auto const loaded = load_module(deadline); !loaded) return {ResourceState::failed, loaded.error(), false};
        auto const present = ipvs::find_service(configured_.id());
        if (!present) return {ResourceState::failed, present.error()};
        if (auto const updated = ipvs::update_service(configured_.id(), *present, configured_.wanted()); !updated)
            return {ResourceState::failed, updated.error()};
        return watch(configured_);
    }

    DriverOutcome stop(Instant /*deadline*/) override {
        halt_watch();
        if (auto const removed = ipvs::remove_service(configured_.id()); !removed) return {ResourceState::failed, removed.error()};
        auto const end_commands = [this] {
            return end_processes(context_.guard, resource_.name, [](std::string const& why) { return why; });
        };
        auto const runs_command = [](ServerPool::Server const& server) { return server.check && server.check->type == "command"; };
        if (watch_ && std::ranges::any_of(configured_.servers(), runs_command)) {
            end_commands();
            watch_.reset();  // A check may have started its command just now.
        }
        return end_commands();
    }

private:
    void halt_watch() {
        if (watch_) watch_->halt();
    }

    // The previous watch may still wait for a server that does not respond, and that must not delay the start.
    DriverOutcome watch(ServerPool pool) {
        previous_watch_ = std::move(watch_);
        watch_ = std::make_unique<PoolWatch>(resource_, std::move(pool), context_);
        return {ResourceState::online, {}};
    }

    // The kernel loads the schedulers on demand, but not IPVS itself.
    Result<Done> load_module(Instant deadline) {
        auto const available = ipvs::is_available();
        if (!available) return available.failure();
        if (*available) return Done{};
        OneShot command(context_.guard, context_.events);
        auto const result = command.run(resource_.name, "start", {"modprobe", "ip_vs"}, {}, before_deadline(deadline));
        drop_empty_cgroup(context_.guard, resource_.name);
        if (result.succeeded()) return Done{};
        return Error{"the kernel module ip_vs cannot be loaded; use a kernel with IPVS, and check that 'modprobe ip_vs' works: " +
                     result.error + result.output};
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    ServerPool const configured_;
    std::unique_ptr<PoolWatch> previous_watch_, watch_;
};

bool has_ipvs_module() {
    utsname system{};
    uname(&system);
    std::ifstream modules(std::string("/lib/modules/") + system.release + "/modules.dep");
    for (std::string line; std::getline(modules, line);)
        if (line.find("/ip_vs.ko") != std::string::npos) return true;
    return false;
}

}  // namespace

DriverPtr make_virtual_server_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<VirtualServerDriver>(resource, std::move(context));
}

void check_virtual_server_readiness(ReadinessCheck& check) {
    if (auto const available = ipvs::is_available(); available && !*available) {
        if (has_ipvs_module())
            check.require_program("modprobe", "kmod");
        else
            check.fail("the kernel has no IPVS (module ip_vs)", "install a kernel with IPVS, such as the distribution's kernel");
    }
    ServerPool const pool(check.resource);
    std::string const setting = pool.id().endpoint.address.v6 ? "net/ipv6/conf/all/forwarding" : "net/ipv4/ip_forward";
    if (check.attribute("method") == "nat" && read_inspected_file("/proc/sys/" + setting) == "0\n")
        check.doubt("IP forwarding is disabled, so the replies of the real servers would not reach the clients",
                    "run 'sysctl " + setting + "=1', and add the setting to /etc/sysctl.d");
    for (ServerPool::Server const& server : pool.servers()) {
        if (!server.check || server.check->type != "command") continue;
        auto const words = split_words(server.check->attributes.at("command"));
        if (words && !words->empty() && find_program(words->front()).empty())
            return check.fail("the check's program " + words->front() + " is missing or not executable",
                              "install the program as on the other node");
    }
}

}  // namespace clusterd
