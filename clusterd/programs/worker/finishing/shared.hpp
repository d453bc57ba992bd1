// What the two sides of the duty `finish` have in common.
#pragma once

#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/programs/worker/finishing/finishing_duty.hpp"
#include "clusterd/programs/worker/finishing/relay.hpp"
#include "clusterd/wire/finishing.hpp"

namespace clusterd::finishing {

struct FinishingGroup {
    Duration limit{};
    std::map<std::string, IpAddress> by_resource = {};

    Addresses addresses() const {
        Addresses all;
        for (auto const& [resource, address] : by_resource) all.insert(address);
        return all;
    }
};

using Completion = std::function<void()>;

class Shared {
public:
    Shared(DutyContext duty_context, DutyPost& duty_post, WorkerParts worker_parts)
        : context(std::move(duty_context)), post(duty_post), parts(worker_parts) {}

    Instant now() const { return context.loop.now().mono; }
    void tell_peer(Message const& message) const { post.tell_peer(message_json(message)); }

    // Runs `job` on the relay's thread, and then its result, if there is one, on the loop. Both happen in the order of the calls.
    void with_relay(std::function<Completion(Relay&)> job) {
        if (!thread_) {
            relay_ = std::make_shared<Relay>("clusterd_" + std::to_string(at(context.self)) + "_relay");
            thread_.emplace("finishing", context.loop);
            thread_->run(as_any_thread);
        }
        thread_->run([job = std::move(job), relay = relay_, back = thread_->back()] {
            if (Completion completion = job(*relay)) back->post(std::move(completion));
        });
    }

    DutyContext context;
    DutyPost& post;
    WorkerParts parts;
    std::map<std::string, FinishingGroup> groups;  // Those that have the attribute.

private:
    std::shared_ptr<Relay> relay_;
    std::optional<IoThread> thread_;
};

}  // namespace clusterd::finishing
