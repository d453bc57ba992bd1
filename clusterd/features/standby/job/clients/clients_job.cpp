#include "clusterd/features/standby/job/clients/asking.hpp"
#include "clusterd/features/standby/job/clients/back_ends.hpp"
#include "clusterd/features/standby/job/clients/own_network.hpp"
#include "clusterd/features/standby/job/clients/port_prober.hpp"
#include "clusterd/features/standby/job/clients/remote_clients.hpp"
#include "clusterd/features/standby/job/clients/requests.hpp"
#include "clusterd/features/standby/job/clients/served_ports.hpp"
#include "clusterd/features/standby/job/firewall/site_rules.hpp"
#include "clusterd/features/standby/job/jobs.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <set>
#include <stdexcept>
#include <thread>

namespace clusterd::clients {
namespace {

constexpr std::chrono::seconds time_for_requests(5);  // In each step. The remaining ports only get their probes.

struct ProbePath {
    std::uint32_t number;
    PortProbe Port::* result;
    std::string Port::* from;
    std::string Port::* to;
};
using ProbePaths = std::array<ProbePath, 2>;
constexpr ProbePaths paths_of_standby{{{0, &Port::to_floating, &Port::standby_address, &Port::address},
                                       {1, &Port::to_owner, &Port::standby_address, &Port::owner_address}}};
constexpr ProbePaths paths_of_owner{{{2, &Port::to_standby, &Port::owner_address, &Port::standby_address},
                                     {3, &Port::as_stranger, &Port::address, &Port::standby_address}}};

std::uint32_t probe_id(Survey const& survey, Port const& port, ProbePath const& path) {
    static_assert(most_ports <= 256);
    return std::uint32_t{survey.round} << 10U | static_cast<std::uint32_t>(&port - survey.ports.data()) << 2U | path.number;
}

// A port without a socket is served through NAT or IPVS, whose rules the standby does not have yet.
bool is_worth_a_probe(Survey const& survey, Port const& port, ProbePath const& path) {
    if ((port.*path.to).empty()) return false;
    if (path.result == &Port::to_floating) return true;
    return port.listening && !(port.*path.from).empty() && (path.result != &Port::to_owner || survey.with_control);
}

void probe_along(ProbePaths const& paths, Survey& survey, PortProber& prober) {
    std::vector<PortProber::Order> orders;
    for (Port const& port : survey.ports)
        for (ProbePath const& path : paths)
            if (is_worth_a_probe(survey, port, path))
                orders.push_back({probe_id(survey, port, path), port.*path.from, port.*path.to, port.number, port.udp});
    prober.probe(orders);
    for (Port& port : survey.ports)
        for (ProbePath const& path : paths) (port.*path.result).response = prober.response(probe_id(survey, port, path));
}

void count_arrivals(ProbePaths const& paths, Survey& survey, PortProber& prober) {
    prober.receive();
    for (Port& port : survey.ports)
        for (ProbePath const& path : paths) {
            PortProbe& probe = port.*path.result;
            probe.arrived_at = prober.arrival_port(probe_id(survey, port, path));
            probe.arrived = probe.arrived_at != 0;
        }
}

// The first address of a client's /24 stands in for the client, so that no rate limit or ban counts a probe against a real one.
// The result is empty if a probe from the peer's address fails too, because the source is then not the reason.
std::vector<Admission> admissions(Network const& network, PortProber::Order const& from_peer, PortProber& prober) {
    std::set<std::string> clients(network.clients.begin(), network.clients.end());
    clients.insert(any_client);
    std::vector<Admission> results;
    PortProber::Order order = from_peer;
    for (std::string const& client : clients) {
        if (client.find(':') != std::string::npos) continue;
        ++order.id;
        order.from = client.substr(0, client.rfind('.')) + ".0";
        if (auto const result = prober.test_own_firewall(order)) results.emplace_back(*result).client = client;
    }
    if (!std::ranges::all_of(results, &Admission::reply) && !prober.test_own_firewall(from_peer).value_or(Admission{}).reply)
        results.clear();
    return results;
}

void test_remote_clients(Survey& survey, bool as_owner, PortProber& prober) {
    constexpr std::uint32_t first_id = 1U << 18U, most_tested_ports = 8;
    auto const has_router = [](Routing const& routing) { return !routing.v6 && !routing.gateways.empty(); };
    if (std::ranges::none_of(survey.network.routing, has_router)) return;
    std::uint32_t count = 0;
    for (Port& port : survey.ports) {
        if (!port.listening || port.to_floating.response != Response::open || port.address.find(':') != std::string::npos) continue;
        if (port.owner_address.empty() || port.standby_address.empty() || ++count > most_tested_ports) continue;
        std::uint32_t const id = first_id | count << 8U;
        if (as_owner)
            port.owner_admits = admissions(survey.network, {id, port.standby_address, port.address, port.number}, prober);
        else
            port.standby_admits = admissions(survey.network, {id, port.owner_address, port.standby_address, port.number}, prober);
    }
}

void prepare_probes(Survey& survey, OwnAddresses const& own, std::string Port::* own_address, PortProber& prober) {
    for (Port& port : survey.ports) {
        if (port.address.empty()) continue;
        prober.watch(port.address.find(':') != std::string::npos, port.udp);
        if (auto const found = own.beside(port.address)) port.*own_address = format_address(found->address);
    }
}

Service const* service_of(Inquiry const& inquiry, Question const& question) {
    auto const found = std::ranges::find(inquiry.services, question.resource, &Service::resource);
    return found == inquiry.services.end() ? nullptr : &*found;
}

// A question is planned before the round, so its server or its address may have left since.
void inquire_as_owner(Inquiry& inquiry, OwnAddresses const& own) {
    std::vector<Question*> questions;
    for (Question& question : inquiry.questions) {
        Service const* const service = service_of(inquiry, question);
        auto const is_its = [&question](Listener const& each) { return each.port == question.port && each.udp == question.udp; };
        if (question.asker != Asker::standby && service != nullptr && own.find(question.address) &&
            std::ranges::any_of(service->listeners, is_its))
            questions.push_back(&question);
    }
    ask_all(questions, boot_now() + time_for_requests, [&inquiry](Question& question) {
        if (!question.is_identification) return ask(question);
        auto const& hints = service_of(inquiry, question)->reading.hints;
        auto const hint = std::ranges::find(hints, question.port, &PortHint::port);
        identify(question, hint == hints.end() ? PortHint{} : *hint);
    });
}

// The standby's own address adds nothing where the owner has just got a poor answer, or where the standby repeats a check.
void inquire_as_standby(Survey& survey) {
    auto& all = survey.inquiry->questions;
    std::vector<Question*> questions;
    for (Question& question : all) {
        bool const is_pointless = std::ranges::any_of(survey.ports, [&question](Port const& port) {
            return port.address == question.address && port.number == question.port && !port.udp && !question.udp &&
                   (port.to_floating.response != Response::open || port.owner_status != 0);
        });
        bool const fails_anyway = std::ranges::any_of(all, [&question](Question const& own) {
            return own.asker == Asker::owner && own.resource == question.resource && own.port == question.port &&
                   own.name == question.name && own.answer.grade != Grade::not_asked && own.answer.grade < Grade::missing &&
                   (!own.udp || !own.name.empty());
        });
        if (question.asker == Asker::standby && !is_pointless && !fails_anyway) questions.push_back(&question);
    }
    ask_all(questions, boot_now() + time_for_requests);
}

void look_as_owner(Survey& survey, PortProber& prober) {
    OwnAddresses const own(survey.network.floating);
    examine_network(survey.network, own);
    examine_remote_clients(survey.network, own);
    complete_ports(survey);
    survey.owner_may_filter = !survey.network.floating.empty() && firewalls::may_have_site_rules();
    std::erase_if(survey.ports, [&own](Port const& port) { return !port.address.empty() && !own.find(port.address); });
    Instant const end = boot_now() + time_for_requests;
    for (Port& port : survey.ports)
        if (boot_now() < end) request_as_owner(port);
    if (auto& inquiry = survey.inquiry)
        side_by_side({[&] { inquire_as_owner(*inquiry, own); }, [&] { approach_as_owner(inquiry->back_ends, survey.network); }});
    prepare_probes(survey, own, &Port::owner_address, prober);
}

void visit_as_standby(Survey& survey, PortProber& prober) {
    OwnAddresses const own(survey.network.floating);
    prepare_probes(survey, own, &Port::standby_address, prober);
    probe_along(paths_of_standby, survey, prober);
    // A standby whose own cable is out learns nothing about the owner, or about either firewall.
    for (Port& port : survey.ports) {
        if (port.address.empty() || !own.has_no_carrier_beside(port.address)) continue;
        port.to_floating = port.to_owner = {};
        port.standby_address.clear();
    }
    Instant const end = boot_now() + time_for_requests;
    for (Port& port : survey.ports) {
        bool const may_answer = port.to_floating.response == (port.udp ? Response::none : Response::open);
        if (may_answer && boot_now() < end) request_as_standby(port);
        if (port.standby_status == 401 || port.standby_status == 403) break;  // Many refusals would get this node banned.
    }
    if (auto& inquiry = survey.inquiry)
        side_by_side({[&] { inquire_as_standby(survey); }, [&] { approach_as_standby(inquiry->back_ends); }});
}

// A damaged file is replaced, because the peer has the notes too, and most can be learned again.
void store_notes(Survey& survey) {
    auto const text = os::read_file(survey.notes_file, 8U << 20U);
    auto const stored = parse_survey(text ? *text : "");
    std::vector<Note> const before = stored ? stored->notes : std::vector<Note>();
    survey.notes = merged_notes(before, survey.notes);
    if (survey.notes != before && !os::replace_file(survey.notes_file, survey_json({.notes = survey.notes})))
        survey.notes_file.clear();
}

// A slow answer is the application's, so the next request follows at once. A quick error gets a pause.
void await_good_answers(std::vector<Question>& questions) {
    Instant const began = boot_now(), deadline = began + std::chrono::seconds(seconds_for_usual_answers);
    while (!questions.empty() && boot_now() < deadline) {
        Question& question = questions.back();
        Instant const next = boot_now() + std::max<Duration>(std::chrono::milliseconds(50), (boot_now() - began) / 20);
        ask(question);
        if (question.answer.grade == Grade::good || question.answer.grade == Grade::not_asked)
            questions.pop_back();
        else
            std::this_thread::sleep_for(next - boot_now());
    }
}

}  // namespace

void run_clients_job(JobChannel& channel) {
    ::setenv("RES_OPTIONS", "timeout:2 attempts:1", 1);  // A name server that is down must not outlast the step.
    for (PortProber prober;;) {
        auto survey = parse_survey(channel.receive());
        if (!survey) throw std::runtime_error(survey.error());
        switch (survey->step) {
            case Step::look:
                look_as_owner(*survey, prober);
                break;
            case Step::visit:
                visit_as_standby(*survey, prober);
                break;
            case Step::knock:
                probe_along(paths_of_owner, *survey, prober);
                count_arrivals(paths_of_standby, *survey, prober);
                test_remote_clients(*survey, true, prober);
                if (survey->inquiry) compare_requests(survey->inquiry->back_ends);
                break;
            case Step::count:
                count_arrivals(paths_of_owner, *survey, prober);
                test_remote_clients(*survey, false, prober);
                break;
            case Step::store:
                store_notes(*survey);
                break;
            case Step::await:
                if (survey->inquiry) await_good_answers(survey->inquiry->questions);
                break;
        }
        channel.send(survey_json(*survey));
    }
}

}  // namespace clusterd::clients
