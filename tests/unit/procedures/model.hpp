// Model machines with the real journal rules, and a search that breaks a procedure at every moment.
#pragma once

#include <set>

#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/operations/procedures/runner.hpp"

namespace clusterd::procedures::model {

class World;

// It has units and a journal. A test offers further actions in World::equip().
class Box final : public Machine {
public:
    Box(World& world, std::string const& label);
    Status status() override;
    bool is_lost() const override { return !on; }
    // Each command gets a new helper.
    void connect();

    bool on = true;
    std::set<std::string> running, enabled;
    std::map<std::string, std::string> files;
    std::string stored_journal;
    std::unique_ptr<Performer> performer;

private:
    std::string exchange(ActionCall const& call) override;
    World& world_;
};

enum class Mishap : std::uint8_t { none, error, interruption, kill, cut_first, cut_second, cut_both, cut_witness };

struct Accident {
    Mishap mishap = Mishap::none;
    int moment = 0;
};

// The nodes are alpha and beta, and the runner is on alpha.
class World : public MachinePair {
public:
    World();
    Box& box(std::size_t index) const { return static_cast<Box&>(*machines().at(index)); }

    // What the operator types. Like the real command, it first settles an unfinished procedure.
    virtual void command() = 0;
    virtual void equip(Box& box, Performer& performer) = 0;
    virtual Status status_on(Box& box) = 0;
    // The cluster's reaction to the state of the machines. It runs at every moment, before check().
    virtual void react() {}
    // Uses EXPECT for what must hold at every moment.
    virtual void check() = 0;
    // Everything that the procedure may change. The default lists the units and files.
    virtual std::string state() const;
    virtual bool is_complete() const = 0;
    // The command has ended, and the helpers that are still alive notice it.
    virtual void disconnect();

    // An accident can happen here. There are moments before and after each action and command, and after each write of a journal.
    void moment();
    // Runs command(), and afterwards boots the machines that are off. Returns whether it has succeeded.
    bool play(std::vector<Accident> accidents);
    bool has_journal() const;
    int moments() const { return moments_; }
    std::string transcript;

    void give(Command order) final;
    Instant now() const override { return now_; }
    void sleep(Duration time) override;
    void say(std::string const& text) override { transcript += text + "\n"; }
    void warn(std::string const& text) override { say(text); }
    void ignore_interruptions(bool ignore) override { ignoring_ = ignore; }

protected:
    virtual void obey(Command const& order) = 0;
    void boot();

private:
    void suffer(Mishap mishap);
    std::vector<Accident> accidents_;
    int moments_ = 0;
    bool ignoring_ = false;
    Instant now_{};
};

// Plays each mishap at each moment, and then at each moment of the longest undo. After that, the machines must be complete, as they
// began, or have a journal, and a repeated command must complete them.
void break_everywhere(std::function<std::unique_ptr<World>()> const& make);

}  // namespace clusterd::procedures::model
