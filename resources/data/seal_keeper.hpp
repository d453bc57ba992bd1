// Keeps a path sealed while its data is not mounted on this node, from a thread of its own.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/wire/actions/data.hpp"

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace clusterd {

class DataHome;
class Seal;

class SealKeeper {
public:
    // Closes a seal that is wanted, if the time for that has come. It is called with the home's lock.
    using Closer = std::function<void(Seal const& seal, DataHome const& home, bool peer_has_data)>;

    // `peer_has_data` may block. It tells a node that has never had the data that its own directory will not be adopted.
    SealKeeper(procedures::DataPlace place, bool is_wanted, Closer close, std::function<bool()> peer_has_data = {});
    ~SealKeeper();
    SealKeeper(SealKeeper const&) = delete;
    SealKeeper& operator=(SealKeeper const&) = delete;

    bool is_wanted() const { return is_wanted_; }
    void want(bool is_wanted);
    // Seals the path now, or lifts a seal that is no longer wanted. It returns why that has failed, or an empty text.
    std::string settle(bool peer_has_data = false) const;

private:
    void watch();

    procedures::DataPlace const place_;
    Closer const close_;
    std::function<bool()> const peer_has_data_;
    std::atomic<bool> is_wanted_;
    std::mutex mutex_;
    std::condition_variable wake_;
    bool is_ending_ = false, has_changed_ = false;
    std::thread watcher_;
};

}  // namespace clusterd
