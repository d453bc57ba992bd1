// Proves that something just written on the primary arrives in the replica's server, before a planned move and regularly.
//
// The primary shows the position after a write among its attributes. The replica's driver answers from what its own server says.
// If the proof fails, the primary reports no confirmed position, so the core marks the replica as outdated.
#pragma once

#include "resources/replication/engine.hpp"

#include <future>

namespace clusterd {

// The primary asks "NUMBER OFFSET HISTORY". A streaming replica always has the attribute: the question, followed by its answer.
inline constexpr char const* write_proof_key = "proof";

class WriteProof {
public:
    // The function begins Engine::test_write().
    explicit WriteProof(std::function<std::future<Result<Done>>()> write) : write_(std::move(write)) {}

    // Call these before and after each look at the server.
    void before_look();
    void complete(Instant now, CopyView const& cluster, CopyProgress const& progress, CopyState& state);

private:
    enum class Step : std::uint8_t { idle, writing, written, asking };

    void begin_if_due(Instant now, bool for_move, std::uint64_t changes);
    void judge(Instant now, std::string const& answer, CopyState& state);

    std::function<std::future<Result<Done>>()> write_;
    std::future<Result<Done>> writing_;
    Step step_ = Step::idle;
    bool for_move_ = false;
    Instant began_ = forever;
    Instant confirmed_at_ = forever;  // Since then the primary has claimed that the replica has the write.
    std::uint64_t changes_ = 0;
    LogPosition target_;
    std::string question_;
};

}  // namespace clusterd
