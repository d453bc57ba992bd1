// How the reconciler goes over to another configuration: what goes on keeps its state, what is new or starts anew is to be found out.
// A part of the reconciler.
//
// Resources need only others of their group. So of a group whose resources are the same nothing is looked up or built again.
#include "clusterd/core/reconciler/reconciler.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/warm.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace clusterd {

void Reconciler::configure(std::shared_ptr<Spec const> spec, Now now) {
    auto const before = std::exchange(spec_, std::move(spec));  // locals_ point into it
    std::vector<Group> former = std::exchange(groups_, {});
    std::map<std::string_view, std::size_t> places;
    groups_.reserve(spec_->groups.size());
    for (auto const& g : spec_->groups) {
        places.emplace(g.name, groups_.size());
        groups_.push_back({&g, {}});
    }
    Locals loose;  // of groups that have changed
    for (Group& g : former) {
        auto const place = places.find(g.spec->name);
        if (place != places.end() && groups_[place->second].spec->resources == g.spec->resources) {
            groups_[place->second].members = std::move(g.members);
            groups_[place->second].finishing = std::move(g.finishing);
            continue;
        }
        for (auto const& r : g.spec->resources) loose.insert(locals_.extract(r.name));
        if (g.finishing.has_begun()) finishing_ends_.emplace_back(effect::FinishConnections{g.spec->name, g.finishing.ticket, false});
    }
    for (Group& g : groups_) {
        if (g.members.empty()) gather(now, g, loose);
        if (auto const after = places.find(g.spec->after); after != places.end()) g.after = after->second;
        if (auto const with = places.find(g.spec->with); g.spec->companions.places && with != places.end()) g.with = with->second;
    }
    for (auto const& [dropped, l] : loose) report_.remove_resource(dropped);
    report_.remove_failed_groups_unless([&](std::string const& group) { return places.contains(group); });
    configure_group_checks();
    take_places(now);
}

// The members of a group that is new or has changed, and who of them needs whom.
void Reconciler::gather(Now now, Group& g, Locals& loose) {
    g.members.reserve(g.spec->resources.size());
    for (auto const& r : g.spec->resources) g.members.push_back(&take_in(now, *g.spec, r, loose));
    for (Local* l : g.members) l->needs = resolved(l->spec->depends);
    std::vector<Needs const*> left;
    for (Local const* l : g.members) note_dependent(*l, left);
}

Reconciler::Local& Reconciler::take_in(Now now, GroupSpec const& g, ResourceSpec const& r, Locals& loose) {
    auto old = loose.extract(r.name);
    bool const goes_on = old && old.mapped().group->name == g.name && goes_on_as(*old.mapped().spec, r);
    Local& l = goes_on ? locals_.insert(std::move(old)).position->second : locals_[r.name];
    if (!goes_on) {
        l.since_wall_ms = now.wall_ms;
        l.told = report_.add_resource(r.name);
    }
    if (!goes_on || l.spec->health != r.health) {  // its checks begin anew; the shell tells the hosts of them by the configuration
        l.health.configure(r.health.size());
    }
    l.spec = &r;
    l.warm.configure(is_warm(r));
    l.clone = is_clone(r);
    l.dependents.clear();
    return l;
}

// All that points into the configuration, or is kept by a group's place.
void Reconciler::take_places(Now now) {
    ordered_ = std::any_of(groups_.begin(), groups_.end(), [this](Group const& g) { return g.after || g.with || g.checks || g.spec->priority != groups_.front().spec->priority; });
    glances_.assign(groups_.size(), {});
    sum_ = {};
    agenda_.reset(groups_.size());
    slices_.forget_postponed();  // All groups are due again.
    for (std::size_t place = 0; place < groups_.size(); ++place) {
        Group const& g = groups_[place];
        for (std::size_t i = 0; i < g.members.size(); ++i) {
            Local& l = *g.members[i];
            l.spec = &g.spec->resources[i];
            l.group = g.spec;
            l.place = place;
            if (!ordered_) l.waits = {};
        }
        look_over(now, place);
    }
}

// All that it rests on, directly or not.
void Reconciler::below(Needs const& needs, std::set<Local const*>& all) {
    std::vector<Needs const*> left{&needs};  // a chain may be longer than a stack is deep
    while (!left.empty()) {
        Needs const& n = *left.back();
        left.pop_back();
        if (n.local && all.insert(n.local).second) left.push_back(&n.local->needs);
        for (auto const& c : n.children) left.push_back(&c);
    }
}

// Adds the resource to the dependents of everything that it needs, directly or not. `left` is empty before and after the call.
void Reconciler::note_dependent(Local const& dependent, std::vector<Needs const*>& left) {
    left.push_back(&dependent.needs);  // a chain may be longer than a stack is deep
    while (!left.empty()) {
        Needs const& n = *left.back();
        left.pop_back();
        if (n.local && (n.local->dependents.empty() || n.local->dependents.back() != &dependent)) {
            n.local->dependents.push_back(&dependent);
            left.push_back(&n.local->needs);
        }
        for (auto const& c : n.children) left.push_back(&c);
    }
}

Reconciler::Needs Reconciler::resolved(Dependency const& d) {
    Needs n{d.kind, d.kind == Dependency::Kind::name ? &locals_.at(d.name) : nullptr, {}};
    for (auto const& c : d.children) n.children.push_back(resolved(c));
    return n;
}

}  // namespace clusterd
