#include "clusterd/features/standby/job/jobs.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/machine/survey.hpp"
#include "config/parse.hpp"

namespace clusterd {
namespace {

std::string survey_json(machine::SurveyOrder const& order) {
    ParseResult const parsed = parse_config(order.xml, "the active configuration", Standing::counts);
    if (!parsed.spec) return "cluster-agent cannot read the active configuration";
    machine::Survey survey = machine::survey_machine(*parsed.spec, order.node);
    for (ExpectedDifference const& each : parsed.telling.expected) survey.acknowledged.push_back({each.in, each.values});
    return machine::to_json(survey);
}

std::string compare_job_response(std::string_view verb, std::string_view body) {
    if (verb == "survey") {
        auto const order = machine::from_json<machine::SurveyOrder>(body);
        return order ? survey_json(*order) : order.error();
    }
    if (verb == "contents") {
        auto const wanted = machine::from_json<machine::Contents>(body);
        return wanted ? machine::to_json(machine::read_contents(*wanted)) : wanted.error();
    }
    if (verb == "propose") {
        auto const order = machine::from_json<machine::ProposalOrder>(body);
        return order ? machine::to_json(machine::propose_files(*order)) : order.error();
    }
    if (verb != "include-shares") return "the request is unknown";
    auto const included = machine::include_cluster_shares();
    return included ? "{}" : included.error();
}

}  // namespace

void run_compare_job(JobChannel& channel) {
    std::string const line = channel.receive();
    channel.send(compare_job_response(line.substr(0, line.find(' ')), line.substr(line.find(' ') + 1)));
}

}  // namespace clusterd
