// Runs this node's half of a comparison: the engine's job on a thread, and the messages to and from the other half.
//
// The messages travel in the attributes of the copy's state. Each side shows the next window of its byte stream until the other
// side shows that it has received the window, so a lost or repeated report does no harm.
#pragma once

#include "clusterd/core/model/copy_comparison.hpp"
#include "resources/replication/comparison.hpp"

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace clusterd {

class ComparisonRun final : private ComparisonLink {
public:
    // `has_news` is called from the job's thread when exchange() should be called soon.
    ComparisonRun(DriverOrders orders, bool primary, Result<DigestJob> job, std::function<void()> has_news);
    ComparisonRun(ComparisonRun const&) = delete;
    ComparisonRun& operator=(ComparisonRun const&) = delete;
    ~ComparisonRun() override;

    [[nodiscard]] std::string const& name() const { return orders_.comparison; }
    // Reads the peer's attributes, and adds to this node's.
    ComparisonState::Verdict exchange(CopyProperties const& peer, CopyProperties& own);
    // Returns true once the job has ended, so that the destructor does not block.
    bool cancel();

private:
    [[nodiscard]] bool on_primary() const override { return primary_; }
    [[nodiscard]] bool replica_follows() const override { return orders_.replica_follows; }
    [[nodiscard]] bool gives_way() const override { return is_scheduled_comparison(name()); }
    [[nodiscard]] bool cancelled() const override { return cancelled_; }
    void send(std::string const& message) override;
    Result<std::string> receive(Instant deadline) override;

    void run(Result<DigestJob> const& job);
    Result<ComparisonState> compare(Digests const& own);
    void take(CopyProperties const& peer);

    DriverOrders const orders_;
    bool const primary_;
    std::function<void()> const has_news_;
    std::string const session_;  // It shows the other side that an agent host has begun again.
    std::atomic<bool> cancelled_ = false;

    std::mutex mutex_;  // It guards the members below.
    std::condition_variable arrived_;
    ComparisonState state_;
    std::string peer_session_;
    std::string unconfirmed_, unread_;
    std::uint64_t confirmed_ = 0, received_ = 0;

    std::thread thread_;
};

}  // namespace clusterd
