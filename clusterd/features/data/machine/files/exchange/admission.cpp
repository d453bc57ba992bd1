#include "clusterd/features/data/machine/files/exchange/admission.hpp"

#include "clusterd/platform/os/files.hpp"

#include <unistd.h>

namespace clusterd::files {

Admission::Admission(std::string record, std::function<void(std::string const&)> announce)
    : record_(std::move(record)), announce_(std::move(announce)) {
    try {
        if (auto const bytes = os::read_file(record_, largest_packed)) due_ = unpacked<decltype(due_)>(*bytes);
    } catch (Failure const&) {
        ::unlink(record_.c_str());  // The next comparison finds these changes again.
    }
}

Rejection Admission::admit(Arrival const& arrival, Test const& test) {
    std::lock_guard const turn(testing_);
    std::unique_lock lock(state_);
    auto const earlier = waiting_.extract(arrival.path);
    lock.unlock();
    // The present files may fail for a moment, as during a package upgrade. That must not let a rejected change in.
    bool const is_repeated =
        earlier && earlier.mapped().arrival.version == arrival.version && earlier.mapped().arrival.writes == arrival.writes;
    if (due(arrival.path)) throw Interrupted(arrival.path + " keeps changing");
    Rejection rejection = test({arrival});
    if (rejection.why.empty() || (!is_repeated && !test({}).why.empty())) return {};
    lock.lock();
    waiting_[arrival.path] = {arrival, test};
    lock.unlock();
    return admit_all_waiting() ? Rejection{} : rejection;
}

bool Admission::admit_all_waiting() {
    std::unique_lock lock(state_);
    auto const tested = waiting_;
    lock.unlock();
    if (tested.size() < 2) return false;
    std::vector<Arrival> arrivals;
    for (auto const& [path, each] : tested) arrivals.push_back(each.arrival);
    for (auto const& [path, each] : tested)
        if (!each.test(arrivals).why.empty()) return false;
    lock.lock();
    if (waiting_.size() != tested.size()) return false;
    auto next = due_;
    for (Arrival const& arrival : arrivals) next[arrival.path] = arrival;
    if (auto const stored = os::replace_file(record_, packed(next)); !stored) throw Failure(stored.error());
    due_ = std::move(next);
    waiting_.clear();
    lock.unlock();
    for (Arrival const& arrival : arrivals) announce_(arrival.path);
    return true;
}

void Admission::withdraw(std::string const& path) {
    std::lock_guard const lock(state_);
    waiting_.erase(path);
}

std::optional<Arrival> Admission::due(std::string const& path) {
    std::lock_guard const lock(state_);
    auto const found = due_.find(path);
    return found == due_.end() ? std::nullopt : std::optional(found->second);
}

// A change that stays in the record is harmless, because it applies only to the version before it.
void Admission::settle(std::string const& path) {
    std::lock_guard const lock(state_);
    if (due_.erase(path) != 0 && due_.empty()) ::unlink(record_.c_str());
}

}  // namespace clusterd::files
