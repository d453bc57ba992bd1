// A further step does not change how two procedures are combined.
#include "clusterd/features/data/model/data_steps.hpp"
#include "clusterd/features/databases/model/database_hand_back.hpp"
#include "clusterd/features/protect/model/hand_back_steps.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::procedures::phases_test {
namespace {

Texts joint_names(Procedure const& programs, Procedure const& database) {
    Texts names;
    for (ProcedureStep const& step : joint_hand_back_procedure(programs, database).steps)
        if (!step.name.empty()) names.push_back(step.name);
    return names;
}

Procedure with_empty_step(Procedure procedure, std::size_t place) {
    procedure.steps.insert(procedure.steps.begin() + static_cast<std::ptrdiff_t>(place), ProcedureStep{});
    return procedure;
}

TEST(Phases, AnEmptyStepAnywhereKeepsTheOrderOfAHandBack) {
    Procedure const programs = data_hand_back_procedure({.directories = {{}}});
    Procedure const database = hand_back_procedure({});
    Texts const order{"disable the units", "copy the data", "replace the directory", "stop the database",
                      "apply the configuration"};
    EXPECT_EQ(joint_names(programs, database), order);
    for (std::size_t one = 0; one <= programs.steps.size(); ++one)
        for (std::size_t two = 0; two <= database.steps.size(); ++two)
            EXPECT_EQ(joint_names(with_empty_step(programs, one), with_empty_step(database, two)), order) << one << " " << two;
}

}  // namespace
}  // namespace clusterd::procedures::phases_test
