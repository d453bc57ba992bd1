#include "clusterd/programs/worker/farewell/run.hpp"

#include "clusterd/adapters/link/link.hpp"
#include "clusterd/adapters/quorum/quorum.hpp"
#include "clusterd/adapters/quorum/witness.hpp"
#include "clusterd/adapters/store/store.hpp"
#include "clusterd/core/membership/farewell.hpp"
#include "clusterd/platform/loop/loop_asio.hpp"
#include "clusterd/platform/net/routes.hpp"
#include "clusterd/platform/os/key_file.hpp"
#include "clusterd/programs/worker/configuration/config_reader.hpp"
#include "clusterd/programs/worker/farewell/remains.hpp"
#include "clusterd/programs/worker/history/log.hpp"
#include "config/node_name.hpp"

#include <fcntl.h>
#include <sodium.h>
#include <cstdlib>
#include <filesystem>

namespace clusterd {
namespace {

Result<ConfigPtr> parse_stored(std::string xml) {
    return make_config(std::move(xml), "the stored configuration", Standing::counts);
}

class FarewellProcess {
public:
    explicit FarewellProcess(WorkerOptions options) : options_(std::move(options)) {}

    [[noreturn]] void run() {
        auto const keys = load_keys(options_.key);
        if (!keys) give_up(keys.error());
        // The store's lock also proves that the killed worker has ended, and renews the gate no longer.
        auto const store = StateStore::open({.dir = options_.state_dir, .parse_config = parse_stored}, *loop_);
        if (!store) give_up(store.error());
        net::remove_local_routes();
        Farewell::Start const start = verify((*store)->loaded());
        farewell_ = std::make_unique<Farewell>(start, loop_->now());
        if (farewell_->progress() == Farewell::Progress::refused) give_up("this node or the third vote has no vote");
        open_disk_and_links(start, *keys);
        step(event::Tick{});
        loop_->run();
        give_up("the event loop has ended");
    }

private:
    Farewell::Start verify(StateStore::Loaded const& loaded) {
        if (!loaded.decision) give_up("this node has no stored state");
        Spec const& spec = loaded.decision->config->spec;
        auto const self = node_for_host_name(spec, options_.node);
        if (!self) give_up("the configuration has no node " + options_.node);
        if (!spec.quorum_disk) give_up("the cluster has no quorum disk or witness");
        if (ResourceSpec const* const resource = unverifiable_resource(*loaded.decision))
            give_up("the resource " + resource->name + " is in maintenance, is replicated or needs fencing");
        Instant const deadline = loop_->now().mono + std::min<Duration>(spec.timing.permit / 2, std::chrono::seconds(1));
        if (auto const stopped = verify_all_stopped(spec, *self, *loop_, nftables_, deadline); !stopped) give_up(stopped.error());
        Incarnation incarnation = 0;
        while (incarnation == 0) randombytes_buf(&incarnation, sizeof incarnation);
        return {*self, incarnation, loaded.id, loaded.terms, loaded.decision, true};
    }

    void open_disk_and_links(Farewell::Start const& start, KeyRing const& keys) {
        Spec const& spec = start.stored->config->spec;
        Duration const patience = std::max<Duration>(spec.timing.permit, std::chrono::seconds(1));
        QuorumDisk::Options disk{.path = spec.quorum_disk.value_or(""),
                                 .cluster = spec.cluster,
                                 .self = start.self,
                                 .key = keys.key,
                                 .lock_dir = options_.state_dir,
                                 .parse_config = parse_stored,
                                 .on_event = [this](Event const& event) { step(event); },
                                 .opener = disk_or_witness({spec.witness, start.self, patience}),
                                 .io_program = std::filesystem::read_symlink("/proc/self/exe").replace_filename("clusterd-disk")};
        disk_ = std::make_unique<QuorumDisk>(std::move(disk), *loop_);
        disk_->set_expected_uuid(start.stored->cluster);
        if (keys.two()) disk_->use_keys(keys, [](Result<Done> const&) {});
        auto const heard = [this](Heartbeat const& heartbeat, int link) { step(event::HeartbeatReceived{heartbeat, link}); };
        links_ = std::make_unique<Links>(*loop_, spec, start.self, keys.key, Links::Callbacks{.heartbeat = heard});
        links_->use_keys(keys);
    }

    void step(Event const& event) {
        for (Effect const& effect : farewell_->step(loop_->now(), event)) {
            if (auto const* read = std::get_if<effect::DiskRead>(&effect)) disk_->read(read->id);
            if (auto const* cycle = std::get_if<effect::DiskCycle>(&effect)) disk_->cycle(cycle->id, cycle->mine);
            if (auto const* send = std::get_if<effect::SendHeartbeat>(&effect)) links_->send(send->heartbeat);
        }
        if (farewell_->is_over(loop_->now())) report_result();
        timer_ = loop_->at(farewell_->next_wakeup(), [this] { loop_->post([this] { step(event::Tick{}); }); });
    }

    [[noreturn]] void report_result() const {
        std::string const recorded =
            "the clean-up has verified that all resources are stopped, and has recorded that on the third vote";
        if (farewell_->progress() == Farewell::Progress::peer_knows)
            finish("info", recorded + ". The other node can take over at once");
        if (farewell_->progress() == Farewell::Progress::marked) finish("info", recorded + ". The other node did not respond");
        std::string const problem = disk_->health().message;
        give_up(problem.empty() ? "the third vote did not confirm the write in time" : "the third vote cannot be used: " + problem);
    }

    [[noreturn]] void give_up(std::string const& why) const {
        finish("warning", "the clean-up cannot let the other node take over early, because " + why);
    }

    // No destructor runs, because a thread may be waiting for the disk.
    [[noreturn]] void finish(std::string severity, std::string message) const {
        Log(options_.log_format)
            .write({.id = options_.node + "-clean-up",
                    .time_ms = loop_->now().wall_ms,
                    .node = options_.node,
                    .severity = std::move(severity),
                    .message = std::move(message)});
        std::_Exit(0);
    }

    WorkerOptions options_;
    std::unique_ptr<AsioLoop> loop_ = make_loop();
    gate::Netlink nftables_;
    std::unique_ptr<Farewell> farewell_;
    std::unique_ptr<QuorumDisk> disk_;
    std::unique_ptr<Links> links_;
    Loop::HandlePtr timer_;
};

}  // namespace

void run_farewell(WorkerOptions const& options, int lock_fd) {
    fcntl(lock_fd, F_SETFD, FD_CLOEXEC);  // A disk process that hangs must not keep the next clusterd from starting.
    FarewellProcess(options).run();
}

}  // namespace clusterd
