// Runs real duties beside the real core of a simulated pair. The test moves the time, and answers the jobs.
#pragma once

#include "clusterd/adapters/hosts/hosts.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/programs/worker/duties/duties.hpp"
#include "clusterd/programs/worker/event_queue.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/standby/machine_changes.hpp"
#include "tests/unit/core/pair.hpp"
#include "tests/unit/quorum/queue_loop.hpp"
#include "tests/unit/quorum/support.hpp"
#include "tests/unit/worker/still_loop.hpp"

#include <set>

namespace clusterd::test {

// Work that is posted, also by another thread, waits until the test runs it.
class DutyLoop final : public StillLoop {
public:
    void post(std::function<void()> work) override { posted.post(std::move(work)); }
    Now now() const override {
        Instant const mono = StillLoop::now().mono;
        return {mono, 1'000'000 + to_ms(mono - Instant{}), 0};
    }
    void run_posted() {
        posted.run_until([this] { return posted.waiting() == 0; });
    }
    QueueLoop posted;
};

// A job that the test does not answer is lost: not even its timeout ends it.
class ScriptedJobs final : public Jobs {
public:
    struct Started {
        std::string name, line;
        std::function<void(Result<std::string>)> done;
        std::weak_ptr<void> owner;
    };

    std::unique_ptr<Job> start(std::string const& name, Job::Callbacks /*callbacks*/) override {
        return run(name, "", {}, [](Result<std::string> const&) {});
    }
    std::unique_ptr<Job> run_sharing(int /*shared*/, std::string const& name, std::string_view line, Duration /*patience*/,
                                     std::function<void(Result<std::string>)> done) override {
        struct Owner : Job {
            void send(std::string_view /*line*/) override {}
            std::shared_ptr<int> life = std::make_shared<int>();
        };
        auto job = std::make_unique<Owner>();
        waiting.push_back({name, std::string(line), std::move(done), job->life});
        return job;
    }
    // Ends the oldest job.
    void answer(Result<std::string> result) {
        Started const job = std::move(waiting.front());
        waiting.pop_front();
        if (!job.owner.expired()) job.done(std::move(result));
    }

    std::deque<Started> waiting;
};

class DutyFixture {
public:
    static constexpr NodeIndex self = NodeIndex::a;

    // `names` are those of all_duties(). The duties run on alpha.
    DutyFixture(ConfigPtr config, std::set<std::string_view> const& names) : pair(std::move(config)) {
        for (DutyEntry const& entry : all_duties())
            if (names.contains(entry.name))
                duties.add(std::string(entry.name), [&](DutyPost& post) { return entry.make(context, post); });
        queue.start();
        duties.take(duty_message({.kind = DutyKind::hello}, {}));  // The peer answers nothing.
        follow_core();
    }

    Node const& node() { return *pair.c.machine(self).node; }
    void follow_core() {
        duties.after_step(node().config(), node().decision());
        pass(std::chrono::milliseconds(20));
    }
    void pass(Duration time) {
        constexpr Duration slice = std::chrono::milliseconds(10);
        for (loop.run_posted(); time > Duration{0}; time -= slice) {
            loop.pass(std::min(time, slice));
            loop.run_posted();
        }
    }
    // The events of that kind that the core would have got.
    template <class Kind>
    std::vector<Kind> passed() const {
        std::vector<Kind> found;
        for (Event const& event : events)
            if (auto const* const each = std::get_if<Kind>(&event)) found.push_back(*each);
        return found;
    }

private:
    struct IdleGuard : GuardClient {};
    struct IdleInspections final : Inspections {
        IdleInspections(Loop& loop, Scheduler& scheduler) : machine(loop, scheduler) {}
        MachineChanges& changes() override { return machine; }
        void look() override {}
        void look_on_both() override {}
        Readinesses both() const override { return {}; }
        MachineChanges machine;
    };

    std::unique_ptr<StateStore> open_store() {
        auto opened = StateStore::open({.dir = options_.state_dir, .parse_config = {}, .on_persisted = {}, .sync = {}}, loop);
        if (!opened) throw std::runtime_error(opened.error());
        return std::move(*opened);
    }
    WorkerOptions options_in_directory() const {
        WorkerOptions options;
        options.state_dir = directory_ / "state";
        options.run_dir = directory_ / "run";
        return options;
    }

    TempDir directory_;
    WorkerOptions options_ = options_in_directory();

public:
    sim::Pair pair;
    DutyLoop loop;
    ScriptedJobs jobs;
    std::vector<Event> events;
    std::vector<effect::CommandUpdate> told;
    std::vector<std::string> sent_to_peer;

private:
    PeerMessages peer_{{.is_up = [] { return true; }, .send = [this](std::string_view line) { sent_to_peer.emplace_back(line); }}};
    std::unique_ptr<StateStore> store_ = open_store();
    metrics::Counts counts_;
    EventRecorder recorder_{loop,
                            "alpha",
                            options_,
                            *store_,
                            counts_,
                            peer_,
                            {.recorded = [](EventRecord const&) {}, .send_alert = {}, .alert_hangs = {}}};
    IdleGuard guard_;
    Hosts hosts_{loop, guard_, {}};
    Scheduler scheduler_{loop};
    IdleInspections inspections_{loop, scheduler_};

public:
    EventQueue queue{loop,
                     {.step =
                          [this](Event const& event) {
                              duties.see(event);
                              if (!std::holds_alternative<event::Tick>(event) && !std::holds_alternative<event::Measured>(event))
                                  events.push_back(event);
                          },
                      .next_wakeup = [] { return forever; },
                      .timer_delayed = [](Duration) {},
                      .is_withheld = [this](Event const& event, std::size_t offered) { return duties.withholds(event, offered); }}};
    DutyContext context{.self = self,
                        .loop = loop,
                        .node = node(),
                        .paths = {options_.state_dir, options_.run_dir, ""},
                        .recorder = recorder_,
                        .hosts = hosts_,
                        .guard = guard_,
                        .standby = inspections_,
                        .jobs = jobs,
                        .scheduler = scheduler_,
                        .status = [this] { return node().status({pair.c.clock(self), 0, 0}); },
                        .readiness = [] { return Readinesses{Readiness{}, Readiness{}}; },
                        .order = [this](Event event) { queue.dispatch(std::move(event)); },
                        .tell = [this](effect::CommandUpdate const& update) { told.push_back(update); },
                        .key_file_text = {},
                        .is_system_service = true};
    Duties duties{loop, self, {"alpha", "beta"}, peer_, [this](Event event, std::size_t offered) {
                      queue.dispatch(std::move(event), offered);
                  }};
};

}  // namespace clusterd::test
