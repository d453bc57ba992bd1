#include "clusterd/operations/procedures/pair.hpp"

#include <algorithm>

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/edit/command_stamp.hpp"

namespace clusterd::procedures {

std::string Machine::send(PackedAction action) {
    // One process writes all entries of a procedure, because a later run only undoes them.
    static std::int64_t calls = 0;
    return exchange({std::move(action), journal, ++calls});
}

Status Machine::status() {
    return value_or_stop(parse_status(perform(QueryDaemon{"/v1/status"})));
}

std::string Machine::configuration() {
    return perform(QueryDaemon{"/v1/config"});
}

Machine& MachinePair::node(std::string const& name) const {
    for (auto const& each : nodes)
        if (each && each->name == name) return *each;
    throw Stop{exit_failed, "neither machine has the name " + name};
}

std::vector<Machine*> MachinePair::machines() const {
    std::vector<Machine*> all{nodes[0].get(), nodes[1].get(), witness.get()};
    std::erase(all, nullptr);
    return all;
}

void MachinePair::apply(std::string const& xml, std::string const& over) {
    std::string const active = nodes[0]->configuration();
    if (editing::without_stamp(active) == editing::without_stamp(xml)) return;
    // `over` may be what an earlier step has applied, which has got its stamp here.
    std::string const& base = editing::without_stamp(active) == editing::without_stamp(over) ? active : over;
    give({.verb = Verb::apply, .config = unread_config(editing::with_stamp(xml, base)), .base = hash_config(base)});
}

void MachinePair::await(Duration limit, std::function<std::string()> const& obstacle, int code) {
    using namespace std::chrono_literals;
    Instant const start = now();
    Duration next_report = 10s;
    for (std::string text = obstacle(); !text.empty(); text = obstacle()) {
        Duration const waited = now() - start;
        if (waited > limit) throw Stop{code, text};
        if (waited > next_report) {
            say("Still waiting: " + text);
            next_report = waited + 20s;
        }
        // Clients may be waiting too, so the first looks come quickly.
        sleep(std::clamp<Duration>(waited / 4, 2ms, 500ms));
    }
}

std::optional<Stop> MachinePair::attempt(std::function<void()> const& work) const {
    auto failure = failure_from(work);
    bool const lost = std::ranges::any_of(nodes, [](auto const& each) { return each && each->is_lost(); });
    if (failure && (lost || failure->code == exit_interrupted)) throw Stop{*failure};
    return failure;
}

std::string MachinePair::obstacle_to(std::function<void()> const& work) const {
    auto const failure = attempt(work);
    return failure ? failure->message : "";
}

}  // namespace clusterd::procedures
