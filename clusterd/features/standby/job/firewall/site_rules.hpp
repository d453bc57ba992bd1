// Reads this machine's firewall rules, and loads them elsewhere. The cluster's own tables are no part of them.
#pragma once

#include <string>
#include <vector>

namespace clusterd::firewalls {

struct RulePart {
    std::vector<std::string> loader;  // It takes the text as its input.
    std::string text;
};
using SiteRules = std::vector<RulePart>;

// It starts no program, and is false only if there is no rule.
bool may_have_site_rules();

// Both throw after a failure.
SiteRules read_site_rules();
void load_into_this_namespace(SiteRules const& rules);

std::string whole_text(SiteRules const& rules);
std::string listing_command(SiteRules const& rules);

}  // namespace clusterd::firewalls
