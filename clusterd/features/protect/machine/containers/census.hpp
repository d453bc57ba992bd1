// The containers of this machine, and which of them form one application. All functions block, need root, and throw Stop.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/protect/machine/containers/starters.hpp"

#include <set>

namespace clusterd::applications {

class ContainerCensus {
public:
    ContainerCensus();

    // False if the name is not that of a unit with containers, of a project or of a container.
    bool choose(std::string const& name);
    // Only if the unit runs containers. It refuses nothing.
    void choose_unit(std::string const& unit);
    void choose_resources(GroupSpec const& group);
    // Adds what shares a project, a unit or a namespace with a chosen container, and refuses a unit that cannot be replaced.
    void complete();

    // In the order of their creation.
    std::vector<Container> const& all() const { return containers_; }
    // These named units run a server, and also mention an engine.
    procedures::Texts const& unclear_units() const { return unclear_units_; }
    bool is_chosen(Container const& container) const { return chosen_.contains(container.id); }
    Starter const* starter_of(Container const& container) const;
    // Null if there is none. `reference` is a name, or the start of an id.
    Container const* find(std::string const& engine, std::string const& reference) const;

private:
    template <class Test>
    bool choose_all(Test const& test);

    std::vector<Container> containers_;
    std::vector<Starter> starters_;
    std::map<std::string, Starter const*> starter_by_id_;
    std::set<std::string> chosen_;
    procedures::Texts unclear_units_;
    Starter const* unexplained_ = nullptr;  // The user has named this unit, but its containers are unknown.
};

// The <container> that runs it, or null.
ResourceSpec const* resource_of_container(GroupSpec const& group, Container const& container);

}  // namespace clusterd::applications
