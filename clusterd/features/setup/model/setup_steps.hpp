// The steps of `clusterctl setup`.
#pragma once

#include "clusterd/features/setup/model/new_pair.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"

namespace clusterd::procedures {

enum class SetupTest : std::uint8_t { none, move, takeover };

struct FirstGroup {
    std::string name = {};
    std::array<Texts, 2> units = {};
    bool ran_on_both = false;  // It is then harmless to start the units while the peer may still run them.
    bool has_health_check = false;
    std::vector<FilesSpec> unequal_sets = {};
    std::string copy_description = {};
    SetupTest test = SetupTest::none;
    ConnectTo client = {};  // It is used only with a health check.
    std::optional<DrillOutput> measured = {};
};

Procedure setup_procedure(NewPair& order, FirstGroup& group);

}  // namespace clusterd::procedures
