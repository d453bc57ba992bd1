#include "clusterd/programs/worker/duties/duties.hpp"

#include "clusterd/core/model/cause.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr std::size_t most_findings_of_a_duty = 100;
// The first steps of a failover come before any duty's reaction to it.
constexpr Duration duties_follow_after = std::chrono::milliseconds(20);

}  // namespace

class Duties::Post : public DutyPost {
public:
    Post(Duties& duties, std::string duty_name) : all(duties), name(std::move(duty_name)) {}

    void report(std::vector<Finding> found) override {
        if (found.size() > most_findings_of_a_duty) found.resize(most_findings_of_a_duty);
        if (found == findings) return;
        findings = std::move(found);
        share_findings();
    }
    bool has_peer() const override { return all.has_peer_; }
    void tell_peer(std::string_view payload) override { all.send({.kind = DutyKind::message, .duty = name}, payload); }
    void ask(NodeIndex node, DutyRequest request, Duration patience, DutyReply reply) override {
        all.ask(node, std::move(request), patience, std::move(reply));
    }
    void release_starts() override {
        all.later([this] { all.release_starts(); });
    }

    void share_findings() const { all.send({.kind = DutyKind::findings, .duty = name, .findings = findings}); }

    Duties& all;
    std::string name;
    std::vector<Finding> findings;
    std::unique_ptr<Duty> duty;
};

Duties::Duties(Loop& loop, NodeIndex self, std::array<std::string, 2> node_names, PeerMessages const& peer, PassOn pass_on)
    : loop_(loop), self_(self), node_names_(std::move(node_names)), peer_(peer), pass_on_(std::move(pass_on)) {}

Duties::~Duties() = default;

void Duties::add(std::string name, Maker const& make) {
    auto post = std::make_unique<Post>(*this, std::move(name));
    post->duty = make(*post);
    posts_.push_back(std::move(post));
}

Duties::Post* Duties::find(std::string_view name) const {
    auto const found =
        std::ranges::find_if(posts_, [name](auto const& post) { return post->name == name || post->duty->answers_for(name); });
    return found == posts_.end() ? nullptr : found->get();
}

void Duties::later(std::function<void()> work) {
    loop_.post([alive = std::weak_ptr(alive_), work = std::move(work)] {
        if (!alive.expired()) work();
    });
}

bool Duties::withholds(Event const& event, std::size_t offered) {
    for (std::size_t place = offered; place < posts_.size(); ++place) {
        EventOffer offer(event, withheld_, [this, place](Event released) { pass_on_(std::move(released), place + 1); });
        posts_[place]->duty->intercept(offer);
        if (offer.is_taken()) return true;
    }
    return false;
}

bool Duties::withholds(Effect const& effect) {
    auto const* const update = std::get_if<effect::CommandUpdate>(&effect);
    return update != nullptr &&
           std::ranges::any_of(posts_, [update](auto const& post) { return post->duty->withholds_update(*update); });
}

void Duties::see(Event const& event) {
    for (auto const& post : posts_) post->duty->see(event);
}

void Duties::before(Effect const& effect) {
    for (auto const& post : posts_) post->duty->before(effect);
}

void Duties::after_step(ConfigPtr const& config, DecisionPtr const& decision) {
    if (config == config_ && decision == decision_) return;
    config_ = config;
    decision_ = decision;
    follow_soon();
}

bool Duties::is_held(effect::ResourceAction const& start) const {
    return std::ranges::any_of(posts_, [&start](auto const& post) { return post->duty->holds_back(start); });
}

bool Duties::holds_back(effect::ResourceAction const& action, std::function<void(effect::ResourceAction const&)> perform) {
    if (action.kind == ActionKind::prepare) return false;
    auto const earlier =
        std::ranges::find_if(held_, [&action](HeldStart const& held) { return held.action.resource == action.resource; });
    if (earlier != held_.end()) {
        HeldStart const overtaken = std::move(*earlier);
        held_.erase(earlier);
        // The core waits for the end of a call to a database's server, whatever it orders next.
        if (is_copy_call(overtaken.action.kind)) overtaken.perform(overtaken.action);
    }
    if ((action.kind != ActionKind::start && action.kind != ActionKind::start_copy) || !is_held(action)) return false;
    held_.push_back({action, std::move(perform)});
    return true;
}

// Performing one start may run a step of the core that cancels the others.
void Duties::release_starts() {
    for (;;) {
        auto const ready = std::ranges::find_if(held_, [this](HeldStart const& held) { return !is_held(held.action); });
        if (ready == held_.end()) return;
        HeldStart const start = std::move(*ready);
        held_.erase(ready);
        start.perform(start.action);
    }
}

void Duties::follow_soon() {
    if (std::exchange(follow_is_due_, true)) return;
    follow_timer_ = loop_.at(loop_.now().mono + duties_follow_after, [this] {
        follow_is_due_ = false;
        for (auto const& post : posts_) post->duty->follow();
    });
}

