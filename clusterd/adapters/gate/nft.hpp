// One run of nft(8) with a ruleset on its standard input, and the rulesets of the gate.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/os/child_process.hpp"

#include <cstdint>
#include <initializer_list>
#include <set>
#include <string>
#include <vector>

namespace clusterd::gate {

struct RulesetInput {
    std::string table;
    std::vector<std::string> v4, v6;      // all cluster addresses
    std::vector<std::string> interfaces;  // egress_ruleset only
    std::set<std::pair<std::string, std::string>> link_local = {};  // address and interface; on other interfaces they are not ours
    std::vector<std::string> macs = {};  // virtual MAC addresses, as numbers: 0x00005e000133
};
// Sets up, or puts right, the tables in one transaction. Allowed elements that stand keep their timeouts, and none are added: a
// ruleset that reaches the kernel late (we were frozen) must not open anything.
std::string main_ruleset(RulesetInput const& input);
// The netdev table: packets that AF_PACKET sends past the arp chain. anew: whatever stands is deleted first, elements too.
std::string egress_ruleset(RulesetInput const& input, bool anew);
// Only the tables and their sets, which stop nothing yet. Run first where all was removed: once they hold the allowed elements, the
// rules that follow close nothing that may be open.
std::string sets_ruleset(RulesetInput const& input, bool egress);
// In front of a ruleset, it makes the transaction fail if the tables were removed. The ruleset would otherwise create its rules
// with empty sets, which blocks the allowed addresses.
std::string only_if_tables_exist(std::string const& table);
std::string removal(std::string const& table, std::initializer_list<char const*> families);
inline constexpr int main_inet_rules = 35, main_arp_rules = 1, egress_rules_per_interface = 2;
inline constexpr int mac_rules_per_interface = 2;  // in addition, if there are virtual MAC addresses
inline constexpr int link_local_inet_rules = 2;   // in addition, if there are link-local addresses

// Started, then waited for (by its pidfd) or killed, at the latest with this object. Its output is kept for the message.
class NftRun {
public:
    Result<Done> start(std::string const& nft, std::string const& ruleset);
    bool running() const { return bool(process_); }
    int pidfd() const { return process_.exit_fd(); }
    bool wait(Duration at_most);  // true: it has ended
    Result<Done> finish();        // after pidfd became readable, or too late: reaps (kills) it and says how it went

private:
    os::ChildProcess process_;
    UniqueFd output_;
};

}  // namespace clusterd::gate
