// Runs the job "self-check" when something that it has examined changes. Files change during a key rotation or an upgrade, so only
// a repeated result is reported. The verb "checks" runs all of this node's checks.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "clusterd/features/standby/model/messages/start_checks.hpp"
#include "clusterd/programs/worker/finishing/servers.hpp"
#include "clusterd/programs/worker/peer/key_change.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration self_check_pace = std::chrono::minutes(10), self_check_after_decision = std::chrono::seconds(20);
constexpr Duration self_check_quick_pace = std::chrono::seconds(3);
constexpr Duration self_check_patience = std::chrono::seconds(20);
constexpr std::size_t most_watched_servers = 500;

void add_third_vote_needs(Spec const& spec, SelfCheckRequest& request) {
    if (!spec.quorum_disk) return;
    request.needs_curl = is_witness(*spec.quorum_disk);
    if (!request.needs_curl) request.paths.push_back(*spec.quorum_disk);
    WitnessSpec const& witness = spec.witness;
    for (std::string const& path : {witness.ca_file, witness.certificate_file, witness.certificate_key_file})
        if (!path.empty()) request.paths.push_back(path);
    for (std::string const& path : {witness.header_file, witness.s3_key_file})
        if (!path.empty()) request.secret_files.push_back(path);
}

// The standby's inspection covers the resources of the other node. A group's own disk may hold the files.
void add_secret_needs(GroupSpec const& group, NodeIndex self, SelfCheckRequest& request) {
    auto const has_disk = [](ResourceSpec const& r) { return r.traits.holds_shared_data() || r.attributes.contains("mount"); };
    if (std::ranges::any_of(group.resources, has_disk)) return;
    for (ResourceSpec const& resource : group.resources)
        for (Attribute const& attribute : descriptor_of(resource).attributes) {
            if (!attribute.secret_file || !resource.possible[at(self)]) continue;
            if (auto const path = resource.attributes.find(std::string(attribute.name)); path != resource.attributes.end())
                request.secret_files.push_back(path->second);
        }
}

void add_watched_server(GroupSpec const& group, ResourceSpec const& resource, bool owned, SelfCheckRequest& request) {
    bool const on_both =
        resource.traits.replicated || (group.finish_connections == Duration{0} ? is_warm(resource) : is_clone(resource));
    if (!(owned || on_both) || request.servers.size() >= most_watched_servers) return;
    TypeInfo const& type = descriptor_of(resource);
    if (resource.type == "vm")
        request.servers.push_back(
            {.resource = resource.name, .pid_file = "/run/libvirt/qemu/" + resource.attributes.at("domain") + ".pid"});
    else if (resource.type == "file-share" || resource.type == "print-queue")
        request.servers.push_back({.resource = resource.name, .units = type.server_units});
    else if ((type.runs_program && !type.is_guest) || on_both)
        request.servers.push_back({.resource = resource.name, .moves = !on_both});
}

bool lists_finding(std::vector<Finding> const& findings, Finding const& finding) {
    return std::ranges::find(findings, finding) != findings.end();
}

class SelfCheckDuty final : public Duty {
public:
    SelfCheckDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override { task_.run_within(shown_.empty() ? self_check_after_decision : self_check_quick_pace); }
    void peer_connected() override {
        if (!ports_.ports.empty()) post_.tell_peer(start_check_json(ports_));
    }
    void from_peer(std::string_view payload) override {
        auto const told = parse_start_check<ServerPorts>(payload);
        if (!told) return;
        peer_ports_ = *told;
        task_.run_within(self_check_quick_pace);
    }
    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "checks" ? std::optional(api::Access::look) : std::nullopt;
    }
    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb != "checks") return Duty::answer(request, reply);
        context_.scheduler.run_checks([reply] { reply(std::string("{}")); });
    }

