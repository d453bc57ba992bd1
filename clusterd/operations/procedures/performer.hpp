// One machine's side of a procedure: the table of the actions that it offers, and the rules of its journal.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <type_traits>

#include "clusterd/wire/actions/journal.hpp"

namespace clusterd::procedures {

// An empty text stands for no journal. `store` returns when the text would survive a power cut.
struct JournalStorage {
    std::function<std::string(std::string const& name)> load;
    std::function<void(std::string const& name, std::string const& text)> store;
};

// Runs `work`, and returns what it has thrown.
std::optional<Stop> failure_from(std::function<void()> const& work);

// Takes a packed ActionAnswer, and returns its packed reply. An error is thrown, and names `node` if that is given.
std::string reply_or_stop(std::string_view answer, std::string const& node = {});

ProcedureJournal parse_journal(std::string const& text);

class Performer {
public:
    explicit Performer(JournalStorage storage);
    Performer(Performer const&) = delete;
    Performer& operator=(Performer const&) = delete;

    // A handler throws Stop if it fails.
    template <class Action, class Handler>
    void offer(Handler handler) {
        handlers_[Action::name] = [handler](std::string const& body) {
            if constexpr (std::is_same_v<typename Action::Reply, NoReply>) {
                handler(unpack<Action>(body));
                return pack(NoReply{});
            } else {
                return pack<typename Action::Reply>(handler(unpack<Action>(body)));
            }
        };
    }

    // Offers actions that another process performs. `send` returns the packed reply.
    template <class... Actions>
    void delegate(std::function<std::string(PackedAction const&)> const& send) {
        for (char const* const name : {Actions::name...})
            handlers_[name] = [send, name](std::string const& body) { return send({name, body}); };
    }

    std::string perform(ActionCall const& call);

    // A handler calls this before it changes anything. The inverse must be harmless if the change is then not made.
    template <class Inverse>
    void note(Inverse const& inverse) {
        append(call_.action.name, packed(inverse));
    }
    // An inverse calls this for what it cannot take back, if the rest of the undo does not depend on it.
    void leave(std::string what) { left_.push_back(std::move(what)); }
    Texts const& left() const { return left_; }
    bool undoes_alone() const { return alone_; }

    // Whether this object has written a journal that is still open. A journal from before a boot does not count.
    bool would_undo_alone() const { return open_; }
    // The runner is gone. A failure is added to left(), and the journal then keeps the remaining inverses.
    void abandon();

private:
    ProcedureJournal journal() const;
    void store(ProcedureJournal const& changed);
    void mark(JournalHead const& head);
    void append(std::string action, PackedAction inverse);
    Texts undo_newest(bool alone);
    std::string dispatch(PackedAction const& action) const;

    JournalStorage storage_;
    std::map<std::string, std::function<std::string(std::string const&)>> handlers_;
    ActionCall call_;
    std::optional<ProcedureJournal> unsaved_;
    Texts left_;
    bool open_ = false, alone_ = false;
};

}  // namespace clusterd::procedures
