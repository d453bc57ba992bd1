#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/protection.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/duty/duties.hpp"
#include "clusterd/features/data/model/messages/storage_watch.hpp"
#include "clusterd/features/data/model/slow_standby.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration storage_suspicion_pause = std::chrono::seconds(5);
constexpr Duration storage_job_pause = std::chrono::seconds(2);

// Only a reservation or fencing makes it safe to leave a disk whose writes may still arrive. The watch opens the device, so it
// must not be one that another resource removes.
bool is_watched_shared_filesystem(GroupSpec const& group, ResourceSpec const& resource) {
    auto const makes_devices = [](ResourceSpec const& each) {
        return each.traits.mirrored || each.type == "lvm" || each.type == "luks" || each.type == "ocf";
    };
    return resource.type == "filesystem" && Attributes(resource.attributes).text("device").starts_with("/dev/") &&
           (waits_for_fence(resource) || rests_on_reservation(group, resource)) &&
           std::ranges::none_of(group.resources, makes_devices);
}

std::vector<StoragePlace> storage_places_of(GroupSpec const& group, ResourceSpec const& resource) {
    if (is_watched_shared_filesystem(group, resource)) return {{.shared_device = resource.attributes.at("device")}};
    if (resource.traits.copied) return {{.directory = std::string(data_copies_directory)}};
    if (resource.traits.mirrored) return {{.drbd = resource.attributes.at("drbd")}};
    if (!resource.traits.replicated || resource.traits.agent_replicates) return {};
    Attributes const given(resource.attributes);
    if (resource.type != "postgres") return {{.directory = given.text("data")}};
    return {{given.text("data"), given.text("cluster")}, {given.text("data"), given.text("cluster"), "", "pg_wal"}};
}

std::string storage_fault_text(StorageState const& state) {
    if (state.fault == StorageFault::failed) return "has failed: " + state.error;
    if (state.crawls) return "completes hardly any I/O";
    if (state.fault != StorageFault::full) return "completes no I/O";
    return state.lacks_inodes ? "is full (it has no free inodes)" : "is full";
}

FaultKind fault_kind_of(StorageFault fault) {
    if (fault == StorageFault::full) return FaultKind::full;
    return fault == StorageFault::stalled ? FaultKind::stalled : FaultKind::io_error;
}

class StorageDuty final : public Duty {
public:
    StorageDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        if (config_ != context_.node.config()) configure();
        report();
    }

    // The peer's storage is ill, so it matters whether this node's answers.
    void from_peer(std::string_view /*payload*/) override { request_test(); }

    void before(Effect const& effect) override {
        if (std::holds_alternative<effect::TestStorage>(effect)) request_test();
    }

    void see(Event const& event) override {
        auto const* const changed = std::get_if<event::ResourceChanged>(&event);
        auto const* const checked = std::get_if<event::HealthResult>(&event);
        bool const is_failure = (changed != nullptr && changed->state == ResourceState::failed) ||
                                (checked != nullptr && checked->result == Health::failed);
        if (is_failure && now() >= last_request_ + storage_suspicion_pause) request_test();
    }

