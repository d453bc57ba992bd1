// Model machines with the actions of setup's helper. A daemon's state and a witness's pair are files.
#pragma once

#include "clusterd/features/setup/model/new_pair.hpp"
#include "tests/unit/procedures/model.hpp"

namespace clusterd::procedures::model {

class HelperWorld : public World {
public:
    void equip(Box& machine, Performer& performer) override;
    Status status_on(Box& machine) override;
    std::string state() const override { return World::state() + vote; }
    void disconnect() override;

    // The number of nodes.
    int running(std::string const& unit) const;
    int enabled(std::string const& unit) const;
    int having(std::string const& path) const;
    bool is_a_pair() const;
    NewPair new_pair() const;

    std::string vote;

protected:
    void obey(Command const& /*order*/) override {}

private:
    void equip_with_vote(Box& machine, Performer& performer);
};

}  // namespace clusterd::procedures::model
