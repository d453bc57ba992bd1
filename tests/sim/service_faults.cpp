#include "tests/sim/service_faults.hpp"

#include <algorithm>

namespace clusterd::sim {
namespace {

constexpr Ns service_second = 1000 * ms, service_step = 250 * ms;
constexpr Ns time_to_notice_hang = 33 * service_second, time_to_notice_next_hang = 8 * service_second;
constexpr Ns longest_accepted_outage = 90 * service_second, whole_start = 179 * service_second;
constexpr std::array<Ns, 3> shortest_tries{119 * service_second, 299 * service_second, 899 * service_second};

}  // namespace

std::shared_ptr<Config> FaultyService::configuration() {
    auto made = std::make_shared<Config>(*sample_config(timing_of("wan"), nullptr));
    made->spec.groups.resize(1);
    GroupSpec& group = made->spec.groups[0];
    group.failover_backoff = true;
    group.failover_period = GroupSpec().failover_period;
    ResourceSpec& unit = group.resources[2];
    unit.attributes = {{"unit", "web.service"}, {"manual-stop", "hold"}, {"fault-follows", "restart"}};
    unit.online_timeout = unit.offline_timeout = ResourceSpec().online_timeout;
    unit.restart = {};
    unit.retry_after = std::chrono::seconds(2);
    unit.retry_at_most = std::chrono::seconds(15);
    unit.health = {{.start_period = unit.online_timeout, .start_period_adapts = true}};
    return made;
}

std::shared_ptr<Config> FaultyService::lone_configuration() {
    auto made = configuration();
    made->spec.groups[0].resources[1].type = "data";
    return made;
}

FaultyService::FaultyService(ConfigPtr const& config, std::uint64_t seed)
    : cluster({config, seed}), has_other_service_(config->spec.groups[0].resources[1].type != "data") {
    cluster.conditions.agents = {Agents::silent, Agents::silent};
    cluster.power_on(NodeIndex::a);
    cluster.power_on(NodeIndex::b);
    run(30 * service_second);
    outage_ = 0;
}

void FaultyService::strike(NodeIndex node, ServiceFault fault) {
    using Kind = ServiceFault::Kind;
    Server& own = servers_[at(node)];
    own.fault = fault;
    cut_starts_ = 0;
    if (is_served()) moves_before_fault_ = moves_;
    auto const only_if = [&fault](Kind kind) {
        return fault.kind == kind ? std::set<std::string>{server} : std::set<std::string>();
    };
    cluster.conditions.cannot_run[at(node)] = only_if(Kind::cannot_start);
    cluster.conditions.start_stalls[at(node)] = only_if(Kind::start_stalls);
    if (own.phase == Phase::serving) own.since = cluster.now;
    if (own.phase == Phase::serving && fault.kind >= Kind::cannot_start) cluster.resource_dies(node, server);
}

void FaultyService::report(Intervention seen, std::string const& resource) {
    cluster.intervene(owner_, resource, seen);
    if (resource == server) enter(owner_, seen == Intervention::none ? Phase::starting : Phase::reported);
}

void FaultyService::enter(NodeIndex node, Phase phase) {
    servers_[at(node)].phase = phase;
    servers_[at(node)].since = cluster.now;
    if (phase == Phase::hung) cluster.conditions.stop_stalls[at(node)].insert(server);
    if (phase == Phase::starting) cluster.conditions.stop_stalls[at(node)].clear();
}

void FaultyService::end_run(NodeIndex node, Intervention how) {
    if (!servers_[at(node)].fault.restart_delay) return cluster.resource_dies(node, server);
    cluster.intervene(node, server, how);
    cluster.intervene(node, server, Intervention::restarting);
    enter(node, Phase::awaits_restart);
}

void FaultyService::advance(NodeIndex node) {
    using Kind = ServiceFault::Kind;
    Server& own = servers_[at(node)];
    Running const& real = cluster.machine(node).running.at(server);
    if (real.truth != Truth::on || real.busy) return enter(node, Phase::off);
    if (std::exchange(own.action, real.serial) != real.serial || own.phase == Phase::off) enter(node, Phase::starting);
    Kind const kind = own.fault.kind;
    bool const is_due = cluster.now - own.since >= own.fault.after;
    if (own.phase == Phase::awaits_restart && cluster.now - own.since >= own.fault.restart_delay.value_or(0)) {
        cluster.intervene(node, server, Intervention::none);
        enter(node, Phase::starting);
    } else if (own.phase == Phase::starting && kind != Kind::never_answers && (kind < Kind::recovers || is_due)) {
        enter(node, Phase::serving);
    } else if (own.phase == Phase::serving && is_due) {
        if (kind == Kind::hangs) enter(node, Phase::hung);
        if (kind == Kind::crashes || kind == Kind::exits)
            end_run(node, kind == Kind::exits ? Intervention::exited : Intervention::crashed);
    }
}

// Only the cluster ends a start of these kinds before its timeout.
void FaultyService::count_cut_start(NodeIndex node) {
    Server& own = servers_[at(node)];
    Running const& real = cluster.machine(node).running.at(server);
    bool const is_starting = real.truth == Truth::starting || own.phase == Phase::starting;
    if (own.start_began && (!is_starting || real.serial != own.start_action)) {
        bool const is_early = cluster.now - *std::exchange(own.start_began, std::nullopt) < whole_start;
        if (is_early && own.phase != Phase::serving && own.fault.kind >= ServiceFault::Kind::start_stalls) ++cut_starts_;
    }
    if (is_starting && !own.start_began) own.start_began = cluster.now;
    own.start_action = real.serial;
    if (cut_starts_ > 1) throw Violation("outage", "a second start of one fault was cut off");
}

void FaultyService::check_move(int moves) {
    if (std::exchange(moves_, moves) == moves) return;
    Ns const stay = cluster.now - std::exchange(moved_at_, cluster.now);
    int const tries = moves - moves_before_fault_ - 2;
    if (moves > 2 && has_other_service_) throw Violation("outage", "a group of which a service serves has moved a third time");
    if (tries > 0 && stay < shortest_tries.at(static_cast<std::size_t>(std::min(tries, 3) - 1)))
        throw Violation("outage", "the standby was tried again too soon");
}

// As a patient check does. It waits less long for a server that has hung before.
void FaultyService::answer_check(NodeIndex node) {
    Server const& own = servers_[at(node)];
    event::HealthResult result{.resource = server, .result = own.phase == Phase::serving ? Health::ok : Health::failed};
    if (own.phase == Phase::starting)
        result.activity = own.fault.kind == ServiceFault::Kind::recovers ? Activity::works : Activity::idle;
    if (own.phase == Phase::hung) {
        Ns const silence = cluster.now - own.since;
        if (silence < (outage_ > silence + service_second ? time_to_notice_next_hang : time_to_notice_hang)) return;
        result.activity = Activity::hangs;
        result.latency = Duration{silence};
    }
    if (cluster.machine(node).running.at(server).checks) cluster.observe(node, result);
}

bool FaultyService::is_served() const {
    return std::ranges::count(servers_, Phase::serving, &Server::phase) > 0;
}

ResourceReport FaultyService::shown(NodeIndex seen_by) {
    return cluster.machine(seen_by).node->status({cluster.clock(seen_by), 0, 0}).groups[0].resources[2].report;
}

void FaultyService::run(Ns duration) {
    for (Ns const end = cluster.now + duration; cluster.now < end;) {
        cluster.run_until(cluster.now + service_step);
        for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
            if (!cluster.machine(node).up()) continue;
            advance(node);
            count_cut_start(node);
            if (cluster.now / service_step % 4 == 0) answer_check(node);
        }
        if (DecisionPtr const decision = cluster.machine(NodeIndex::a).node->decision()) {
            owner_ = decision->groups.at("web").owner;
            check_move(static_cast<int>(decision->groups.at("web").failovers.size()));
        }
        if (!is_served()) outage_ += service_step;
        if (expects_service && outage_ > longest_accepted_outage)
            throw Violation("outage", "the group has been down for 90 s beside a standby that could serve it");
    }
}

}  // namespace clusterd::sim
