#include "clusterd/programs/console/api/operations.hpp"

#include "clusterd/programs/console/access/sessions.hpp"
#include "clusterd/programs/console/api/operation_run.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <algorithm>

namespace clusterd::console {

Operations::Operations(Cluster& cluster, ActiveConfig& config, std::function<void(std::string const&)> changed)
    : cluster_(cluster), config_(config), changed_(std::move(changed)) {}

Operations::~Operations() {
    for (Entry& entry : entries_)
        if (entry.thread.joinable()) entry.thread.join();
}

std::optional<std::string> Operations::start(Identity const& identity, Action action) {
    std::string const id = random_secret().substr(0, 16);
    auto const run = std::make_shared<OperationRun>(cluster_, config_, identity, std::move(action), id);
    std::lock_guard const lock(mutex_);
    forget_oldest();
    auto const running = std::count_if(entries_.begin(), entries_.end(), [](Entry const& entry) { return entry.running; });
    if (static_cast<std::size_t>(running) >= most_running) return std::nullopt;
    // The entry joins the list only after its thread has started, because starting a thread can fail.
    std::list<Entry> fresh;
    Entry& entry = fresh.emplace_back(Entry{id, run->document(), identity.user, run});
    entry.thread = std::thread([this, run, &entry] {
        run->run([this, &entry](std::string document) { update(entry, std::move(document)); });
        std::lock_guard const finishing(mutex_);
        entry.running = false;
    });
    entries_.splice(entries_.end(), fresh);
    changed_(entry.document);
    return entry.document;
}

void Operations::update(Entry& entry, std::string document) {
    std::lock_guard const lock(mutex_);
    entry.document = std::move(document);
    changed_(entry.document);
}

void Operations::forget_oldest() {
    for (auto entry = entries_.begin(); entry != entries_.end();) {
        if (!entry->running && entry->thread.joinable()) entry->thread.join();
        entry = !entry->running && entries_.size() >= most_kept ? entries_.erase(entry) : std::next(entry);
    }
}

std::optional<std::string> Operations::find(std::string_view id) {
    std::lock_guard const lock(mutex_);
    for (Entry const& entry : entries_)
        if (entry.id == id) return entry.document;
    return std::nullopt;
}

bool Operations::answer(std::string_view id, std::string const& user, std::int64_t question, std::optional<std::string> text) {
    std::lock_guard const lock(mutex_);
    auto const entry = std::ranges::find(entries_, id, &Entry::id);
    auto const run = entry != entries_.end() && entry->user == user ? entry->run.lock() : nullptr;
    return run && run->question().answer(question, std::move(text));
}

std::string Operations::all() {
    std::lock_guard const lock(mutex_);
    auto const document_of = [](Entry const& entry) { return JsonValue::encoded(entry.document); };
    return JsonObject{{"operations", json_array(entries_, document_of)}}.text();
}

void Operations::for_each_running(std::function<void(std::string const&)> const& visit) {
    std::lock_guard const lock(mutex_);
    for (Entry const& entry : entries_)
        if (entry.running) visit(entry.document);
}

}  // namespace clusterd::console
