// See pool_watch.hpp.
#include "resources/balancer/pool_watch.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

namespace clusterd {
namespace {

// An exception that left the thread would end the agent host, with the drivers of all other resources.
CheckOutcome run_real_server_check(Agent& agent, Instant deadline) {
    try {
        return agent.check(deadline);
    } catch (std::exception const& error) {
        return {Health::unknown, fmt::format("the check failed with an internal error: {}", error.what())};
    }
}

}  // namespace

PoolWatch::PoolWatch(ResourceSpec const& resource, ServerPool pool, DriverContext context)
    : name_(resource.name), context_(std::move(context)), pool_(std::move(pool)) {
    std::lock_guard const lock(mutex_);
    for (std::size_t server = 0; server < pool_.servers().size(); ++server) {
        auto const& check = pool_.servers()[server].check;
        if (!check) continue;
        AgentPtr agent = make_agent(*check, resource, context_.guard, context_.events);
        threads_.emplace_back([this, server, spec = *check, agent = std::move(agent)] { check_repeatedly(server, *agent, spec); });
    }
    threads_.emplace_back([this] { keep_table(); });
}

PoolWatch::~PoolWatch() {
    halt();
    for (std::thread& thread : threads_) thread.join();
}

void PoolWatch::halt() {
    std::lock_guard const lock(mutex_);
    halted_ = true;
    halted_signal_.notify_all();
    changed_signal_.notify_all();
}

bool PoolWatch::is_active() {
    std::lock_guard const lock(mutex_);
    return !halted_;
}

void PoolWatch::check_repeatedly(std::size_t server, Agent& agent, HealthSpec const& check) {
    std::unique_lock lock(mutex_);
    while (!halted_) {
        lock.unlock();
        Instant const begun = boot_now();
        CheckOutcome const outcome = run_real_server_check(agent, begun + check.timeout);
        lock.lock();
        if (halted_) return;
        if (pool_.record(server, outcome)) changed_signal_.notify_all();
        halted_signal_.wait_for(lock, std::chrono::milliseconds(ms_left(begun + check.every)), [this] { return halted_; });
    }
}

DriverOutcome PoolWatch::update_table() {
    auto const present = ipvs::find_service(pool_.id());
    if (present && !*present) return {ResourceState::failed, "the service was removed from the IPVS table outside the cluster"};
    auto const updated = present ? ipvs::update_service(pool_.id(), *present, pool_.wanted()) : present.failure();
    return {ResourceState::online, updated ? pool_.summary() : updated.error()};
}

// A remark is repeated, because a worker that has restarted does not know it.
void PoolWatch::keep_table() {
    std::optional<std::string> reported;
    std::unique_lock lock(mutex_);
    while (!halted_) {
        DriverOutcome const outcome = update_table();
        if (reported.value_or("") != outcome.message) log_remark(outcome.message);
        if (reported != outcome.message || !outcome.message.empty()) context_.changed(outcome);
        reported = outcome.message;
        if (outcome.state != ResourceState::online) break;
        changed_signal_.wait_for(lock, std::chrono::seconds(1));
    }
    halted_ = true;
    halted_signal_.notify_all();
}

// A command's output is part of the remark, and must not add lines or control characters to the journal.
void PoolWatch::log_remark(std::string remark) const {
    std::ranges::replace_if(remark, [](unsigned char byte) { return byte < ' '; }, ' ');
    fmt::print(stderr, "cluster-agent: virtual server {}: {}\n", name_, remark.empty() ? "all real servers are up" : remark);
}

}  // namespace clusterd
