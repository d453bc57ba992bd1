#include "config/import/repeated_sets.hpp"

#include <algorithm>
#include <iterator>
#include <map>

namespace clusterd::importing {

void merge_repeated_sets(Statement& root) {
    std::map<std::string, std::string> const usual_ids{
        {"cluster_property_set", "cib-bootstrap-options"}, {"rsc_defaults", "rsc-options"}, {"op_defaults", "op-options"}};
    std::map<std::pair<std::string, std::string>, Statement*> first_sets;
    for (Statement& each : root.children) {
        auto const usual = usual_ids.find(each.keyword);
        bool const is_wrapped = each.keyword != "cluster_property_set";
        if (usual == usual_ids.end() || (is_wrapped && each.children.size() != 1)) continue;
        Statement& set = is_wrapped ? each.children.front() : each;
        if (std::ranges::contains(set.children, "$rule", &Statement::keyword)) continue;
        auto const [first, is_new] = first_sets.try_emplace({each.keyword, set.word().empty() ? usual->second : set.word()}, &set);
        if (is_new) continue;
        std::ranges::move(set.children, std::back_inserter(first->second->children));
        set.children.clear();
    }
}

}  // namespace clusterd::importing
