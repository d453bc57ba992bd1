// The driver and the readiness check of <zfs>. The guard cannot end a pool, so validation requires a protection from outside.
#include "clusterd/platform/os/mount_table.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/common/tool_driver.hpp"
#include "resources/common/tool_records.hpp"
#include "resources/storage/fstab.hpp"
#include "resources/volumes/mount_users.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <thread>

namespace clusterd {
namespace {

constexpr Duration pool_query_timeout = std::chrono::seconds(30);
constexpr Duration pool_users_grace = std::chrono::seconds(2);
constexpr Duration pool_export_patience = std::chrono::seconds(10);
constexpr auto pool_export_pause = std::chrono::milliseconds(200);

// Empty if the pool is not imported.
Result<std::string> read_pool_health(ToolRunner const& tool, std::string const& pool) {
    auto const output = tool({"zpool", "list", "-H", "-o", "name,health"});
    if (!output) return output.failure();
    auto const rows = tool_records(*output, '\t', pool, 2);
    return rows.empty() ? std::string() : rows.front()[1];
}

std::vector<std::string> dataset_mount_points(std::string const& pool) {
    std::vector<std::string> points;
    auto const mounts = os::read_mount_table();
    if (!mounts) return points;
    for (os::MountEntry const& mount : *mounts)
        if ((mount.type == "zfs" || mount.type.starts_with("fuse")) && (mount.source + "/").starts_with(pool + "/"))
            points.push_back(mount.mount_point);
    return points;
}

bool is_system_pool(std::string const& pool) {
    return std::ranges::any_of(dataset_mount_points(pool), is_system_directory);
}

std::vector<std::string> zpool_import_command(ResourceSpec const& resource) {
    std::vector<std::string> argv{"zpool", "import"};
    std::string const directory = Attributes(resource.attributes).text("device-directory");
    if (!directory.empty()) argv.insert(argv.end(), {"-d", directory});
    return argv;
}

constexpr char const* pool_holds_the_system = "a pool of this name holds this node's own system";

class ZfsDriver final : public ToolDriver {
public:
    ZfsDriver(ResourceSpec const& spec, DriverContext context)
        : ToolDriver(spec, std::move(context), "zfs " + spec.name), pool_(attributes().text("pool")) {}
    ~ZfsDriver() override { unwatch(); }

    DriverOutcome probe(Instant deadline) override {
        unwatch();
        auto const health = health_of_own_pool(deadline);
        if (!health) return unknown(health.error());
        return health->empty() ? offline() : watch_if_usable(*health);
    }

    DriverOutcome start(Instant deadline) override {
        unwatch();
        if (is_system_pool(pool_)) return failed(std::string(pool_holds_the_system) + "; use a pool with another name", false);
        auto health = read_pool_health(status_tools(deadline), pool_);
        if (health && health->empty()) {
            // The old owner may have died without an export. Without a cache file, this node does not import the pool at boot.
            std::vector<std::string> argv = zpool_import_command(resource());
            argv.insert(argv.end(), {"-f", "-o", "cachefile=none", pool_});
            if (auto const imported = run("start", argv, deadline); !imported) return failed(imported.error());
            health = read_pool_health(status_tools(deadline), pool_);
        }
        return health ? watch_if_usable(*health) : failed(health.error());
    }

    DriverOutcome stop(Instant deadline) override { return export_pool(deadline, pool_users_grace); }
    DriverOutcome kill(Instant deadline) override { return export_pool(deadline, Duration{}); }

    std::string obstacle(Instant /*deadline*/) override { return {}; }  // Any guard will do.

private:
    // No pool is imported on a node where ZFS is not installed or does not run.
    Result<std::string> health_of_own_pool(Instant deadline) const {
        if (is_system_pool(pool_)) return std::string();
        auto health = read_pool_health(status_tools(deadline), pool_);
        bool const may_be_imported = access(("/proc/spl/kstat/zfs/" + pool_).c_str(), F_OK) == 0 || fuse_daemon_runs();
        if (!health && !may_be_imported && dataset_mount_points(pool_).empty()) return std::string();
        return health;
    }

    static bool fuse_daemon_runs() { return access("/run/zfs-fuse.pid", F_OK) == 0; }

    DriverOutcome judge(std::string const& health) const {
        if (health == "ONLINE" || health == "DEGRADED") return still_online();
        if (health.empty()) return failed("the pool " + pool_ + " was exported outside the cluster");
        return failed(fmt::format("the pool {0} is {1}; see zpool status {0}", pool_, health));
    }

    DriverOutcome watch_if_usable(std::string const& health) {
        if (DriverOutcome outcome = judge(health); outcome.state != ResourceState::online) return outcome;
        return online(attributes().duration("check-every", std::chrono::seconds(5)), [this](OneShot& shot) {
            auto const now = read_pool_health(
                [&](std::vector<std::string> argv) {
                    return run_with(shot, "status", std::move(argv), boot_now() + pool_query_timeout);
                },
                pool_);
            return now ? judge(*now) : unknown(now.error());
        });
    }

    DriverOutcome export_pool(Instant deadline, Duration grace) {
        unwatch();
        kill_leftover_tools();
        Instant const began = boot_now();
        for (std::string error;;) {
            auto const health = health_of_own_pool(deadline);
            if (!health) return unknown(health.error());
            if (health->empty()) return offline();
            bool const out_of_time = boot_now() > std::min(began + pool_export_patience, deadline - pool_users_grace);
            if (!error.empty() && out_of_time) return failed(error);
            auto const exported = run("stop", {"zpool", "export", pool_}, deadline);
            error = exported ? "the pool is still imported after zpool export" : exported.error();
            if (exported) continue;
            for (std::string const& point : dataset_mount_points(pool_))
                signal_mount_users(point, boot_now() < began + grace ? SIGTERM : SIGKILL);
            std::this_thread::sleep_for(pool_export_pause);
        }
    }

    std::string const pool_;
};

}  // namespace

DriverPtr make_zfs_driver(ResourceSpec const& resource, DriverContext context) {
    os::load_mount_library();
    return std::make_unique<ZfsDriver>(resource, std::move(context));
}

void check_zfs_readiness(ReadinessCheck& check) {
    check.require_program("zpool", "zfsutils-linux");
    if (!check.found.lacks.empty()) return;
    std::string const pool = check.attribute("pool");
    if (is_system_pool(pool)) return check.fail(pool_holds_the_system, "use a pool with another name");
    auto const health = read_pool_health(inspecting_tools(), pool);
    if (!health) return check.fail(health.error(), "check that the ZFS module is built for the running kernel and is loaded");
    if (!health->empty())
        return check.doubt("the pool " + pool + " is imported on this node, outside the cluster", "zpool export " + pool);
    // Without the name of a pool, this command only reads the labels of the disks.
    auto const importable = run_for_inspection(zpool_import_command(check.resource));
    auto const rows = tool_records(importable.exit_code == 0 ? importable.output : "", ':', "pool", 2);
    if (check.request.provided || std::ranges::any_of(rows, [&pool](ToolRecord const& row) { return row[1] == pool; })) return;
    if (importable.exit_code < 0)
        return check.fail("zpool could not read the disks in time", "check the node's load, and see dmesg for disk errors");
    check.fail("the pool " + pool + " is not visible on this node",
               "check the connection to the disks and the attribute 'device-directory'; see zpool import");
}

}  // namespace clusterd
