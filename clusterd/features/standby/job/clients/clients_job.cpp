// See clients_job.hpp.
#include "clusterd/features/standby/job/clients/clients_job.hpp"

#include "clusterd/features/standby/job/clients/asking.hpp"
#include "clusterd/features/standby/job/clients/back_ends.hpp"
#include "clusterd/features/standby/job/clients/knocker.hpp"
#include "clusterd/features/standby/job/clients/own_network.hpp"
#include "clusterd/features/standby/job/clients/remote_clients.hpp"
#include "clusterd/features/standby/job/clients/requests.hpp"
#include "clusterd/features/standby/job/clients/served_ports.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <set>
#include <stdexcept>

namespace clusterd::clients {
namespace {

constexpr std::chrono::seconds time_for_requests(5);  // In each step. The remaining ports only get their knocks.

struct KnockPath {
    std::uint32_t number;
    Knock Port::* result;
    std::string Port::* from;
    std::string Port::* to;
};
using KnockPaths = std::array<KnockPath, 2>;
constexpr KnockPaths paths_of_standby{{{0, &Port::to_floating, &Port::standby_address, &Port::address},
                                       {1, &Port::to_owner, &Port::standby_address, &Port::owner_address}}};
constexpr KnockPaths paths_of_owner{{{2, &Port::to_standby, &Port::owner_address, &Port::standby_address},
                                     {3, &Port::as_stranger, &Port::address, &Port::standby_address}}};

std::uint32_t knock_id(Survey const& survey, Port const& port, KnockPath const& path) {
    static_assert(most_ports <= 256);
    return std::uint32_t{survey.round} << 10U | static_cast<std::uint32_t>(&port - survey.ports.data()) << 2U | path.number;
}

// A port without a socket is served through NAT or IPVS, whose rules the standby does not have yet.
bool is_worth_a_knock(Survey const& survey, Port const& port, KnockPath const& path) {
    if ((port.*path.to).empty()) return false;
    if (path.result == &Port::to_floating) return true;
    return port.listening && !(port.*path.from).empty() && (path.result != &Port::to_owner || survey.with_control);
}

void knock_along(KnockPaths const& paths, Survey& survey, Knocker& knocker) {
    std::vector<Knocker::Order> orders;
    for (Port const& port : survey.ports)
        for (KnockPath const& path : paths)
            if (is_worth_a_knock(survey, port, path))
                orders.push_back({knock_id(survey, port, path), port.*path.from, port.*path.to, port.number, port.udp});
    knocker.knock(orders);
    for (Port& port : survey.ports)
        for (KnockPath const& path : paths) (port.*path.result).response = knocker.response(knock_id(survey, port, path));
}

void count_arrivals(KnockPaths const& paths, Survey& survey, Knocker& knocker) {
    knocker.receive();
    for (Port& port : survey.ports)
        for (KnockPath const& path : paths) {
            Knock& knock = port.*path.result;
            knock.arrived_at = knocker.arrival_port(knock_id(survey, port, path));
            knock.arrived = knock.arrived_at != 0;
        }
}

// The first address of a client's /24 stands in for the client, so that no rate limit or ban counts a knock against a real one.
// The result is empty if a knock from the peer's address fails too, because the source is then not the reason.
std::vector<Admission> admissions(Network const& network, Knocker::Order const& from_peer, Knocker& knocker) {
    std::set<std::string> clients(network.clients.begin(), network.clients.end());
    clients.insert(any_client);
    std::vector<Admission> results;
    Knocker::Order order = from_peer;
    for (std::string const& client : clients) {
        if (client.find(':') != std::string::npos) continue;
        ++order.id;
        order.from = client.substr(0, client.rfind('.')) + ".0";
        if (auto const result = knocker.rehearse(order)) results.emplace_back(*result).client = client;
    }
    if (!std::ranges::all_of(results, &Admission::reply) && !knocker.rehearse(from_peer).value_or(Admission{}).reply)
        results.clear();
    return results;
}

void rehearse_remote_clients(Survey& survey, bool as_owner, Knocker& knocker) {
    constexpr std::uint32_t first_id = 1U << 18U, most_rehearsed_ports = 8;
    auto const has_router = [](Routing const& routing) { return !routing.v6 && !routing.gateways.empty(); };
    if (std::ranges::none_of(survey.network.routing, has_router)) return;
    std::uint32_t count = 0;
    for (Port& port : survey.ports) {
        if (!port.listening || port.to_floating.response != Response::open || port.address.find(':') != std::string::npos) continue;
        if (port.owner_address.empty() || port.standby_address.empty() || ++count > most_rehearsed_ports) continue;
        std::uint32_t const id = first_id | count << 8U;
        if (as_owner)
            port.owner_admits = admissions(survey.network, {id, port.standby_address, port.address, port.number}, knocker);
        else
            port.standby_admits = admissions(survey.network, {id, port.owner_address, port.standby_address, port.number}, knocker);
    }
}

void prepare_knocks(Survey& survey, OwnAddresses const& own, std::string Port::* own_address, Knocker& knocker) {
    for (Port& port : survey.ports) {
        if (port.address.empty()) continue;
        knocker.watch(port.address.find(':') != std::string::npos, port.udp);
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

void look_as_owner(Survey& survey, Knocker& knocker) {
    OwnAddresses const own(survey.network.floating);
    examine_network(survey.network, own);
    examine_remote_clients(survey.network, own);
    complete_ports(survey);
    std::erase_if(survey.ports, [&own](Port const& port) { return !port.address.empty() && !own.find(port.address); });
    Instant const end = boot_now() + time_for_requests;
    for (Port& port : survey.ports)
        if (boot_now() < end) request_as_owner(port);
    if (auto& inquiry = survey.inquiry)
        side_by_side({[&] { inquire_as_owner(*inquiry, own); }, [&] { approach_as_owner(inquiry->back_ends, survey.network); }});
    prepare_knocks(survey, own, &Port::owner_address, knocker);
}

void visit_as_standby(Survey& survey, Knocker& knocker) {
    prepare_knocks(survey, OwnAddresses(survey.network.floating), &Port::standby_address, knocker);
    knock_along(paths_of_standby, survey, knocker);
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

}  // namespace

void run_clients_job(JobChannel& channel) {
    ::setenv("RES_OPTIONS", "timeout:2 attempts:1", 1);  // A name server that is down must not outlast the step.
    for (Knocker knocker;;) {
        auto survey = parse_survey(channel.receive());
        if (!survey) throw std::runtime_error(survey.error());
        switch (survey->step) {
            case Step::look:
                look_as_owner(*survey, knocker);
                break;
            case Step::visit:
                visit_as_standby(*survey, knocker);
                break;
            case Step::knock:
                knock_along(paths_of_owner, *survey, knocker);
                count_arrivals(paths_of_standby, *survey, knocker);
                rehearse_remote_clients(*survey, true, knocker);
                if (survey->inquiry) compare_requests(survey->inquiry->back_ends);
                break;
            case Step::count:
                count_arrivals(paths_of_owner, *survey, knocker);
                rehearse_remote_clients(*survey, false, knocker);
                break;
            case Step::store:
                store_notes(*survey);
                break;
        }
        channel.send(survey_json(*survey));
    }
}

}  // namespace clusterd::clients
