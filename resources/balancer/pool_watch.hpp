// Checks the real servers of an online virtual server, and keeps the IPVS table in line with the results.
//
// Each check has a thread of its own, so a server that does not respond delays no other check. One more thread writes the table
// after each change, and compares it with the pool once a second, because the kernel sends no notifications about IPVS.
#pragma once

#include "agents/agent.hpp"
#include "resources/balancer/server_pool.hpp"
#include "resources/driver.hpp"

#include <condition_variable>
#include <mutex>
#include <thread>

namespace clusterd {

class PoolWatch {
public:
    PoolWatch(ResourceSpec const& resource, ServerPool pool, DriverContext context);
    ~PoolWatch();  // It waits for the checks that are in progress.
    PoolWatch(PoolWatch const&) = delete;
    PoolWatch& operator=(PoolWatch const&) = delete;

    // After this call, the watch neither changes the table nor reports anything. It does not wait for the checks.
    void halt();
    // False after halt(), and after the watch has reported a failure.
    bool is_active();

private:
    void check_repeatedly(std::size_t server, Agent& agent, HealthSpec const& check);
    void keep_table();
    DriverOutcome update_table();
    void log_remark(std::string remark) const;

    std::string const name_;
    DriverContext const context_;
    std::mutex mutex_;  // It protects the following members, and is held while the table is written.
    std::condition_variable halted_signal_, changed_signal_;
    ServerPool pool_;
    bool halted_ = false;
    std::vector<std::thread> threads_;
};

}  // namespace clusterd
