// The agent host's thread, frames and actions. See host.hpp; checks are in checks.cpp.
#include "clusterd/programs/agent/host.hpp"

#include "clusterd/programs/agent/single_line.hpp"
#include "clusterd/programs/agent/alert.hpp"
#include "clusterd/programs/agent/hook.hpp"
#include "clusterd/programs/agent/mail.hpp"
#include "config/types.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/commands/installation.hpp"
#include "clusterd/wire/lack_facts.hpp"

#include <fmt/format.h>

#include <malloc.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>

namespace clusterd {
namespace {

constexpr std::size_t max_threads = 256;  // checks of servers that answer late wait in one each

host::State state_of(DriverOutcome const& o) {
    return {o.state, on_single_line(o.message), o.restart_here, o.obstacle, o.intervention, o.needs_repair};
}

bool keeps_driver(ResourceSpec const& was, ResourceSpec const& is) {
    auto const fixed = [&is](AttributeMap::Map attributes) {
        std::erase_if(attributes, [&is](auto const& attribute) { return on_change_of(is.type, attribute.first) == OnChange::adjust_driver; });
        return attributes;
    };
    return was.type == is.type && (was.attributes == is.attributes || fixed(was.attributes) == fixed(is.attributes));
}

DriverOutcome with_obstacle(DriverOutcome outcome, Driver& driver, ResourceSpec const& resource, Instant deadline) {
    outcome.obstacle = driver.obstacle(deadline);
    bool const stopped = outcome.state == ResourceState::offline || outcome.state == ResourceState::failed;
    if (stopped && outcome.obstacle.empty()) outcome.obstacle = missing_installation(resource, deadline);
    return outcome;
}

// The obstacle may also appear during the start, and is then the cause of its failure. Clients wait for a start, so the
// installation is examined beforehand only if there is a reason to doubt it.
DriverOutcome start_unless_blocked(Driver& driver, ResourceSpec const& resource, bool doubted, bool held, Instant deadline) {
    std::string obstacle = driver.obstacle(deadline);
    if (obstacle.empty() && doubted) obstacle = missing_installation(resource, deadline);
    if (!obstacle.empty()) return {ResourceState::offline, obstacle, false, obstacle};
    DriverOutcome const outcome = held ? driver.start_held(deadline) : driver.start(deadline);
    return outcome.state == ResourceState::online ? outcome : with_obstacle(outcome, driver, resource, deadline);
}

}  // namespace

AgentHost::AgentHost(std::string name, int worker_fd, GuardClient& guard, GuardEvents& events)
    : AgentHost(std::move(name), worker_fd, guard, events, Makers()) {}

AgentHost::AgentHost(std::string name, int worker_fd, GuardClient& guard, GuardEvents& events, Makers makers)
    : name_(std::move(name)),
      worker_fd_(worker_fd),
      guard_(guard),
      events_(events),
      makers_(std::move(makers)),
      permit_end_(std::make_shared<std::atomic<std::int64_t>>(long_ago.ns)),
      pool_(std::make_unique<Pool>(name_, max_threads)) {
    wake_fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    int const size = static_cast<int>(host::max_frame) * 2;
    if (setsockopt(worker_fd_, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size) != 0)
        setsockopt(worker_fd_, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
}

AgentHost::~AgentHost() {
    pool_.reset();
    resources_.clear();  // drivers' threads end while post() still works
    close(worker_fd_);
    close(wake_fd_);
}

void AgentHost::post(std::function<void()> work) {
    {
        std::lock_guard lock(mutex_);
        posted_.push_back(std::move(work));
    }
    std::uint64_t const one = 1;
    [[maybe_unused]] ssize_t const n = write(wake_fd_, &one, sizeof one);  // fails only where a wake-up is pending already
}

void AgentHost::run_posted() {
    std::uint64_t drained = 0;
    [[maybe_unused]] ssize_t const n = read(wake_fd_, &drained, sizeof drained);
    std::vector<std::function<void()>> work;
    {
        std::lock_guard lock(mutex_);
        work.swap(posted_);
    }
    for (auto& w : work) w();
}

void AgentHost::stop() {
    post([this] { ended_ = true; });
}

void AgentHost::run() {
    while (!ended_) {
        Instant const next = run_due_checks();
        if (ended_) return;
        pollfd fds[] = {{worker_fd_, static_cast<short>(outbox_.empty() ? POLLIN : POLLIN | POLLOUT), 0}, {wake_fd_, POLLIN, 0}};
        poll(fds, 2, next == forever ? -1 : ms_left(next));
        if (fds[1].revents) run_posted();
        if (fds[0].revents & POLLOUT) outbox_.flush(worker_fd_);
        if (fds[0].revents & (POLLIN | POLLHUP | POLLERR)) read_frames();
    }
}

void AgentHost::read_frames() {
    static thread_local auto const buffer = std::make_unique_for_overwrite<char[]>(host::max_frame);  // only pages that a frame reaches take memory
    for (;;) {
        iovec part{buffer.get(), host::max_frame};
        msghdr message{};
        message.msg_iov = &part;
        message.msg_iovlen = 1;
        ssize_t const n = recvmsg(worker_fd_, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
        if (n < 0 && errno == EINTR) continue;
        if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) return;
        if (n <= 0) {  // nobody has the other end any more, nor will: worker and guard are gone
            ended_ = true;
            return;
        }
        auto decoded = message.msg_flags & MSG_TRUNC ? Result<host::Message>(Error{"cannot read a message from the clusterd-worker process: the message is too long"})
                                                     : host::decode({buffer.get(), static_cast<std::size_t>(n)});
        if (decoded)
            std::visit([this](auto& m) { on(m); }, *decoded);
        else
            fmt::print(stderr, "cluster-agent {}: {}\n", name_, decoded.error());
        if (ended_) return;
    }
}

// A new worker: what was meant for the old one is void; it is told what is under way and where all stands.
void AgentHost::on(host::Hello const& m) {
    outbox_.clear();
    outbox_.send(worker_fd_, host::Pong{host::knows_seventh_format});
    outbox_.send(worker_fd_, host::Welcome{m.session});
    Instant const now = boot_now();
    for (auto& [name, r] : resources_) {
        if (r.known) outbox_.send(worker_fd_, host::Changed{name, *r.known});
        r.waiting.clear();  // nobody waits for those any more
        if (!r.running) continue;
        Duration const left = r.running->deadline > now ? r.running->deadline - now : Duration{0};
        outbox_.send(worker_fd_, host::Busy{r.running->action.ticket, r.running->action.kind, name, left});
    }
    // Checks run on; the new worker says which it wants.
}

void AgentHost::on(host::Configure& m) {
    Resource& r = resources_[m.resource.name];
    if (makers_.resources) makers_.resources(resources_.size());
    bool const driver_same = r.spec && keeps_driver(*r.spec, m.resource);
    bool const checks_same = driver_same && r.spec->health == m.resource.health;
    if (m.resource.attributes == last_attributes_) m.resource.attributes = last_attributes_;
    last_attributes_ = m.resource.attributes;
    r.spec = std::make_shared<ResourceSpec const>(std::move(m.resource));
    if (!driver_same) {
        r.generation = ++last_id_;
        r.known.reset();
        end_elsewhere(std::move(r.driver));
    } else if (r.driver) {
        r.driver->adjust(*r.spec);
    }
    if (!checks_same && r.checked) {
        stop_checks(r.spec->name);
        start_checks(r);
    }
}

// A driver's end may wait for a thread of its own.
void AgentHost::end_elsewhere(std::shared_ptr<Driver> driver) {
    if (driver) pool_->post([driver = std::move(driver)]() mutable { driver.reset(); });
}

void AgentHost::on(host::Forget const& m) {
    stop_checks(m.resource);
    auto const it = resources_.find(m.resource);
    if (it == resources_.end()) return;
    end_elsewhere(std::move(it->second.driver));
    resources_.erase(it);
}

void AgentHost::on(host::Action const& m) {
    auto const it = resources_.find(m.resource);
    if (it == resources_.end()) {
        outbox_.send(worker_fd_, host::ActionDone{
                                     m.ticket,
                                     m.resource,
                                     {ResourceState::unknown, "resource " + m.resource + " isn't known to this cluster-agent process", true}});
        return;
    }
    it->second.waiting.push_back({m, forever});
    begin_next(it->first, it->second);
}

void AgentHost::on(host::Permit const& m) {
    permit_end_->store(m.end.ns, std::memory_order_relaxed);
}

void AgentHost::on(host::Ping const& m) {
    outbox_.send(worker_fd_, host::Pong{m.id});
}

// Not while an action runs: a start announces by itself, and what stops mustn't.
void AgentHost::on(host::Announce const& m) {
    auto const it = resources_.find(m.resource);
    if (it == resources_.end() || it->second.running || !it->second.driver) return;
    it->second.driver->announce(static_cast<int>(std::min<std::uint32_t>(m.times, 100)));
}

void AgentHost::on(host::Look const& m) {
    auto const it = resources_.find(m.resource);
    if (it == resources_.end() || !looking_.insert(m.resource).second) return;
    pool_->post([this, spec = it->second.spec, request = m.request, detached = context(m.resource, 0)] {
        Inspection found;
        try {
            found = makers_.inspect(*spec, request, &detached);
        } catch (std::exception const& e) {
            found.lacks.push_back({.message = fmt::format("the readiness check failed with an internal error: {}", e.what())});
        }
        malloc_trim(0);  // An inspection reads whole tables of the machine.
        post([this, name = spec->name, found = std::move(found)]() mutable {
            looking_.erase(name);
            auto const r = resources_.find(name);
            host::State const* const known = r != resources_.end() && !r->second.running && r->second.known ? &*r->second.known : nullptr;
            if (found.lacks.empty() && known && (known->state == ResourceState::failed || known->state == ResourceState::unknown))
                found.lacks.push_back({.message = "the resource is not confirmed to be offline on this node: " + known->message, .next = "see 'clusterctl events'"});
            pack_facts_of_lacks(found);
            outbox_.send(worker_fd_, host::Looked{name, std::move(found)});
        });
    });
}

void AgentHost::on(host::Alert const& m) {
    pool_->post([this, m] {
        host::Alerted result;
        try {
            result = m.mail.to.empty() ? host::Alerted{m.ticket, send_alert(m)} : send_mail(m);
        } catch (std::exception const& e) {
            result = {m.ticket, e.what()};
        }
        post([this, result] { outbox_.send(worker_fd_, result); });
    });
}

void AgentHost::on(host::Hook const& m) {
    pool_->post([this, m] {
        post([this, ticket = m.ticket, error = run_hook(m)] { outbox_.send(worker_fd_, host::Alerted{ticket, error}); });
    });
}

void AgentHost::on(host::PeerMacs const& m) {
    std::lock_guard lock(mutex_);
    peer_macs_ = m.macs;
}

void AgentHost::on(host::CopyViewed const& m) {
    std::lock_guard lock(mutex_);
    copy_views_[m.resource] = m.view;
}

DriverContext AgentHost::context(std::string const& name, std::uint64_t generation) {
    return {.guard = guard_,
            .events = events_,
            .changed = [this, name, generation](DriverOutcome outcome) { post([=, this] { changed(name, generation, outcome); }); },
            .may_announce = [end = permit_end_] { return boot_now().ns < end->load(std::memory_order_relaxed); },
            .permit_end = [end = permit_end_] { return Instant{end->load(std::memory_order_relaxed)}; },
            .peer_macs = [this] {
                std::lock_guard lock(mutex_);
                return peer_macs_;
            },
            .report_stray = [this, name](std::string const& message) { post([=, this] { outbox_.send(worker_fd_, host::Stray{name, message}); }); },
            .copy_observed = [this, name, generation](Instant sampled, CopyState const& state) {
                post([=, this] {
                    auto const it = resources_.find(name);
                    if (it != resources_.end() && it->second.generation == generation) outbox_.send(worker_fd_, host::CopySeen{name, sampled, state});
                });
            },
            .copy_view = [this, name] {
                std::lock_guard lock(mutex_);
                return copy_views_[name];
            },
            .extend = [this, name](Instant deadline) {
                post([=, this] {
                    auto const it = resources_.find(name);
                    if (it == resources_.end() || !it->second.running) return;
                    Running& running = *it->second.running;
                    running.deadline = deadline;
                    outbox_.send(worker_fd_, host::Busy{running.action.ticket, running.action.kind, name, std::max(deadline - boot_now(), Duration{0})});
                });
            }};
}

void AgentHost::begin_next(std::string const& name, Resource& r) {
    if (r.running || r.waiting.empty()) return;
    r.running = std::make_unique<Running>(std::move(r.waiting.front()));
    r.waiting.pop_front();
    host::Action const action = r.running->action;
    Instant const deadline = r.running->deadline = boot_now() + action.timeout;  // its time begins when it is its turn
    if (r.known && r.known->state == ResourceState::online) r.doubted = false;
    else if (r.known && (r.known->state == ResourceState::failed || !r.known->obstacle.empty())) r.doubted = true;
    pool_->post([=, this, spec = r.spec, doubted = r.doubted, generation = r.generation, driver = r.driver]() mutable {
        DriverOutcome outcome;
        try {
            if (!driver) driver = makers_.driver(*spec, context(spec->name, generation));
            driver->be_patient(action.patient);
            driver->demand_progress(action.needs_progress);
            switch (action.kind) {
                case ActionKind::probe:
                    outcome = with_obstacle(driver->probe(deadline), *driver, *spec, deadline);
                    break;
                case ActionKind::start:
                    outcome = start_unless_blocked(*driver, *spec, doubted, action.held, deadline);
                    break;
                case ActionKind::stop:
                    outcome = driver->stop(deadline);
                    break;
                case ActionKind::kill:
                    outcome = driver->kill(deadline);
                    break;
                case ActionKind::prepare:
                    driver->prepare(deadline);
                    break;
                default:  // In the answer to a copy call, `online` stands for success.
                    auto const done = driver->copy_call(action.kind, deadline);
                    outcome = done ? DriverOutcome{ResourceState::online, {}} : DriverOutcome{ResourceState::failed, done.error()};
            }
        } catch (std::exception const& e) {
            outcome = {ResourceState::unknown, fmt::format("resource {}: the driver failed with an internal error: {}", spec->name, e.what()), true};
        }
        post(
            [=, this, driver = std::move(driver)]() mutable { action_done(name, generation, std::move(driver), action, outcome); });
    });
}

void AgentHost::action_done(std::string const& name, std::uint64_t generation, std::shared_ptr<Driver> driver,
                            host::Action const& action, DriverOutcome outcome) {
    auto const it = resources_.find(name);
    if (it != resources_.end()) {
        Resource& r = it->second;
        if (r.generation == generation) {
            if (!std::exchange(r.driver, driver) && driver) driver->adjust(*r.spec);
            if (action.kind < ActionKind::prepare) r.known = state_of(outcome);
        }
        if (r.running && r.running->action.ticket == action.ticket)
            r.running.reset();  // not that of a resource forgotten and named anew
    }
    outbox_.send(worker_fd_, host::ActionDone{action.ticket, name, state_of(outcome)});
    if (it != resources_.end() && !it->second.running)
        if (auto const newer = std::exchange(it->second.overtook, {}); newer && (outcome.state == ResourceState::online || is_copy_call(action.kind)) && it->second.generation == generation) {
            it->second.known = *newer;
            outbox_.send(worker_fd_, host::Changed{name, *newer});
        }
    if (it != resources_.end()) begin_next(name, it->second);
    if (it == resources_.end() || it->second.generation != generation) end_elsewhere(std::move(driver));
}

void AgentHost::changed(std::string const& name, std::uint64_t generation, DriverOutcome outcome) {
    auto const it = resources_.find(name);
    if (it == resources_.end() || it->second.generation != generation) return;
    if (it->second.running) {  // the worker would take it for a thing of before the action, and never hear of it again
        it->second.overtook = std::make_unique<host::State>(state_of(outcome));
        return;
    }
    it->second.known = state_of(outcome);
    outbox_.send(worker_fd_, host::Changed{name, *it->second.known});
}

}  // namespace clusterd
