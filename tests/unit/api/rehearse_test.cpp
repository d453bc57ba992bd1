// clusterctl rehearse, as a process without a daemon: a planted flaw is told with the faults that show it, a good file passes.
#include "tool_process.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

namespace clusterd {
namespace {

using ::testing::HasSubstr;

struct Rehearse : ::testing::Test {
    ~Rehearse() override { unlink(path.c_str()); }
    std::string file(std::string const& server) {
        std::ofstream(path) << "<cluster name=\"shop\"><node name=\"alpha\"><link address=\"10.0.0.1\"/></node><node name=\"beta\"><link address=\"10.0.0.2\"/></node>"
                               "<quorum disk=\"/dev/quorum\"/><group name=\"web\"><dummy name=\"web-server\" " + server + "/></group></cluster>";
        return path;
    }
    std::string path = ::testing::TempDir() + "rehearse-" + std::to_string(getpid()) + ".xml";
};

TEST_F(Rehearse, TellsTheFewestFaultsThatShowAFlaw) {
    Ran const r = run({"rehearse", file("possible=\"alpha\""), "--faults", "300"});
    EXPECT_EQ(r.code, 1) << r.err;
    EXPECT_THAT(r.out, HasSubstr("web stays offline after one fault, though beta could run it:\n  1. alpha loses power\n  > web-server may run only on alpha"));
}

TEST_F(Rehearse, SaysHowMuchItTriedWhereAllIsWell) {
    Ran const r = run({"rehearse", file(""), "--faults", "300"});
    EXPECT_EQ(r.code, 0) << r.out << r.err;
    EXPECT_THAT(r.out, HasSubstr("300 fault scenarios, "));
    EXPECT_THAT(r.out, HasSubstr("every group was online again"));
    Ran const json = run({"rehearse", file(""), "--faults", "20", "--json"});
    EXPECT_THAT(json.out, HasSubstr("\"schedules\":20,"));
    EXPECT_THAT(json.out, HasSubstr("\"findings\":[]"));
}

TEST_F(Rehearse, RefusesAFileThatIsNotValid) {
    Ran const r = run({"rehearse", file("posible=\"alpha\"")});
    EXPECT_EQ(r.code, 1);
    EXPECT_THAT(r.err, HasSubstr("posible"));
}

}  // namespace
}  // namespace clusterd
