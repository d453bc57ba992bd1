// A simulated pair whose web server is a unit with faults of its own. It checks the rule of docs/internals/outages.md against what
// the server's clients would see, and throws a Violation.
#pragma once

#include "tests/sim/scenario.hpp"

namespace clusterd::sim {

struct ServiceFault {
    enum class Kind : std::uint8_t {
        none,
        crashes,       // After each start, when `after` has passed.
        exits,         // Likewise, but cleanly.
        hangs,         // Likewise. It then ignores the order to stop.
        cannot_start,  // This and the following kinds begin with a crash.
        start_stalls,
        never_answers,
        recovers,  // Each start works for `after` before the server answers.
        waits,     // Likewise, but it is idle meanwhile.
    };
    Kind kind = Kind::none;
    Ns after = 0;
    std::optional<Ns> restart_delay = {};  // With it, systemd restarts the unit.
};

class FaultyService {
public:
    static constexpr char const* server = "web-server";

    // The server has the limits that a file without any has.
    static std::shared_ptr<Config> configuration();
    // The same, but the server is the group's only service.
    static std::shared_ptr<Config> lone_configuration();

    explicit FaultyService(ConfigPtr const& config = configuration(), std::uint64_t seed = 1);

    void strike(NodeIndex node, ServiceFault fault);
    void run(Ns duration);
    void report(Intervention seen, std::string const& resource = server);

    // While it is set, run() checks that the outage stays below 90 s.
    bool expects_service = false;

    [[nodiscard]] NodeIndex owner() const { return owner_; }
    [[nodiscard]] int moves() const { return moves_; }
    [[nodiscard]] int cut_starts() const { return cut_starts_; }  // Since the last strike.
    [[nodiscard]] Ns outage() const { return outage_; }
    [[nodiscard]] bool is_served() const;
    [[nodiscard]] ResourceReport shown(NodeIndex seen_by);

    Cluster cluster;

private:
    enum class Phase : std::uint8_t { off, starting, serving, hung, awaits_restart, reported };
    struct Server {
        ServiceFault fault;
        Phase phase = Phase::off;
        Ns since = 0;
        std::uint64_t action = 0;
        std::optional<Ns> start_began = {};
        std::uint64_t start_action = 0;
    };

    void advance(NodeIndex node);
    void count_cut_start(NodeIndex node);
    void check_move(int moves);
    void end_run(NodeIndex node, Intervention how);
    void answer_check(NodeIndex node);
    void enter(NodeIndex node, Phase phase);

    std::array<Server, 2> servers_;
    NodeIndex owner_ = NodeIndex::a;
    bool has_other_service_;
    int moves_ = 0, moves_before_fault_ = 0, cut_starts_ = 0;
    Ns moved_at_ = 0;
    Ns outage_ = 0;
};

}  // namespace clusterd::sim
