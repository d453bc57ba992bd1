#include "resources/replication/comparison_run.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/wire/copies.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace clusterd {
namespace {

constexpr std::size_t window_parts = 12;
constexpr std::size_t sent_window_parts = 9;  // A copy has at most 32 attributes, and the others need room too.
constexpr std::size_t most_compared_parts = 1'000'000;
constexpr std::size_t most_named_differences = 5;
constexpr std::size_t longest_part_name = 150;

std::string window_part_key(std::size_t index) {
    return fmt::format("data{}", index);
}

std::string differences_text(std::set<std::string> const& parts) {
    std::string text;
    std::size_t named = 0;
    for (std::string const& part : parts) {
        if (named == most_named_differences) return fmt::format("{} and {} more", text, parts.size() - named);
        text += fmt::format("{}{}", named++ == 0 ? "" : ", ", wire::clip(part, longest_part_name));
    }
    return text;
}

ComparisonState verdict_of_parts(std::string const& name, std::size_t count, std::set<std::string> different,
                                 std::set<std::string> const& busy) {
    using Verdict = ComparisonState::Verdict;
    for (std::string const& part : busy) different.erase(part);
    if (!different.empty()) return {name, Verdict::different, differences_text(different)};
    if (busy.empty()) return {name, Verdict::equal, fmt::format("parts compared: {}", count)};
    return {name, Verdict::failed, fmt::format("clients were using {}; the rest is equal", differences_text(busy))};
}

}  // namespace

Result<std::string> ComparisonLink::receive_while(std::function<Result<Done>()> const& meanwhile) {
    for (;;) {
        Instant const until = boot_now() + std::chrono::milliseconds(50);
        auto message = receive(until);
        if (message || cancelled() || boot_now() < until) return message;
        if (auto const done = meanwhile(); !done) return done.failure();
    }
}

ComparisonRun::ComparisonRun(DriverOrders orders, bool primary, Result<DigestJob> job, std::function<void()> has_news)
    : orders_(std::move(orders)),
      primary_(primary),
      has_news_(std::move(has_news)),
      session_(std::to_string(boot_now().ns)),
      state_{orders_.comparison},
      thread_([this, work = std::move(job)] { run(work); }) {}

ComparisonRun::~ComparisonRun() {
    cancel();
    thread_.join();
}

bool ComparisonRun::cancel() {
    std::lock_guard const lock(mutex_);
    cancelled_ = true;
    arrived_.notify_all();
    return !state_.runs();
}

void ComparisonRun::run(Result<DigestJob> const& job) {
    Result<Digests> const digests = job ? (*job)(static_cast<ComparisonLink&>(*this)) : job.failure();
    Result<ComparisonState> const result = digests ? compare(*digests) : digests.failure();
    std::unique_lock lock(mutex_);
    state_ = result ? *result
                    : ComparisonState{name(), ComparisonState::Verdict::failed,
                                      fmt::format("on the {}: {}", primary_ ? "primary" : "replica", result.error())};
    lock.unlock();
    has_news_();
}

// Each part is sent as its name and its digest. An empty name ends the list.
Result<ComparisonState> ComparisonRun::compare(Digests const& own) {
    std::set<std::string> different;
    std::set<std::string> busy;
    for (auto const& [part, digest] : own) {
        send(part);
        send(digest);
        (digest == busy_part ? busy : different).insert(part);
    }
    send("");
    for (std::size_t count = 0; count <= most_compared_parts; ++count) {
        auto const part = receive(forever);
        if (!part) return part.failure();
        if (part->empty()) return verdict_of_parts(name(), count, std::move(different), busy);
        auto const digest = receive(forever);
        if (!digest) return digest.failure();
        if (*digest == busy_part) busy.insert(*part);
        if (auto const found = own.find(*part); found != own.end() && found->second == *digest)
            different.erase(*part);
        else
            different.insert(*part);
    }
    return Error{fmt::format("the other copy has more than {} parts", most_compared_parts)};
}

void ComparisonRun::send(std::string const& message) {
    wire::Writer framed;
    framed.string(message);
    std::unique_lock lock(mutex_);
    unconfirmed_ += framed.view();
    lock.unlock();
    has_news_();
}

Result<std::string> ComparisonRun::receive(Instant deadline) {
    constexpr std::size_t header = sizeof(std::uint32_t);
    std::unique_lock lock(mutex_);
    while (!cancelled_) {
        std::size_t const size = wire::Reader(unread_).u32();
        if (size > max_message) return Error{"the other node's message is too large"};
        if (unread_.size() >= header + size) {
            std::string message = unread_.substr(header, size);
            unread_.erase(0, header + size);
            return message;
        }
        if (boot_now() >= deadline) return Error{"the other node did not answer in time"};
        arrived_.wait_for(lock, std::chrono::milliseconds(20));
    }
    return Error{"the comparison was interrupted"};
}

void ComparisonRun::take(CopyProperties const& peer) {
    std::string const session = copy_property(peer, "session");
    std::string const answers = copy_property(peer, "answers");
    if (peer_session_.empty()) peer_session_ = session;
    if (session != peer_session_ || (!answers.empty() && answers != session_)) {
        cancelled_ = true;
        return;
    }
    std::uint64_t const confirmed =
        std::clamp<std::uint64_t>(copy_number(peer, "received"), confirmed_, confirmed_ + unconfirmed_.size());
    unconfirmed_.erase(0, confirmed - confirmed_);
    confirmed_ = confirmed;
    std::string window;
    for (std::size_t index = 0; index < window_parts; ++index) window += copy_property(peer, window_part_key(index));
    std::uint64_t const begin = copy_number(peer, "from");
    if (begin > received_ || begin + window.size() <= received_ || unread_.size() > 2 * max_message) return;
    unread_.append(window, received_ - begin);
    received_ = begin + window.size();
    arrived_.notify_all();
}

ComparisonState::Verdict ComparisonRun::exchange(CopyProperties const& peer, CopyProperties& own) {
    std::lock_guard const lock(mutex_);
    if (ComparisonState::read(peer).name == name()) take(peer);
    state_.write(own);
    own["session"] = session_;
    own["answers"] = peer_session_;
    own["from"] = std::to_string(confirmed_);
    own["received"] = std::to_string(received_);
    for (std::size_t index = 0; index < sent_window_parts && index * wire::max_copy_text < unconfirmed_.size(); ++index)
        own[window_part_key(index)] = unconfirmed_.substr(index * wire::max_copy_text, wire::max_copy_text);
    return state_.verdict;
}

}  // namespace clusterd
