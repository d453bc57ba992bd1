#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/scheduler.hpp"
#include "clusterd/features/databases/duty/duties.hpp"
#include "clusterd/features/databases/model/database_findings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <list>
#include <map>
#include <set>

namespace clusterd {
namespace {

constexpr Duration audit_interval = std::chrono::hours(24);
// A server that has just been promoted serves its waiting clients first.
constexpr Duration first_audit_after = std::chrono::seconds(15);
// While a finding stands, audits are repeated at this interval, but take at most 1 % of the time.
constexpr Duration shortest_audit_interval = std::chrono::minutes(5);
constexpr Duration audit_timeout = std::chrono::minutes(10);
constexpr Duration needs_timeout = std::chrono::minutes(2);
constexpr Duration longest_wait_for_audit = std::chrono::minutes(1);

DatabaseAudit audit_in(Result<std::string> const& line) {
    auto audit = line ? parse_database_audit(*line) : line.failure();
    return audit ? std::move(*audit) : DatabaseAudit{.error = audit.error()};
}

class AuditDuty final : public Duty {
public:
    AuditDuty(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {}

    void follow() override {
        std::set<std::string> owned;
        std::string situation = hex_text(context_.node.config()->hash) + (post_.has_peer() ? "+" : "-");
        for (GroupSpec const& group : context_.node.spec().groups)
            for (ResourceSpec const& resource : group.resources) {
                if (!is_audited(resource) || !is_owned(group)) continue;
                owned.insert(resource.name);
                situation += resource.name + (has_current_replica(resource.name) ? "+" : "-");
            }
        if (std::exchange(situation_, situation) == situation) return;
        owned_ = std::move(owned);
        // What is wrong with a database moves with it, so those findings stand until its new owner has audited it.
        for (auto& [resource, findings] : findings_)
            if (!owned_.contains(resource)) std::erase_if(findings, [](AuditFinding const& each) { return each.hinders_takeover; });
        expiry_ = context_.loop.at(now() + longest_wait_for_audit, [this] {
            std::erase_if(findings_, [this](auto const& entry) { return !owned_.contains(entry.first); });
            report();
        });
        report();
        if (!owned_.empty()) task_.run_within(first_audit_after);
    }

    void from_peer(std::string_view payload) override {
        if (std::string const audited(payload); !owned_.contains(audited) && findings_.erase(audited) > 0) report();
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "now" || verb == "exists" ? std::optional(api::Access::look) : std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb == "exists") return reply(std::string("{}"));
        if (request.verb == "needs") return check_for_peer(request.body, reply);
        if (request.verb == "own") return answer_after_audit({}, reply);
        if (request.verb != "now") return Duty::answer(request, reply);
        if (!post_.has_peer()) return answer_after_audit({}, reply);
        post_.ask(other(context_.self), {"audit", "own", "{}"}, 2 * longest_wait_for_audit,
                  [this, reply](Result<std::string> const& theirs) { answer_after_audit(audit_in(theirs).findings, reply); });
    }

private:
    static bool is_audited(ResourceSpec const& resource) {
        return resource.type == "postgres" || resource.type == "mariadb" || resource.type == "redis";
    }

    bool is_owned(GroupSpec const& group) const {
        DecisionPtr const decision = context_.node.decision();
        if (!decision) return false;
        auto const placed = decision->groups.find(group.name);
        return placed != decision->groups.end() && placed->second.owner == context_.self && placed->second.wanted_online;
    }

    bool has_current_replica(std::string const& resource) const {
        DecisionPtr const decision = context_.node.decision();
        return decision && decision->copies.contains(resource) && decision->copies.at(resource).is_current(other(context_.self));
    }

    Instant now() const { return context_.loop.now().mono; }
    std::string const& name_of_node(NodeIndex node) const { return name_of(context_.node.spec(), node); }

    // After a long wait, the earlier findings are better than none.
    void answer_after_audit(std::vector<AuditFinding> of_peer, DutyReply const& reply) {
        auto const send = [this, reply, findings = std::move(of_peer)] {
            DatabaseAudit all{.findings = findings};
            for (auto const& entry : findings_)
                if (owned_.contains(entry.first)) std::ranges::copy(entry.second, std::back_inserter(all.findings));
            reply(audit_json(all));
        };
        if (owned_.empty()) return send();
        auto const timer = timers_.insert(timers_.end(), context_.loop.at(now() + longest_wait_for_audit, send));
        task_.run_now([this, send, timer] {
            timers_.erase(timer);
            send();
        });
    }

    void check_for_peer(std::string const& body, DutyReply const& reply) {
        auto order = parse_audit_order(body);
        if (!order || !order->needs) return reply(Error{"the request has no list of needs"});
        order->xml = context_.node.config()->xml;
        peer_jobs_.run("audit", audit_json(*order), needs_timeout, reply);
    }

