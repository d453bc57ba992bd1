// The worker's end of the local API. It owns the server, and passes each request to the part of the worker that can answer it.
#pragma once

#include "clusterd/adapters/api/api.hpp"
#include "clusterd/programs/worker/api/plan_service.hpp"
#include "clusterd/programs/worker/api/status_report.hpp"
#include "clusterd/programs/worker/configuration/config_changes.hpp"
#include "clusterd/programs/worker/configuration/revision_keeper.hpp"
#include "config/defaults_marker.hpp"

#include <string>

namespace clusterd {

class WorkerApi : private ApiBackend {
public:
    struct Uses {
        AsioLoop& loop;
        Node const& node;
        EventQueue& queue;
        EventRecorder& recorder;
        PlanService& plans;
        RevisionKeeper const& revisions;
        MetricsService& metrics;
        ConfigChanges& config_changes;
        Standby& standby;
        Fences& fences;
        FloatingAddresses const& addresses;
        Links const& links;
        NextDisk& next_disk;
        KeyChange& key_change;
        StatusReport const& report;
        Duties& duties;
    };
    // Listens immediately. Throws std::runtime_error if the socket cannot be created.
    WorkerApi(NodeIndex self, std::string socket_path, Uses const& uses);

    ApiServer& server() { return server_; }

private:
    Status status() override { return uses_.report.status(); }
    void submit(Command command) override;
    void abandon(std::string const& id) override { uses_.queue.dispatch(event::CommandAbandoned{id}); }
    std::vector<EventRecord> events(std::string const& after_id, std::size_t limit) override;
    std::vector<FailoverRecord> failovers() override { return uses_.recorder.history().failovers(); }
    TimingInfo timing() override { return uses_.report.timing(); }
    std::vector<NodeAddress> node_addresses() override { return uses_.addresses.node_addresses(); }
    std::optional<std::string> plan(Command const& command) override { return uses_.plans.plan(command); }
    std::shared_ptr<std::string const> metrics() override { return uses_.metrics.text(); }
    std::string config_xml() override { return uses_.node.config() ? users_text(uses_.node.config()->xml) : ""; }
    bool revisions_read() override { return uses_.revisions.revisions() != nullptr; }
    std::vector<ConfigRevision> revisions() override { return uses_.revisions.revisions()->all(); }
    std::optional<std::string> revision_xml(std::uint64_t revision) override {
        return uses_.revisions.revisions()->xml(revision).transform(users_text);
    }
    Readinesses readiness() override { return uses_.duties.with_findings(uses_.standby.both()); }
    void look_at_readiness() override { uses_.standby.look_on_both(); }
    QuorumVote quorum_vote() override;
    std::optional<std::vector<QuorumSeen>> look_at_quorum_disk(QuorumPlace const& place, bool first, bool last) override;
    std::string force_preview() override;
    Result<Done> force() override;
    KeyInfo key() override { return uses_.key_change.info(uses_.links.other_key_heard()); }
    Result<Done> change_key() override { return uses_.key_change.begin(); }
    void refused(std::string const& message) override;
    Result<Done> fence(std::string const& node, bool confirmed, std::string const& user) override;
    Result<Done> switch_on(std::string const& node, std::string const& user) override;
    std::optional<api::Access> duty_needs(api::DutyAddress const& to) override { return uses_.duties.needs(to.duty, to.verb); }
    void ask_duty(api::DutyAddress const& to, std::string const& body, std::string const& user, DutyReply const& done) override;

    NodeIndex self_;
    Uses uses_;
    ApiServer server_;
};

}  // namespace clusterd
