#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/duty/duties.hpp"
#include "clusterd/features/data/machine/accounts/selection.hpp"
#include "clusterd/features/data/model/messages/access.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/data.hpp"

#include <algorithm>

namespace clusterd {
namespace {

using procedures::AccessOrder;
using procedures::AccessReport;

constexpr Duration access_interval = std::chrono::minutes(2), access_interval_with_problems = std::chrono::seconds(15);
constexpr Duration access_patience = std::chrono::seconds(15);
constexpr std::size_t most_access_findings = 6;

template <class Message>
Result<Message> access_message_in(Result<std::string> const& line) try {
    return procedures::unpack<Message>(procedures::value_or_stop(line));
} catch (procedures::Stop const& stop) {
    return Error{stop.message};
}

class AccessDuty final : public Duty {
public:
    AccessDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        if (std::exchange(config_, context_.node.config()) != context_.node.config()) configure();
        if (owners() != owners_) look_soon();
    }

    void peer_connected() override { look_soon(); }
    void from_peer(std::string_view /*payload*/) override { look_soon(); }

    std::optional<api::Access> needs(std::string_view /*verb*/) const override { return api::Access::all; }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb != "describe" && request.verb != "compare") return Duty::answer(request, reply);
        auto const order = access_message_in<AccessOrder>(request.body);
        if (!order) return reply(order.failure());
        request.verb == "compare" ? compare(*order, reply) : run_job(*order, reply);
    }

private:
    void look_soon() { task_.run_within(Duration{0}); }

    void configure() {
        paths_.clear();
        share_users_.clear();
        for (GroupSpec const& group : config_->spec.groups) {
            for (FilesSpec const& files : group.files) paths_.emplace(group.name, procedures::AccessPath{files.path});
            for (ResourceSpec const& each : group.resources) {
                if (each.type == "file-share") share_users_ += Attributes(each.attributes).text("valid-users") + "\n";
                if (is_data(each))
                    paths_.emplace(group.name, procedures::AccessPath{.path = data_path_of(each),
                                                                      .is_data = true,
                                                                      .lacks_options = !each.attributes.contains("options")});
            }
        }
        look_soon();
    }

    std::map<std::string, NodeIndex> owners() const {
        std::map<std::string, NodeIndex> found;
        DecisionPtr const decision = context_.node.decision();
        for (auto const& [group, path] : paths_)
            if (decision && decision->groups.contains(group)) found[group] = decision->groups.at(group).owner;
        return found;
    }

    // The peer's rights are a model only if the group works with them, and if they did not differ already while it ran here.
    // Otherwise a mistake on the standby would spread with a failover.
    std::set<std::string> groups_to_follow() const {
        std::set<std::string> groups;
        if (paths_.empty() || !post_.has_peer()) return groups;
        for (GroupStatus const& group : context_.status().groups)
            if (group.owner == other(context_.self) && group.state == GroupState::online && !disputed_.contains(group.name))
                groups.insert(group.name);
        return groups;
    }

    void run_job(AccessOrder order, DutyReply const& reply) {
        order.node = name_of(context_.node.spec(), context_.self);
        order.peer = name_of(context_.node.spec(), other(context_.self));
        for (auto const& entry : paths_) order.known_paths.push_back(entry.second.path);
        jobs_.run("access", pack(order), access_patience, reply);
    }

    void compare(AccessOrder const& order, DutyReply const& reply) {
        post_.ask(other(context_.self), {"access", "describe", pack(order)}, access_patience,
                  [this, informed = order, reply](Result<std::string> const& line) mutable {
                      auto const peers = access_message_in<AccessReport>(line);
                      if (!peers) return reply(peers.failure());
                      informed.peers = peers->facts;
                      run_job(informed, reply);
                  });
    }

    // A group that has just come here still takes its rights from the peer. Without the peer, the last findings stay.
    void look() {
        bool const has_moved = std::exchange(owners_, owners()) != owners();
        std::set<std::string> const before = std::exchange(followed_, groups_to_follow());
        bool const has_groups = share_users_.find_first_of("@+") != std::string::npos;
        if (paths_.empty() && !has_groups) post_.report({});
        if ((paths_.empty() && !has_groups) || !post_.has_peer()) return task_.finish();
        AccessOrder order{.selections = accounts::selections_in(config_->spec), .share_users = share_users_};
        for (auto const& [group, path] : paths_) {
            order.paths.push_back(path);
            order.paths.back().follows = followed_.contains(group) || (has_moved && before.contains(group));
        }
        compare(order, [this](Result<std::string> const& line) {
            auto const report = access_message_in<AccessReport>(line);
            if (report) publish(*report);
            task_.set_interval(report && report->problems.empty() ? access_interval : access_interval_with_problems);
            task_.finish();
        });
    }

    void publish(AccessReport const& report) {
        std::vector<Finding> findings;
        for (procedures::AccessProblem const& each : report.problems)
            if (findings.size() < most_access_findings)
                findings.push_back({each.is_of_account ? Cause::accounts_differ : Cause::access_differs, each.message, each.next});
        post_.report(std::move(findings));
        for (auto const& [group, owner] : owners_)
            if (owner == context_.self) disputed_.insert(group);
        if (std::ranges::all_of(report.problems, &procedures::AccessProblem::is_of_account)) disputed_.clear();
        for (std::string const& change : report.changes) context_.recorder.record(Severity::info, EventKind::note, change);
        changes_.expect(report.watched, report.stamp);
        std::string facts = pack(AccessReport{report.facts});
        if (!facts_.empty() && facts != facts_) post_.tell_peer("changed");
        facts_ = std::move(facts);
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;
    std::multimap<std::string, procedures::AccessPath> paths_;  // By group.
    std::string share_users_;
    std::map<std::string, NodeIndex> owners_;  // By group, at the last look.
    std::set<std::string> followed_, disputed_;
    std::string facts_;
    JobSet jobs_{context_.jobs};
    ScheduledTask task_{context_.scheduler, {.is_check = true}, [this] { look(); }};
    MachineChanges::Subscription changes_{context_.standby.changes(), {}, [this] { look_soon(); }};
};

}  // namespace

std::unique_ptr<Duty> make_access_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<AccessDuty>(context, post);
}

}  // namespace clusterd