    void begin() {
        began_ = now();
        if (owned_.empty()) return task_.finish();
        Status const status = context_.status();
        for (std::string const& resource : owned_) {
            auto const found = status.replicated.find(resource);
            if (found != status.replicated.end() && found->second.copies[at(context_.self)].state.role == CopyRole::primary)
                due_.push_back(resource);
        }
        // The others are audited when they have been promoted.
        bool const waits = due_.size() < owned_.size();
        if (waits) task_.run_within(due_.empty() ? first_audit_after : shortest_audit_interval);
        audit_next();
    }

    void audit_next() {
        if (due_.empty()) return end();
        std::string const resource = due_.back();
        due_.pop_back();
        job_ = context_.jobs.run("audit", audit_json(AuditOrder{.resource = resource, .xml = context_.node.config()->xml}),
                                 audit_timeout,
                                 [this, resource](Result<std::string> const& line) { ask_peer(resource, audit_in(line)); });
    }

    void ask_peer(std::string const& resource, DatabaseAudit const& own) {
        if (!post_.has_peer() || own.needs.empty()) return take(resource, own, {});
        post_.ask(other(context_.self), {"audit", "needs", audit_json(AuditOrder{resource, own.needs})}, 2 * needs_timeout,
                  [this, resource, own](Result<std::string> const& theirs) {
                      // Status already reports a peer that is lost, or has an older version.
                      take(resource, own, theirs ? audit_in(theirs) : DatabaseAudit{});
                  });
    }

    void take(std::string const& resource, DatabaseAudit const& own, DatabaseAudit theirs) {
        // Until a replica has been built, its server has neither the primary's plugins nor its options.
        for (std::size_t index = 0; index < std::min(own.needs.size(), theirs.provisions.size()); ++index)
            if (own.needs[index].kind == NeedKind::plugin && !has_current_replica(resource)) theirs.provisions[index] = {};
        std::string const& peer = name_of_node(other(context_.self));
        std::vector<AuditFinding> found =
            unmet_needs(own.needs, {name_of_node(context_.self), own.provisions}, {peer, theirs.provisions});
        found.insert(found.end(), own.findings.begin(), own.findings.end());
        if (!own.error.empty())
            found.push_back(incomplete_audit(name_of_node(context_.self), own.error));
        else if (!theirs.error.empty())
            found.push_back(incomplete_audit(peer, theirs.error));
        for (AuditFinding& finding : found) {
            finding.resource = resource;
            finding.acknowledged = is_acknowledged(finding, own.acknowledged);
        }
        if (owned_.contains(resource)) findings_[resource] = std::move(found);
        report();
        post_.tell_peer(resource);
        audit_next();
    }

    void end() {
        bool stands = false;
        for (auto const& entry : findings_)
            for (AuditFinding const& finding : entry.second)
                stands = stands || (!finding.acknowledged && (finding.weight != AuditWeight::note || finding.kind == "incomplete"));
        task_.set_interval(stands ? std::clamp<Duration>(100 * (now() - began_), shortest_audit_interval, audit_interval)
                                  : audit_interval);
        task_.finish();
    }

    void report() {
        std::vector<Finding> all;
        for (auto const& [resource, findings] : findings_) {
            GroupSpec const* const group = find_by_name(context_.node.spec(), resource).group;
            for (AuditFinding const& finding : findings) {
                if (finding.acknowledged || group == nullptr) continue;
                all.push_back({finding.weight == AuditWeight::note ? Cause::database_note : Cause::database_at_risk,
                               fmt::format("{}: {}", resource, audit_sentence(finding, 120)), "", group->name, resource});
                all.back().advise(finding.remedy + " To accept this, run: " +
                                  ctl_step("compare --acknowledge " + audit_name(finding), First::intended));
                if (finding.kind == wider_reach_kind) all.back().cause = Cause::access_differs;
                all.back().definite = finding.kind == "unlogged-tables" || finding.kind == "unlogged-sequences";
                if (finding.hinders_takeover) all.back().hinders = other(context_.self);
            }
        }
        post_.report(std::move(all));
    }

    DutyContext const context_;
    DutyPost& post_;
    std::string situation_;  // A change of it is followed by an audit.
    std::set<std::string> owned_;
    std::vector<std::string> due_;  // The rest of the audit in progress.
    Instant began_ = long_ago;
    std::map<std::string, std::vector<AuditFinding>> findings_;
    Loop::HandlePtr expiry_;  // Of the findings about databases that have left this node.
    std::unique_ptr<Job> job_;
    JobSet peer_jobs_{context_.jobs};
    std::list<Loop::HandlePtr> timers_;
    ScheduledTask task_{context_.scheduler, {}, [this] { begin(); }};
};

}  // namespace

std::unique_ptr<Duty> make_audit_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<AuditDuty>(context, post);
}

}  // namespace clusterd
