// Judges the starts on this node, and remembers those that have failed. It makes no system calls.
//
// A start has succeeded when each health check has passed once. Without checks, the resource must stay online for a few seconds,
// or until it is stopped. A start has failed if the core counts a failure before that.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/features/standby/model/messages/start_checks.hpp"

#include <bitset>
#include <map>
#include <utility>

namespace clusterd {

class StartLedger {
public:
    explicit StartLedger(FailedStarts stored) : failed_(std::move(stored)) {}

    void see(Instant now, Event const& event);
    void before(Instant now, Spec const& spec, Effect const& effect);
    // Notices the starts that have succeeded. Call it about once a second while has_news() is true.
    void review(Instant now, Spec const& spec);
    bool has_news() const { return news_; }
    // Forgets the failures of resources that were removed or are now defined differently.
    void configure(Spec const& spec, NodeIndex self);
    void forget(std::string const& resource);

    FailedStarts const& failed() const { return failed_; }
    bool take_change() { return std::exchange(changed_, false); }
    // It was started, and has not yet passed all its health checks. That remains so if the start fails.
    bool is_unproven(std::string const& resource) const { return attempts_.contains(resource) || failure_of(resource) != nullptr; }

private:
    struct Attempt {
        Instant online_since = forever;
        std::bitset<64> passed = {};
        std::string trouble = {};
        bool by_check = false;

        bool has_succeeded(Instant now, ResourceSpec const& resource) const;
    };

    FailedStart const* failure_of(std::string const& resource) const;
    void take_state(Instant now, event::ResourceChanged const& changed);
    void take_health(Instant now, event::HealthResult const& health);
    void take_stop(std::string const& resource);
    void take_failure(Instant now, Spec const& spec, std::string const& name);

    FailedStarts failed_;
    std::map<std::string, Attempt> attempts_;
    bool news_ = false;
    bool changed_ = false;
};

}  // namespace clusterd
