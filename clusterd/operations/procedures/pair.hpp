// Everything that the steps of a procedure can reach. clusterctl implements it with real machines, and the tests with models.
// All functions throw Stop if they fail.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/wire/actions/journal.hpp"

namespace clusterd::procedures {

class Machine {
public:
    virtual ~Machine() = default;

    template <class Action>
    typename Action::Reply perform(Action const& action) {
        return unpack<typename Action::Reply>(send(packed(action)));
    }
    // The journal gets the inverse first, so the inverse must be harmless if the action was not performed.
    template <class Action, class Inverse>
    typename Action::Reply perform(Action const& action, Inverse const& inverse) {
        perform(NoteInverse{Action::name, packed(inverse)});
        return perform(action);
    }
    template <class Inverse>
    void on_undo(Inverse const& inverse) {
        perform(NoteInverse{"", packed(inverse)});
    }

    virtual Status status();
    std::string configuration();
    // The connection has ended, and every further action fails.
    virtual bool is_lost() const { return false; }

    std::string name;
    std::string journal = setup_journal;

private:
    virtual std::string exchange(ActionCall const& call) = 0;
    std::string send(PackedAction action);
};

class MachinePair {
public:
    virtual ~MachinePair() = default;

    Machine& node(std::string const& name) const;
    // The connected machines. The witness is the last.
    std::vector<Machine*> machines() const;

    // Gives a command to the cluster, and waits for its result.
    virtual void give(Command command) = 0;
    // Activates `xml`, unless it is active already. The cluster refuses if the active configuration is not `over`.
    void apply(std::string const& xml, std::string const& over);

    // Waits until `obstacle` returns an empty text, and after `limit` fails with that text and `code`. A long wait shows the text.
    void await(Duration limit, std::function<std::string()> const& obstacle, int code = exit_timed_out);
    // Returns the failure of `work`. An interruption and the loss of a node are passed on.
    std::optional<Stop> attempt(std::function<void()> const& work) const;
    // The same, with only the message. It is empty after a success.
    std::string obstacle_to(std::function<void()> const& work) const;

    virtual Instant now() const = 0;
    virtual void sleep(Duration time) = 0;
    virtual void say(std::string const& text) = 0;
    virtual void warn(std::string const& text) = 0;
    // Throws Stop if an earlier command that did not finish is to be left as it is.
    virtual void allow_settling(std::string const& /*command*/) {}

    // The runner uses these. An interruption makes every action and sleep throw, except while it is ignored.
    virtual void ignore_interruptions(bool ignore) = 0;
    virtual void reconnect() {}
    virtual void show_progress(std::string const& /*json*/) {}

    std::array<std::shared_ptr<Machine>, 2> nodes;
    std::shared_ptr<Machine> witness;
    bool opened_ports = false;  // A survey has done so with consent, to test the links.
    std::string step;           // The step in progress, such as "test the links". An error names it.
};

}  // namespace clusterd::procedures
