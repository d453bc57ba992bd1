// The running and the recent operations. Each runs on its own thread, so it continues if the browser is closed. Thread-safe.
#pragma once

#include "clusterd/programs/console/api/action.hpp"
#include "clusterd/programs/console/api/active_config.hpp"

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

namespace clusterd::console {

class OperationRun;

class Operations {
public:
    static constexpr std::size_t most_running = 8;
    static constexpr std::size_t most_kept = 50;

    // `changed` gets each version of each operation's document, in order.
    Operations(Cluster& cluster, ActiveConfig& config, std::function<void(std::string const&)> changed);
    ~Operations();
    Operations(Operations const&) = delete;
    Operations& operator=(Operations const&) = delete;

    // Returns the first document, or no value if too many operations are running.
    std::optional<std::string> start(Identity const& identity, Action action);
    std::optional<std::string> find(std::string_view id);
    // Answers a question of a procedure that this user has started. No text cancels it. False if that question is not open.
    bool answer(std::string_view id, std::string const& user, std::int64_t question, std::optional<std::string> text);
    std::string all();
    // No operation changes during the calls.
    void for_each_running(std::function<void(std::string const&)> const& visit);

private:
    struct Entry {
        std::string id;
        std::string document;
        std::string user;
        std::weak_ptr<OperationRun> run;  // A run has the user's password, so it is not kept after its end.
        bool running = true;
        std::thread thread = {};
    };

    void update(Entry& entry, std::string document);
    void forget_oldest();

    Cluster& cluster_;
    ActiveConfig& config_;
    std::function<void(std::string const&)> changed_;
    std::mutex mutex_;
    std::list<Entry> entries_;
};

}  // namespace clusterd::console
