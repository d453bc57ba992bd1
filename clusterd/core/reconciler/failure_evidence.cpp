#include "clusterd/core/reconciler/failure_evidence.hpp"

#include "clusterd/core/model/catalogue.hpp"

namespace clusterd {
namespace {

std::string evidence_duration(Duration duration) {
    std::int64_t const ms = to_ms(duration);
    if (ms < 10'000) return std::to_string(ms) + " ms";
    return ms < 600'000 ? std::to_string(ms / 1000) + " s" : std::to_string(ms / 60'000) + " min";
}

char const* check_result_name(Health result) {
    switch (result) {
        case Health::ok:
            return "ok";
        case Health::degraded:
            return "degraded";
        case Health::failed:
            return "failed";
        case Health::unknown:
            return "could not be run";
        case Health::none:
            break;
    }
    return "not run yet";
}

Reason check_evidence(HealthSpec const& spec, HealthCounter::Check const& check) {
    char const* const result = check_result_name(check.result);
    if (check.failed_in_row == 0) return reasons::health_check_result(spec.type, result);
    return reasons::health_check_failure_count(spec.type, result, check.failed_in_row, spec.failures);
}

}  // namespace

std::string failure_evidence(Instant now, ResourceSpec const& spec, ResourceState state, HealthCounter const& health,
                             RestartPolicy const& restarts) {
    std::string text;
    if (state == ResourceState::online && restarts.online_since() != long_ago)
        text = text_of(reasons::resource_uptime(evidence_duration(now - restarts.online_since()))) + "; ";
    for (std::size_t index = 0; index < health.checks().size(); ++index)
        text += text_of(check_evidence(spec.health[index], health.checks()[index])) + "; ";
    int const used = restarts.used_at(now, spec.restart);
    return text + text_of(reasons::resource_restart_count(used, spec.restart.limit, evidence_duration(spec.restart.period)));
}

}  // namespace clusterd