private:
    struct WatchedData {
        GroupSpec const* group = nullptr;
        std::string resource;
        std::vector<std::size_t> places = {};
    };

    Instant now() const { return context_.loop.now().mono; }

    void configure() {
        config_ = context_.node.config();
        watched_.clear();
        std::vector<StoragePlace> places;
        for (GroupSpec const& group : config_->spec.groups) {
            for (ResourceSpec const& resource : group.resources) {
                WatchedData data{&group, resource.name};
                for (StoragePlace const& place : storage_places_of(group, resource)) {
                    data.places.push_back(static_cast<std::size_t>(std::ranges::find(places, place) - places.begin()));
                    if (data.places.back() == places.size()) places.push_back(place);
                }
                if (!data.places.empty()) watched_.push_back(std::move(data));
            }
        }
        if (std::exchange(places_, places) != places) start_job();
        tell_core();
    }

    // Without a job, nothing is known against the storage.
    void start_job() {
        states_.assign(places_.size(), {});
        job_.reset();
        restart_.reset();
        if (places_.empty()) return;
        auto const restart = [this](std::string const& /*why*/) {
            restart_ = context_.loop.at(now() + storage_job_pause, [this] {
                start_job();
                tell_core();
                report();
            });
        };
        job_ = context_.jobs.start("storage", {[this](std::string const& line) { take(line); }, restart});
        job_->send(storage_json({.places = places_}));
    }

    void request_test() {
        last_request_ = now();
        if (job_) job_->send("test");
    }

    void take(std::string const& line) {
        auto list = parse_storage(line);
        if (!list || list->states.size() != places_.size()) return;
        if (!std::ranges::equal(states_, list->states, {}, &StorageState::fault, &StorageState::fault)) post_.tell_peer("test");
        states_ = std::move(list->states);
        tell_core();
        report();
    }

    StorageState worst_state(WatchedData const& data) const {
        StorageState worst = states_[data.places.front()];
        for (std::size_t const place : data.places) {
            std::int64_t const tested = std::min(worst.tested_ns, states_[place].tested_ns);
            std::int64_t const took = std::max(worst.test_took_ns, states_[place].test_took_ns);
            if (states_[place].fault > worst.fault) worst = states_[place];
            worst.tested_ns = tested;
            worst.test_took_ns = took;
        }
        return worst;
    }

    // A slow array would be as slow for the other node, so that is only reported.
    bool is_slow_shared_disk(WatchedData const& data) const {
        return !places_[data.places.front()].shared_device.empty() && worst_state(data).crawls;
    }

    void tell_core() const {
        for (WatchedData const& data : watched_) {
            StorageState const state = is_slow_shared_disk(data) ? StorageState{} : worst_state(data);
            std::string const message = fmt::format("the disk of {} {}", state.path, storage_fault_text(state));
            context_.order(event::StorageObserved{data.resource, state.fault, message, Instant{state.since_ns},
                                                  Instant{state.tested_ns}, Duration{state.test_took_ns}});
        }
    }

    void report() {
        std::vector<Finding> findings;
        for (WatchedData const& data : watched_) {
            if (StandbyPace const pace = context_.node.pace_of_replica(data.resource); pace != StandbyPace::normal)
                findings.push_back(
                    slow_standby(pace, name_of(config_->spec, other(context_.self)), data.group->name, data.resource));
            StorageState const state = worst_state(data);
            if (state.fault == StorageFault::none) continue;
            Finding finding = describe(*data.group, state);
            if (is_slow_shared_disk(data)) {
                finding.cause = Cause::storage_stalled;
                finding.advise(advice_from("Check the array, and the path to it. If only the path of {} is slow: {}",
                                           {finding.node, ctl_step("move " + data.group->name, First::choice)}));
            }
            // DRBD goes on with the other node's disk, but nothing stands in for a directory.
            if (state.fault == StorageFault::failed && !finding.definite && places_[data.places.front()].drbd.empty())
                finding.requests_fail = true;
            if (std::ranges::count(findings, finding) == 0) findings.push_back(std::move(finding));
        }
        next_report_ = findings.empty() ? nullptr : context_.loop.at(now() + std::chrono::seconds(1), [this] { report(); });
        post_.report(std::move(findings));
    }

    Finding describe(GroupSpec const& group, StorageState const& state) const {
        std::string const& node = name_of(config_->spec, context_.self);
        Finding finding{.cause = Cause::storage_failed,
                        .message = fmt::format("On {}, the disk of {} {}.", node, state.path, storage_fault_text(state)),
                        .next = fmt::format("See 'dmesg' on {}, repair the disk, and reboot that node.", node),
                        .group = group.name,
                        .node = node,
                        .fault = fault_kind_of(state.fault),
                        .device = state.device};
        DecisionPtr const decision = context_.node.decision();
        finding.definite =
            decision && decision->groups.contains(group.name) && decision->groups.at(group.name).owner != context_.self;
        if (finding.definite) finding.hinders = context_.self;
        if (state.fault == StorageFault::full) finding.next = fmt::format("Free some space on {}.", node);
        if (state.fault == StorageFault::full && !finding.definite) advise_owner(finding, group);
        if (state.fault == StorageFault::stalled && now() - Instant{state.since_ns} < group.storage_timeout) {
            finding.cause = Cause::storage_stalled;
            finding.next = fmt::format("After {}, the disk counts as failed. Unless a backup has frozen it, see 'dmesg' on {}.",
                                       format_duration(group.storage_timeout), node);
        }
        return finding;
    }

    // The cluster moves the group by itself if it may, but not during maintenance, for example.
    void advise_owner(Finding& finding, GroupSpec const& group) const {
        DecisionPtr const decision = context_.node.decision();
        if (!decision || !decision->groups.contains(group.name) || !decision->groups.at(group.name).wanted_online) return;
        finding.requests_fail = true;
        NodeIndex const peer = other(context_.self);
        if (post_.has_peer() && possible_now(group, *decision, peer))
            finding.advise(finding.next +
                           advice_from(" Or, if {} has room, move each affected group: {}",
                                       {name_of(config_->spec, peer), ctl_step("move " + group.name, First::choice)}));
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;  // `watched_` points into it.
    std::vector<WatchedData> watched_;
    std::vector<StoragePlace> places_;
    std::vector<StorageState> states_;
    Instant last_request_ = long_ago;
    std::unique_ptr<Job> job_;
    Loop::HandlePtr restart_, next_report_;
};

}  // namespace

std::unique_ptr<Duty> make_storage_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<StorageDuty>(context, post);
}

}  // namespace clusterd