private:
    std::string const& own_name() const { return name_of(context_.node.spec(), context_.self); }

    bool runs_on(GroupSpec const& group, NodeIndex node) const {
        DecisionPtr const decision = context_.node.decision();
        if (!decision || !decision->groups.contains(group.name)) return false;
        GroupDecision const& placed = decision->groups.at(group.name);
        return placed.owner == node && placed.wanted_online && !placed.draining_to;
    }

    void check() {
        Spec const& spec = context_.node.spec();
        SelfCheckRequest request{.node = own_name(),
                                 .peer = name_of(spec, other(context_.self)),
                                 .key_file = context_.paths.key_file,
                                 .key_hash = to_hex(hash_config(context_.key_file_text())),
                                 .state_dir = context_.paths.state_dir,
                                 .run_dir = context_.paths.run_dir,
                                 .programs_stamp = programs_stamp_,
                                 .peer_ports = peer_ports_.ports};
        if (!spec.watchdog.device.empty()) request.paths.push_back(spec.watchdog.device);
        add_third_vote_needs(spec, request);
        for (GroupSpec const& group : spec.groups) {
            bool const owned = runs_on(group, context_.self);
            if (owned) add_secret_needs(group, context_.self, request);
            for (ResourceSpec const& resource : group.resources) add_watched_server(group, resource, owned, request);
            if (!finishing::has_warm_servers_here(context_.node, group)) continue;
            std::erase_if(request.peer_ports, [&group](ServerPort const& port) {
                return std::ranges::count(group.resources, port.resource, &ResourceSpec::name) != 0;
            });
        }
        job_ = context_.jobs.run("self-check", start_check_json(request), self_check_patience,
                                 [this](Result<std::string> const& line) {
                                     auto const finished = std::move(job_);
                                     auto const result = line ? parse_start_check<SelfCheckResult>(*line) : line.failure();
                                     take(result ? *result : without_job(result.error()));
                                 });
    }

    SelfCheckResult without_job(std::string const& error) const {
        return {.needs = {{.message = "cluster-agent could not examine the node (" + error + ")",
                           .next = "See clusterd's log. Check that its package is completely installed, and that no disk hangs."}},
                .ports = ports_.ports};
    }

    void take(SelfCheckResult const& result) {
        programs_stamp_ = result.programs_stamp;
        if (std::exchange(ports_.ports, result.ports) != result.ports) post_.tell_peer(start_check_json(ports_));
        std::vector<Finding> found;
        found.reserve(result.needs.size());
        for (Finding const& need : result.needs)
            found.push_back({Cause::next_start_at_risk,
                             fmt::format("The next start of clusterd on {} is at risk: {}.", own_name(), need.message), need.next});
        for (ServerPort const& port : result.taken) add_taken_port(port, found);
        bool const urgent = !found.empty();
        for (Finding const& program : result.replaced) add_replaced_program(program, result.installing, found);
        shown_ = found;
        std::erase_if(shown_, [this](Finding const& finding) {
            return !lists_finding(previous_, finding) && !(finding.hinders && task_.is_awaited());
        });
        previous_ = std::move(found);
        post_.report(shown_);
        changes_.expect(result.watched, result.stamp);
        if (urgent || shown_ != previous_) task_.run_within(self_check_quick_pace);
        if (!shown_.empty() || result.installing) task_.run_within(self_check_after_decision);
        task_.finish();
    }

    // The standby's inspection already reports the ports that the configuration names.
    void add_taken_port(ServerPort const& port, std::vector<Finding>& found) const {
        GroupSpec const* const group = find_by_name(context_.node.spec(), port.resource).group;
        if (group == nullptr || !group->possible[at(context_.self)] || !runs_on(*group, other(context_.self))) return;
        auto const inspected = context_.standby.both().own;
        if (inspected && std::ranges::count(inspected->lacks, port.resource, &Finding::resource) != 0) return;
        Finding finding{
            Cause::standby_not_ready,
            fmt::format("On {}, another program is listening on port {}, which {} needs.", own_name(), port.port, port.resource),
            fmt::format("Find that program on {}: ss -ltnp sport = :{}", own_name(), port.port),
            group->name,
            port.resource,
            context_.self};
        if (!lists_finding(found, finding)) found.push_back(std::move(finding));
    }

    // A package manager may restart the server minutes after it has replaced the program.
    void add_replaced_program(Finding const& program, bool installing, std::vector<Finding>& found) const {
        auto const [group, resource] = find_by_name(context_.node.spec(), program.resource);
        if (group == nullptr) return;
        Advice next = program.advice();
        if (next.text.empty() && resource != nullptr && resource->traits.replicated && !resource->traits.agent_replicates)
            next = "To restart one server at a time: " + ctl_step("restart --rolling " + program.resource, First::choice);
        if (next.text.empty())
            next = runs_on(*group, context_.self)
                       ? "When a short interruption is acceptable: " + ctl_step("restart " + program.resource, First::choice)
                       : advice_from("Run '{}' on {}. That node's groups move away first.",
                                     {shell_step("systemctl restart clusterd", First::choice, own_name()), own_name()});
        Finding finding{Cause::program_replaced,
                        fmt::format("A restart of {} on {} is due: the file {} was replaced or deleted after the server started.",
                                    program.resource, own_name(), program.message),
                        "", group->name, program.resource};
        finding.advise(next);
        if (!installing || lists_finding(shown_, finding)) found.push_back(std::move(finding));
    }

    DutyContext context_;
    DutyPost& post_;
    std::string programs_stamp_;
    ServerPorts ports_, peer_ports_;
    std::vector<Finding> previous_, shown_;
    ScheduledTask task_{context_.scheduler, {.interval = self_check_pace, .is_check = true}, [this] { check(); }};
    MachineChanges::Subscription changes_{context_.standby.changes(), {.ports = true}, [this] { task_.run_within(Duration{0}); }};
    std::unique_ptr<Job> job_;
};

}  // namespace

std::unique_ptr<Duty> make_self_check_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<SelfCheckDuty>(context, post);
}

}  // namespace clusterd
