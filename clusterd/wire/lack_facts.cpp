#include "clusterd/wire/lack_facts.hpp"

#include "clusterd/wire/finding_json.hpp"
#include "clusterd/wire/older_findings.hpp"

#include <algorithm>

namespace clusterd {

void pack_facts_of_lacks(Inspection& found) {
    for (std::size_t index = 0; index < found.lacks.size(); ++index) {
        if (found.lacks[index].definite) found.settings.push_back({Setting::definite, std::to_string(index), ""});
        boost::json::object facts;
        json_fields::add_facts(facts, found.lacks[index]);
        found.settings.push_back({Setting::definite, std::to_string(index), json_fields::write(facts)});
    }
}

void unpack_facts_of_lacks(Inspection& found) {
    for (std::size_t index = 0; index < found.lacks.size(); ++index) {
        Finding& lack = found.lacks[index];
        bool has_facts = false;
        auto const take = [&lack](json_fields::Fields const& in) {
            json_fields::read_facts_of(in, lack);
            return Done{};
        };
        lack.definite = false;
        for (Setting const& each : found.settings) {
            if (each.kind != Setting::definite || each.name != std::to_string(index)) continue;
            if (each.value.empty())
                lack.definite = true;
            else
                has_facts = static_cast<bool>(json_fields::read<Done>(each.value, "a lack", take));
        }
        if (!has_facts) recover_facts(lack);
    }
    std::erase_if(found.settings, [](Setting const& each) { return each.kind == Setting::definite; });
}

}  // namespace clusterd
