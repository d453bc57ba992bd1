// The check after a move or a restart: do the programs that have just come online stay up, and pass their health checks?
#pragma once

#include "clusterd/features/update/model/view.hpp"

#include <map>
#include <set>

namespace clusterd::ops {

// Only a program can exit just after its start. A database has proven itself with its promotion.
bool needs_proof(ResourceSpec const& resource);

class Proof {
public:
    struct Verdict {
        bool is_final = true;
        Reason failure = {};
        std::string unhealthy = {};   // A resource whose health checks have run, and may not have passed yet.
        std::size_t unconfirmed = 0;  // The number of resources that have health checks, and are not seen to be healthy.
    };

    Proof(View const& view, std::string node, std::set<std::string> const& resources);

    Verdict judge(View const& view);
    // Status shows "degraded" both for a server that is starting and for one that works. This one works.
    void accept_degraded(std::string const& resource, Instant now);

private:
    struct Started {
        std::int64_t since_wall_ms = 0;
        bool has_checks = false;
        Instant works_since = forever, fails_since = forever;
    };
    void judge_group(View const& view, GroupStatus const& group, Verdict& verdict);
    void judge_resources(View const& view, GroupStatus const& group, Verdict& verdict);
    void judge_health(Instant now, GroupStatus const& group, ResourceStatus const& resource, Verdict& verdict);

    std::string node_;
    Instant began_;
    std::map<std::string, Started> started_;
    std::map<std::string, int> failovers_;  // By group.
};

// It begins with ". ".
std::string remark_on_slow_checks(Proof::Verdict const& verdict, Duration unhealthy_for);
// Sentences about the connections that the groups' moves have reset or still serve. Each begins with ". ".
std::string remarks_on_connections(View const& view, std::set<std::string> const& groups,
                                   std::set<std::string> const& earlier_moves);
// For example, "3 connections were reset".
std::string resets_in_words(std::int64_t connections);

}  // namespace clusterd::ops
