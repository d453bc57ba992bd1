#include "clusterd/programs/worker/configuration/config_changes.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/programs/worker/configuration/data_changes.hpp"
#include "clusterd/programs/worker/duties/duties.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/default_access.hpp"
#include "config/defaults_marker.hpp"

#include <utility>

namespace clusterd {

ConfigChanges::ConfigChanges(std::string node_name, Uses uses, std::function<void(effect::CommandUpdate const&)> refused)
    : node_name_(std::move(node_name)), uses_(uses), refused_(std::move(refused)) {}

void ConfigChanges::apply(Command command) {
    DecisionPtr const decision = uses_.node.decision();
    ConfigPtr const active = uses_.node.config();
    // A client has seen the text without the marker.
    if (command.base != Hash{} && command.base == hash_config(users_text(active->xml))) command.base = active->hash;
    uses_.reader.read_in_background(command.config->xml, "the configuration", Standing::proposed,
                                    (decision ? decision->config : active)->spec.has_marker,
                                    [this, command](Result<ConfigPtr> const& config) { parsed(command, config); });
}

// Beside version 0.7.0, the marker would also change the peer's resources. A rollback could take it away again.
void ConfigChanges::complete_stored_text() {
    DecisionPtr const decision = uses_.node.decision();
    if (!decision) return;
    inherited_.follow(decision->config);
    if ((decision->config->spec.has_marker && !inherited_.is_unwritten()) || decision->unconfirmed.until_wall_ms != 0) return;
    Now const now = uses_.loop.now();
    bool const leads_pair = leader_of(decision->id.term) == uses_.self && uses_.node.resume_state().role == Role::joined;
    if (!leads_pair || !uses_.node.may_start() || !uses_.versions.peer_has_one_behaviour() || now.mono < next_marking_) return;
    next_marking_ = now.mono + std::chrono::seconds(10);
    Command command;
    command.id = "marker-" + node_name_ + "-" + std::to_string(now.wall_ms);
    command.verb = Verb::apply;
    command.user = "clusterd";
    command.reason = "both nodes are upgraded";
    command.base = decision->config->hash;
    uses_.reader.read_in_background(users_text(decision->config->xml), "the configuration", Standing::counts, true,
                                    [this, command](Result<ConfigPtr> const& config) mutable {
                                        if (!config) return;
                                        command.config = *config;
                                        uses_.queue.dispatch(event::CommandGiven{std::move(command)});
                                    });
}

void ConfigChanges::parsed(Command command, Result<ConfigPtr> const& config) {
    Result<Done> const usable = config ? uses_.versions.check_readable(uses_.node.spec(), (*config)->xml) : config.failure();
    if (!usable) return refused_({command.id, Outcome::refused, "nothing was changed: " + usable.error()});
    if (auto const objection = objection_to_omission(uses_.node.spec(), (*config)->spec, users_text((*config)->xml)))
        return refused_({command.id, Outcome::refused, "nothing was changed: " + *objection});
    command.config = *config;
    check_data_change({uses_.duties, uses_.self, uses_.node.spec()}, command, [this, command](Result<Done> const& safe) {
        if (!safe) return refused_({command.id, Outcome::refused, "nothing was changed: " + safe.error()});
        give(command);
    });
}

void ConfigChanges::give(Command command) {
    DecisionPtr const decision = uses_.node.decision();
    if (!decision || decision->unconfirmed.previous_xml != command.config->xml)
        return uses_.queue.dispatch(event::CommandGiven{std::move(command)});
    give_rollback(command, [this, id = command.id](Result<std::string> const& ready) {
        if (ready) return;
        refused_({id, Outcome::refused, ready.error() + ". To stop it instead, run 'clusterctl confirm' first"});
    });
}

void ConfigChanges::give_rollback(Command const& command, std::function<void(Result<std::string> const&)> const& prepared) {
    uses_.duties.ask(uses_.self, {"hand-back", "rollback"}, std::chrono::minutes(10),
                     [this, command, prepared](Result<std::string> const& ready) {
                         prepared(ready);
                         if (ready) uses_.queue.dispatch(event::CommandGiven{command});
                     });
}

// A rollback is a command like an operator's, except that nobody waits for its result.
void ConfigChanges::roll_back(effect::RevertConfiguration const& rollback) {
    auto const config = make_config(rollback.xml, "the previous configuration", Standing::counts);
    if (!config) {
        // An older clusterd may have accepted it. The core keeps asking for the rollback, but one event is enough.
        if (std::exchange(failed_rollback_, rollback.base) != rollback.base)
            uses_.recorder.record(Severity::error, EventKind::config_reverted, reasons::rollback_impossible(config.error()));
        return;
    }
    Command command;
    command.id = revert_id + node_name_ + "-" + std::to_string(uses_.loop.now().wall_ms);
    command.verb = Verb::apply;
    command.user = "clusterd";
    command.reason = "not confirmed in time";
    command.base = rollback.base;
    command.config = *config;
    if (!std::exchange(prepares_rollback_, true))
        give_rollback(command, [this](Result<std::string> const&) { prepares_rollback_ = false; });
}

}  // namespace clusterd
