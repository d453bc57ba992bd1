#include "resources/data/seal_keeper.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/data/data_home.hpp"
#include "resources/data/seal.hpp"

#include <utility>

namespace clusterd {
namespace {

constexpr Duration pace_before_sealing = std::chrono::seconds(1), pace_after_sealing = std::chrono::seconds(10);
constexpr Duration seal_lock_patience = std::chrono::seconds(1);

}  // namespace

SealKeeper::SealKeeper(procedures::DataPlace place, bool is_wanted, Closer close, std::function<bool()> peer_has_data)
    : place_(std::move(place)),
      close_(std::move(close)),
      peer_has_data_(std::move(peer_has_data)),
      is_wanted_(is_wanted),
      watcher_([this] { watch(); }) {}

SealKeeper::~SealKeeper() {
    std::unique_lock lock(mutex_);
    is_ending_ = true;
    lock.unlock();
    wake_.notify_all();
    watcher_.join();
}

void SealKeeper::want(bool is_wanted) {
    std::lock_guard const lock(mutex_);
    has_changed_ = is_wanted_.exchange(is_wanted) != is_wanted || has_changed_;
    wake_.notify_all();
}

std::string SealKeeper::settle(bool peer_has_data) const try {
    Seal const seal(place_.path);
    if (!is_wanted_ && !seal.is_recorded()) return {};
    DataHome home(place_);
    home.lock(boot_now() + seal_lock_patience);
    if (is_wanted_)
        close_(seal, home, peer_has_data);
    else
        seal.lift();
    return {};
} catch (std::runtime_error const& error) {
    return error.what();
}

void SealKeeper::watch() {
    auto const awaits_seal = [this] { return is_wanted_ && !Seal(place_.path).is_recorded(); };
    std::unique_lock lock(mutex_);
    for (int waits = 0; !is_ending_;) {
        bool const is_open = awaits_seal();
        // Asking the peer starts a process there, so it becomes rare if the group stays offline.
        waits = is_open ? waits + 1 : 0;
        Duration const pace = is_open && waits < 30 ? pace_before_sealing : pace_after_sealing;
        wake_.wait_for(lock, pace, [this] { return is_ending_ || std::exchange(has_changed_, false); });
        if (is_ending_) return;
        lock.unlock();
        settle();
        if (peer_has_data_ && awaits_seal() && peer_has_data_()) settle(true);
        lock.lock();
    }
}

}  // namespace clusterd
