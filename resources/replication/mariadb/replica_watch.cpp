#include "resources/replication/mariadb/replica_watch.hpp"

#include <utility>
#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/mariadb/gtid.hpp"

namespace clusterd::mariadb {
namespace {

constexpr Duration replica_query_interval = std::chrono::milliseconds(100), idle_replica_interval = std::chrono::seconds(5);
constexpr Duration replica_query_timeout = std::chrono::seconds(5);

}  // namespace

ReplicaWatch::ReplicaWatch(Settings settings) : settings_(std::move(settings)), thread_([this] { watch(); }) {}

ReplicaWatch::~ReplicaWatch() {
    {
        std::lock_guard const lock(mutex_);
        ending_ = true;
    }
    changed_.notify_all();
    thread_.join();
}

void ReplicaWatch::set_active(bool active) {
    std::lock_guard const lock(mutex_);
    if (active_ == active) return;
    active_ = active;
    received_.reset();
    problem_.clear();
    changed_.notify_all();
}

void ReplicaWatch::expect(LogPosition const& end) {
    std::lock_guard const lock(mutex_);
    if (std::exchange(expected_, end) == end && received_ && received_->reaches(end)) return;
    if (std::exchange(idle_from_, boot_now() + idle_replica_interval) <= boot_now()) changed_.notify_all();
}

std::optional<LogPosition> ReplicaWatch::received() const {
    std::lock_guard const lock(mutex_);
    return received_;
}

std::string ReplicaWatch::problem() const {
    std::lock_guard const lock(mutex_);
    return problem_;
}

void ReplicaWatch::watch() {
    Session session(ending_);
    std::unique_lock lock(mutex_);
    while (!ending_) {
        if (!active_) {
            session.close();
            changed_.wait(lock);
            continue;
        }
        lock.unlock();
        auto const answer = ask(session);
        lock.lock();
        received_ = answer && active_ ? *answer : std::nullopt;
        problem_ = answer ? "" : "cannot query the replica on " + settings_.replication.peer + ": " + answer.error();
        if (!ending_) changed_.wait_for(lock, boot_now() < idle_from_ ? replica_query_interval : idle_replica_interval);
    }
}

Result<std::optional<LogPosition>> ReplicaWatch::ask(Session& session) const {
    if (!session.is_open()) {
        auto const login = settings_.peer_login();
        if (!login) return login.failure();
        if (auto const opened = session.open(*login); !opened) return opened.failure();
    }
    auto status = session.first_row("SHOW SLAVE STATUS", boot_now() + replica_query_timeout);
    if (!status) return status.failure();
    auto const position = parse_gtids((*status)["Gtid_IO_Pos"]);
    if (!position) return position.failure();
    return (*status)["Slave_IO_Running"] == "Yes" ? std::optional(log_position(*position)) : std::nullopt;
}

}  // namespace clusterd::mariadb