void Duties::peer_connected() {
    peer_lost();
    peer_.send(PeerMessage::duty, duty_message({.kind = DutyKind::hello}, {}));
}

void Duties::peer_lost() {
    ++session_;
    if (!std::exchange(has_peer_, false)) return;
    peer_findings_.clear();
    for (auto const& [id, awaited] : awaited_)
        if (awaited.node != self_) finish(id, Error{"the connection to " + node_names_[at(awaited.node)] + " was lost"});
    follow_soon();
}

void Duties::send(DutyHeader const& header, std::string_view body) const {
    if (has_peer_) peer_.send(PeerMessage::duty, duty_message(header, body));
}

void Duties::take(std::string_view payload) {
    auto const message = read_duty_message(payload);
    if (!message) return;  // A later version may send other kinds.
    DutyHeader const& header = message->header;
    switch (header.kind) {
        case DutyKind::hello:
            has_peer_ = true;
            for (auto const& post : posts_) {
                if (!post->findings.empty()) post->share_findings();
                post->duty->peer_connected();
            }
            return follow_soon();
        case DutyKind::findings:
            peer_findings_.erase(header.duty);
            if (!header.findings.empty()) peer_findings_[header.duty] = header.findings;
            return;
        case DutyKind::message:
            if (Post const* const post = find(header.duty)) post->duty->from_peer(message->body);
            return;
        case DutyKind::request:
            return answer_peer(header, message->body);
        case DutyKind::answer:
            return finish(header.id, std::string(message->body));
        case DutyKind::error:
            return finish(header.id, Error{std::string(message->body)});
    }
}

std::optional<api::Access> Duties::needs(std::string_view duty, std::string_view verb) const {
    Post const* const post = find(duty);
    return post != nullptr ? post->duty->needs(verb) : std::nullopt;
}

void Duties::ask(NodeIndex node, DutyRequest request, Duration patience, DutyReply reply) {
    std::int64_t const id = ++last_id_;
    std::string const& name = node_names_[at(node)];
    auto const expire = [this, id, name, patience] {
        finish(id, Error{name + " did not answer within " + std::to_string(to_ms(patience) / 1000) + " s"});
    };
    awaited_.emplace(id, Awaited{node, std::move(reply), loop_.at(loop_.now().mono + patience, expire)});
    if (node == self_)
        later([this, id, request = std::move(request)] {
            answer_here(request, [this, id](Result<std::string> result) { finish(id, std::move(result)); });
        });
    else if (!has_peer_)
        finish(id, Error{peer_.connected() ? name + " runs an older clusterd. Upgrade it first" : name + " is not connected"});
    else if (request.body.size() > largest_duty_body)
        finish(id, Error{"the request is larger than 7 MiB"});
    else
        send({.kind = DutyKind::request, .duty = request.duty, .id = id, .verb = request.verb, .user = request.user}, request.body);
}

void Duties::answer_here(DutyRequest const& request, DutyReply const& reply) {
    if (Post const* const post = find(request.duty)) return post->duty->answer(request, reply);
    reply(Error{node_names_[at(self_)] + " does not know the request '" + request.duty + "'. Upgrade it first"});
}

void Duties::answer_peer(DutyHeader const& header, std::string_view body) {
    answer_here({header.duty, header.verb, std::string(body), header.user},
                [this, id = header.id, session = session_](Result<std::string> result) {
                    if (session != session_) return;
                    if (result && result->size() > largest_duty_body) result = Error{"the answer is larger than 7 MiB"};
                    send({.kind = result ? DutyKind::answer : DutyKind::error, .id = id}, result ? *result : result.error());
                });
}

void Duties::finish(std::int64_t id, Result<std::string> result) {
    later([this, id, result = std::move(result)]() mutable {
        if (auto const entry = awaited_.extract(id); entry && entry.mapped().reply) entry.mapped().reply(std::move(result));
    });
}

std::vector<Finding> Duties::findings() const {
    std::vector<Finding> all;
    for (auto const& post : posts_) all.insert(all.end(), post->findings.begin(), post->findings.end());
    for (auto const& [duty, findings] : peer_findings_)
        for (Finding const& finding : findings)
            if (std::ranges::find(all, finding) == all.end()) all.push_back(finding);
    return all;
}

void Duties::complete(Status& status) const {
    for (Finding const& finding : findings()) status.warn(finding);
    for (auto const& post : posts_) post->duty->complete(status);
}

Readinesses Duties::with_findings(Readinesses both) const {
    for (Finding const& finding : findings()) {
        if (!finding.hinders) continue;
        // These are measured again and again. By contrast, the cause of an earlier failed start may be gone.
        bool const is_measured = finding.cause == Cause::standby_firewall || finding.cause == Cause::client_route;
        if (auto& node = *finding.hinders == self_ ? both.own : both.peer)
            node->lacks.emplace_back(finding).definite = finding.definite || is_measured;
    }
    return both;
}

}  // namespace clusterd
