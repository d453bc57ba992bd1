#include "clusterd/features/standby/duty/clients/inquirer.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/standby/model/messages/usual_answers.hpp"
#include "config/profiles/protocols.hpp"

#include <sstream>

namespace clusterd::clients {
namespace {

constexpr std::size_t most_sites_per_round = 8;  // Of one port. Each is a line in an access log.
constexpr std::size_t most_zones_per_round = 64;
constexpr Duration pause_of_rare_questions = std::chrono::minutes(15);

Question question_for(Service const& service, Listener const& listener) {
    return {service.resource, listener.address, listener.port, listener.udp};
}

std::string certified_names_key(Question const& question) {
    return "names " + dialect_key(question);
}

Answer usual_answer(Notes const& notes, Question const& question, std::string const& peer = {}) {
    return noted_answer(notes.get(answer_key(question, peer)));
}

std::vector<std::string> names_to_ask(Service const& service, Question const& port, Protocol const& protocol, Notes const& notes) {
    bool const is_dns = protocol.name == "dns";
    if (is_dns && !port.udp) return {"localhost"};
    std::vector<std::string> names;
    for (ServedName const& each : service.reading.names)
        if (each.protocol == protocol.name && each.name != "localhost") names.push_back(each.name);
    std::istringstream certified(names.empty() ? notes.get(certified_names_key(port)) : "");
    for (std::string name; certified >> name && (protocol.has_names || names.empty());) names.push_back(name);
    if (is_dns) names.insert(names.end(), {".", "localhost"});
    if (!is_dns && (protocol.has_names || names.empty())) names.emplace_back();
    return names;
}

// The names are remembered, so that a certificate for other names is noticed. One that names the node differs after a move.
void note_certified_names(Verdicts& verdicts, Question const& question) {
    if (!question.name.empty() || !verdicts.notes.get(certified_names_key(question)).empty()) return;
    std::string names;
    for (std::string const& name : question.credentials.names)
        if (!(name + ".").starts_with(verdicts.node + ".")) names += name + " ";
    verdicts.notes.set(certified_names_key(question), names);
}

// Trials must not expect an answer that the owner no longer asks for, such as that of a name that has left the configuration.
void forget_other_questions(Notes& notes, std::string const& resource, std::vector<Question> const& wanted) {
    for (Question old : usual_questions(notes.all(), resource)) {
        auto const is_same_port = [&old](Question const& each) { return dialect_key(each) == dialect_key(old); };
        auto const is_same = [&](Question const& each) {
            return each.name == old.name && each.asker == old.asker && each.dialect == old.dialect && is_same_port(each);
        };
        if (old.name == sign_of_life || std::ranges::none_of(wanted, is_same_port)) continue;
        for (Asker const asker : {Asker::owner, Asker::outsider}) {
            old.asker = asker;
            if (std::ranges::none_of(wanted, is_same)) notes.set(answer_key(old), "");
        }
    }
}

// One name that the owner gets is enough, because only the address differs. Recursion has access rules of its own.
// A server that refuses the loopback address gets all its questions from the standby, once it has answered the first.
std::vector<Question> questions_from_afar(std::vector<Question> const& own, Notes const& notes, std::string const& peer) {
    auto const as = [](Asker asker, Question question) {
        question.asker = asker;
        return question;
    };
    auto const best =
        std::ranges::find_if(own, [&notes](Question const& each) { return usual_answer(notes, each).grade >= Grade::missing; });
    std::vector<Question> all;
    if (best == own.end()) {
        if (peer.empty() || usual_answer(notes, own.front()).grade == Grade::not_asked) return all;
        bool const is_served = usual_answer(notes, as(Asker::standby, own.front()), peer).grade >= Grade::missing;
        for (Question const& each : own)
            if (all.size() < (is_served ? most_sites_per_round : 1)) all.push_back(as(Asker::standby, each));
        return all;
    }
    if (best->dialect.ends_with("http") && best->address.find(':') == std::string::npos) all.push_back(as(Asker::outsider, *best));
    for (Question const& each : own)
        if (!peer.empty() && (&each == &*best || (each.name == "." && usual_answer(notes, each).grade == Grade::good)))
            all.push_back(as(Asker::standby, each));
    return all;
}

// A server that always hangs up would seem to listen whenever it is slow, and to have become worse afterwards.
Question with_usual_dismissal(Question question, Notes const& notes) {
    if (question.name != sign_of_life || question.answer.grade != Grade::garbled) return question;
    bool const usually_answers = std::ranges::any_of(usual_questions(notes.all(), question.resource), [&](Question const& each) {
        return each.port == question.port && each.answer.grade == Grade::refused;
    });
    if (!usually_answers) question.answer = {Grade::good, "a reaction"};
    return question;
}

bool is_refusal_status(int status) {
    return status == 401 || status == 403;
}

std::string check_key(Port const& port) {
    return usual_status_key(port.group, port.attributes) + " " + port.address;
}

}  // namespace

std::vector<Question> Inquirer::questions_at(Known const& known, Listener const& listener, Notes const& notes,
                                             std::string const& peer) {
    Question question = question_for(known.service, listener);
    question.dialect = notes.get(dialect_key(question));
    auto const dialect = parse_dialect(question.dialect);
    if (!dialect || dialect->protocol->name == "none") return {};
    Protocol const& protocol = *dialect->protocol;
    std::vector<Question> all;
    bool all_rest = true;
    for (std::string& name : names_to_ask(known.service, question, protocol, notes)) {
        question.name = std::move(name);
        all.push_back(question);
        Grade const usual = usual_answer(notes, question).grade;
        all_rest = all_rest && usual != Grade::not_asked && usual <= Grade::refused;
    }
    if (protocol.tells_clients_apart && !dialect->proxy)
        std::ranges::move(questions_from_afar(all, notes, peer), std::back_inserter(all));
    if (all_rest && !listener.udp && !protocol.greets && protocol.name != "tcp") {
        question.name = sign_of_life;
        question.dialect = Dialect{find_protocol("tcp"), dialect->proxy, dialect->tls}.text();
        all.push_back(question);
    }
    return all;
}

// A server may not have been ready for the first attempt, and an operator may have accepted that it speaks another protocol now.
bool Inquirer::wants_identifying(Known const& known, Question const& port, Notes const& notes, Instant now) {
    Question question = port;
    question.dialect = notes.get(dialect_key(port));
    auto const pace = known.identified.find(dialect_key(port));
    if (pace != known.identified.end() && now < pace->second.due) return false;
    for (PortHint const& hint : known.service.reading.hints)
        if (hint.port == port.port && !hint.dialect.empty()) return hint.dialect != question.dialect;
    return question.dialect.empty() || question.dialect.ends_with("tcp") || usual_answer(notes, question).grade == Grade::garbled;
}

void Inquirer::plan_port(Known& known, Listener const& listener, Inquiry& inquiry, Notes const& notes, std::string const& peer,
                         Instant now) {
    if (Question const port = question_for(known.service, listener); wants_identifying(known, port, notes, now)) {
        if (inquiry.questions.size() < most_questions) inquiry.questions.emplace_back(port).is_identification = true;
        return;
    }
    std::vector<std::pair<Instant, Question>> due;
    bool owner_gets_worse = false;
    // One refusal is enough for a finding. The rest of the budget is needed to see the repair.
    auto const is_locked_out = [&known](Asker asker) {
        return std::ranges::any_of(known.asked, [asker](auto const& entry) {
            return entry.second.is_worse && entry.second.last.asker == asker && entry.second.last.answer.grade == Grade::refused;
        });
    };
    for (Question const& question : questions_at(known, listener, notes, peer)) {
        auto const [entry, is_new] = known.asked.try_emplace(answer_key(question, peer));
        Asked& asked = entry->second;
        if (is_new && usual_answer(notes, question, peer).grade == Grade::refused)
            asked.pace.follow(Grade::refused, false, true, now);
        if (question.asker == Asker::owner)
            owner_gets_worse = owner_gets_worse || asked.is_worse;
        else if (owner_gets_worse || budgets_[{question.resource, question.asker}].is_spent(now) ||
                 (!asked.is_worse && is_locked_out(question.asker)))
            continue;
        if (now < asked.pace.due) continue;
        due.emplace_back(asked.is_worse || question.asker != Asker::owner ? long_ago : asked.pace.asked, question);
    }
    std::ranges::stable_sort(due, {}, &std::pair<Instant, Question>::first);
    std::size_t const most = listener.udp ? most_zones_per_round : most_sites_per_round + 2;
    for (std::size_t index = 0; index < due.size() && inquiry.questions.size() < most_questions; ++index)
        if (index < most || due[index].first == long_ago) inquiry.questions.push_back(due[index].second);
}

void Inquirer::plan(Inquiry& inquiry, Notes const& notes, std::string const& peer, Instant now) {
    has_peer_ = !peer.empty();
    std::erase_if(known_, [&inquiry](auto const& entry) {
        return std::ranges::count(inquiry.services, entry.first, &Service::resource) == 0;
    });
    for (Service& service : inquiry.services) {
        Known& known = known_[service.resource];
        service.reading = known.service.reading;
        for (Listener const& listener : known.steady) plan_port(known, listener, inquiry, notes, peer, now);
    }
}

// Such a refusal is repeated too rarely to outlast what may have repaired it.
void Inquirer::forget_refusals_from_afar(Known& known, Instant due) {
    for (auto& [key, asked] : known.asked)
        if (asked.is_worse && asked.last.asker != Asker::owner && asked.last.answer.grade == Grade::refused)
            asked = {.last = {.asker = asked.last.asker}, .pace = {.due = due}};
}

// A port that a server opens for a single transfer must not get a question.
void Inquirer::take_service(Service const& service, Notes const& notes, Instant now) {
    Known& known = known_[service.resource];
    known.steady.clear();
    for (Listener const& listener : service.listeners) {
        if (std::ranges::count(known.service.listeners, listener) > 0 ||
            !notes.get(dialect_key(question_for(service, listener))).empty())
            known.steady.push_back(listener);
        else if (known.service.reading.stamp != service.reading.stamp || known.service.listeners.empty())
            is_learning_ = true;
    }
    if (known.service.reading.stamp != service.reading.stamp) {
        for (auto& [key, asked] : known.asked)
            if (asked.is_worse || asked.pace.poor_answers == 0 || now - asked.pace.asked > pause_of_rare_questions)
                asked.pace.asked = asked.pace.due = long_ago;
        forget_refusals_from_afar(known, now + std::chrono::seconds(5));  // The reload may still be to come.
        for (auto& [key, check] : refused_checks_)
            check.pace.due = std::min(check.pace.due, check.pace.asked + std::chrono::seconds(20));
    }
    known.service = service;
}

void Inquirer::take_dialect(Notes& notes, Question const& question, Instant now) {
    std::string const key = dialect_key(question);
    Pace& pace = known_[question.resource].identified[key];
    pace.due = now + std::chrono::seconds(60) * (1 << (3 * pace.poor_answers));
    if (question.dialect.empty()) return;
    pace.poor_answers = std::min(pace.poor_answers + 1, 4);
    // A server that hangs must not make its port forget its layers.
    if (!question.dialect.ends_with("tcp") || !notes.get(key).ends_with("tcp")) notes.set(key, question.dialect);
}

void Inquirer::take_answer(Verdicts& verdicts, Question const& question, Instant now) {
    if (question.answer.grade == Grade::not_asked) return;
    Known& known = known_[question.resource];
    std::string const key = answer_key(question, verdicts.peer);
    Asked& asked = known.asked[key];
    asked.last = question;
    Answer const usual = noted_answer(verdicts.notes.get(key));
    if (rank_of(question.answer.grade) > rank_of(usual.grade)) verdicts.notes.set(key, answer_note(question.answer));
    if (asked.is_worse && question.asker == Asker::owner && rank_of(question.answer.grade) >= rank_of(usual.grade))
        forget_refusals_from_afar(known, now);
    asked.is_worse = rank_of(question.answer.grade) < rank_of(usual.grade);
    asked.pace.follow(question.answer.grade, asked.is_worse, question.asker != Asker::owner, now);
    if (auto const dialect = parse_dialect(question.dialect); dialect && dialect->protocol->is_rare && !asked.is_worse)
        asked.pace.due = now + pause_of_rare_questions;
    if (question.answer.grade == Grade::refused) budgets_[{question.resource, question.asker}].spend(now);
    if (question.asker == Asker::owner) note_certified_names(verdicts, question);
}

void Inquirer::judge_service(Verdicts& verdicts, Known& known, Instant now, std::int64_t unix_time) {
    Service const& service = known.service;
    verdicts.notes.set("group of: " + service.resource, service.group);
    std::vector<Question> wanted;
    std::vector<Question> answered;
    // A port that has just been opened again keeps its findings.
    for (Listener const& listener : service.listeners) {
        bool const is_steady = std::ranges::count(known.steady, listener) > 0;
        Question const port = question_for(service, listener);
        if (is_steady && verdicts.notes.get(dialect_key(port)).empty() && wants_identifying(known, port, verdicts.notes, now))
            is_learning_ = true;
        for (Question& question : questions_at(known, listener, verdicts.notes, verdicts.peer_is_standby ? verdicts.peer : "")) {
            auto const asked = known.asked.find(answer_key(question, verdicts.peer));
            if (asked == known.asked.end() && is_steady && (has_peer_ || question.asker != Asker::standby)) is_learning_ = true;
            if (asked != known.asked.end() && asked->second.last.answer.grade != Grade::not_asked)
                answered.push_back(asked->second.last);
            wanted.push_back(std::move(question));
        }
    }
    forget_other_questions(verdicts.notes, service.resource, wanted);
    judge_answers(verdicts, service, answered);
    judge_certificates(verdicts, service, answered, unix_time);
    judge_udp_ports(verdicts, service);
}

void Inquirer::judge(Verdicts& verdicts, Inquiry const& inquiry, Instant now, std::int64_t unix_time) {
    is_learning_ = false;
    auto const is_healthy = [&inquiry](std::string const& resource) {
        return std::ranges::count(inquiry.services, resource, &Service::resource) > 0;
    };
    for (Question const& question : inquiry.questions) {
        if (!is_healthy(question.resource)) continue;
        if (question.is_identification)
            take_dialect(verdicts.notes, question, now);
        else
            take_answer(verdicts, with_usual_dismissal(question, verdicts.notes), now);
    }
    for (Service const& service : inquiry.services) take_service(service, verdicts.notes, now);
    for (auto& [resource, known] : known_) {
        if (is_healthy(resource)) {
            judge_service(verdicts, known, now, unix_time);
            continue;
        }
        for (auto& [key, asked] : known.asked) asked.last = {};
    }
}

void Inquirer::hurry() {
    for (auto& [resource, known] : known_)
        for (auto& [key, asked] : known.asked)
            if (asked.is_worse || asked.pace.poor_answers == 0) asked.pace.asked = asked.pace.due = long_ago;
}

std::vector<Question> Inquirer::good_pages(std::string const& group) const {
    constexpr std::size_t most_pages = 8;
    std::vector<Question> pages;
    for (auto const& [resource, known] : known_)
        for (auto const& [key, asked] : known.asked)
            if (Question const& last = asked.last; known.service.group == group && last.asker == Asker::owner &&
                                                   last.answer.grade == Grade::good && last.dialect.ends_with("http") &&
                                                   last.name != sign_of_life && pages.size() < most_pages)
                pages.push_back({last.resource, last.address, last.port, last.udp, last.dialect, last.name});
    return pages;
}

void Inquirer::withhold_refused_checks(std::vector<Port>& ports, Instant now) {
    for (Port& port : ports) {
        if (port.check != "http") continue;
        auto const refused = refused_checks_.find(check_key(port));
        bool const was_refused = refused != refused_checks_.end();
        if (is_refusal_status(port.owner_status)) {
            port.check.clear();
        } else if ((was_refused && now < refused->second.pace.due) || budgets_[{port.resource, Asker::standby}].is_spent(now)) {
            port.check.clear();
            port.standby_status = was_refused ? refused->second.status : 0;
        }
    }
}

void Inquirer::count_refused_checks(std::vector<Port> const& ports, Instant now) {
    for (Port const& port : ports) {
        if (port.check != "http" || port.standby_status == 0) continue;
        if (!is_refusal_status(port.standby_status)) {
            refused_checks_.erase(check_key(port));
            continue;
        }
        RefusedCheck& check = refused_checks_[check_key(port)];
        check.status = port.standby_status;
        check.pace.follow(Grade::refused, true, true, now);
        budgets_[{port.resource, Asker::standby}].spend(now);
    }
}

}  // namespace clusterd::clients
