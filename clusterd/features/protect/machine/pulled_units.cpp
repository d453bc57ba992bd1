#include "clusterd/features/protect/machine/pulled_units.hpp"

#include "clusterd/features/protect/machine/inventory.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::applications {
namespace {

constexpr std::size_t most_pulled_units = 100;

class UnitGraph {
public:
    std::string const& property(std::string const& unit, char const* name) {
        auto const [entry, is_new] = units_.try_emplace(unit);
        if (is_new) {
            auto found = systemctl::properties(unit,
                                               "LoadState,ActiveState,SubState,Type,FragmentPath,UnitFileState,Requires,Wants,"
                                               "BindsTo,PartOf,Requisite,ConsistsOf,RequiredBy,WantedBy,BoundBy,TriggeredBy,After");
            entry->second = procedures::value_or_stop(std::move(found));
        }
        return entry->second[name];
    }

    Names related(std::string const& unit, std::initializer_list<char const*> relations) {
        Names names;
        for (char const* const relation : relations)
            for (std::string const& name : machine::words_between(property(unit, relation), " "))
                if (!name.starts_with("clusterd")) names.insert(name);
        return names;
    }

    bool is_administrators(std::string const& unit) {
        std::string const& file = property(unit, "FragmentPath");
        return !file.empty() && !file.starts_with("/run/") && package_of(file).empty();
    }

    // It only starts and stops its parts, as postfix.service does.
    bool is_wrapper(std::string const& unit) {
        return property(unit, "Type") == "oneshot" && !related(unit, {"ConsistsOf"}).empty();
    }

private:
    std::map<std::string, systemctl::Properties> units_;
};

bool may_be_part(std::string const& unit) {
    return matches_any({"*.service", "*.target", "*.socket", "*.path", "*.timer"}, unit) &&
           !matches_any({"modprobe@*", "*wait-online*", "auth-rpcgss-module.*", "sysinit.target"}, unit);
}

class PullSearch {
public:
    explicit PullSearch(Names units) : own_(std::move(units)), open_(own_.begin(), own_.end()) {}

    PulledUnits run() {
        while (!open_.empty() && own_.size() < most_pulled_units) {
            std::string const unit = open_.back();
            open_.pop_back();
            for (std::string const& other : graph_.related(unit, {"Requires", "Wants", "BindsTo", "PartOf"}))
                consider(other, unit + " pulls it in");
            for (std::string const& other : graph_.related(unit, {"ConsistsOf"}))
                if (is_active(other) && is_only_ours(other)) {
                    if (!found_.lasting.contains(other)) found_.parts.insert(other);
                    consider(other, "it is a part of " + unit);
                }
        }
        std::erase_if(found_.shared, [this](auto const& entry) { return own_.contains(entry.first); });
        return found_;
    }

private:
    bool is_active(std::string const& unit) { return graph_.property(unit, "ActiveState") == "active"; }

    // A unit is enabled by a link from a target, so that counts as a user too.
    bool is_only_ours(std::string const& unit) {
        return std::ranges::all_of(graph_.related(unit, {"RequiredBy", "WantedBy", "BoundBy"}),
                                   [this](std::string const& user) { return own_.contains(user); });
    }

    void consider(std::string const& unit, std::string const& reason) {
        if (own_.contains(unit) || !may_be_part(unit)) return;
        bool const is_service = unit.ends_with(".service");
        if (graph_.property(unit, "LoadState") != "loaded" || (!is_service && !graph_.is_administrators(unit))) return;
        bool const is_triggered = !graph_.related(unit, {"TriggeredBy"}).empty();
        if (is_service && (is_shared_server(unit) || is_triggered || !is_only_ours(unit))) {
            if (is_active(unit) && !graph_.is_wrapper(unit)) found_.shared.try_emplace(unit, reason);
            return;
        }
        // A package's step that has ended needs no resource, unless it is an instance with settings of its own, such as a tunnel.
        bool const is_lasting = is_service && is_active(unit) && !graph_.is_wrapper(unit) &&
                                (graph_.property(unit, "SubState") == "running" || graph_.is_administrators(unit) ||
                                 unit.find('@') != std::string::npos);
        is_lasting ? (void)found_.lasting.emplace(unit, reason) : (void)found_.passing.insert(unit);
        if (!is_only_ours(unit)) return;
        own_.insert(unit);
        open_.push_back(unit);
    }

    UnitGraph graph_;
    Names own_;
    Texts open_;
    PulledUnits found_;
};

bool waits_for(std::vector<UnitFacts> const& units, std::string const& unit, std::string const& other) {
    Names reached{unit};
    for (Texts open{unit}; !open.empty();) {
        auto const found = std::ranges::find(units, open.back(), &UnitFacts::name);
        open.pop_back();
        if (found == units.end()) continue;
        std::ranges::copy_if(found->needs, std::back_inserter(open), [&](auto const& each) { return reached.insert(each).second; });
    }
    return reached.contains(other);
}

void put_needed_units_first(std::vector<UnitFacts>& units) {
    for (auto next = units.begin(); next != units.end(); ++next) {
        auto const is_free = [&](UnitFacts const& unit) {
            return std::none_of(next, units.end(),
                                [&unit](UnitFacts const& rest) { return std::ranges::count(unit.needs, rest.name); });
        };
        if (auto const free = std::find_if(next, units.end(), is_free); free != units.end()) std::rotate(next, free, free + 1);
    }
}

}  // namespace

PulledUnits units_pulled_in_by(Names const& units) {
    return PullSearch(units).run();
}

void order_by_requirements(std::vector<UnitFacts>& units) {
    if (units.size() < 2) return;
    UnitGraph graph;
    for (UnitFacts& unit : units) {
        Names const required = graph.related(unit.name, {"Requires", "BindsTo", "Requisite"});
        Names const wanted = graph.related(unit.name, {"Wants", "PartOf"}), earlier = graph.related(unit.name, {"After"});
        for (UnitFacts const& other : units) {
            bool const is_needed = earlier.contains(other.name)
                                       ? required.contains(other.name) || wanted.contains(other.name)
                                       : required.contains(other.name) && !graph.related(other.name, {"After"}).contains(unit.name);
            if (is_needed && !waits_for(units, other.name, unit.name) && std::ranges::count(unit.needs, other.name) == 0)
                unit.needs.push_back(other.name);
        }
    }
    put_needed_units_first(units);
}

}  // namespace clusterd::applications
