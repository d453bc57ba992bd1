// What a load balancer is told about a database server.
#include "clusterd/diagnosis/role_endpoints.hpp"

#include "clusterd/core/model/copy_upkeep.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

class RoleEndpoints : public ::testing::Test {
protected:
    RoleEndpoints() {
        status.permit = PermitSource::joined;
        status.permit_remaining_ms = 500;
        status.groups.emplace_back().owner = NodeIndex::a;
        copy.current = true;
    }

    std::string passing() const {
        std::string paths;
        for (char const* path : {"/primary", "/replica", "/read-only", "/sync", "/async", "/health"})
            if (code(path) == 200) paths += path;
        return paths;
    }
    unsigned code(char const* target) const { return role_response(status, "pg", target).status; }

    Status status;
    CopyStatus& copy = status.replicated["pg"].copies[0];
};

TEST_F(RoleEndpoints, APrimaryNeedsThePermit) {
    EXPECT_EQ(passing(), "");
    copy.state.role = CopyRole::primary;
    EXPECT_EQ(passing(), "/primary/read-only/health");
    EXPECT_EQ(code("/switchover"), 404U);
    status.permit = PermitSource::none;
    EXPECT_EQ(passing(), "/health");
}

TEST_F(RoleEndpoints, AReplicaMustHaveThePrimarysData) {
    copy.state.role = CopyRole::replica;
    EXPECT_EQ(passing(), "/replica/read-only/sync/health");
    copy.current = false;
    EXPECT_EQ(passing(), "/health");
    copy.state.streaming = true;
    EXPECT_EQ(passing(), "/replica/read-only/async/health");
}

TEST_F(RoleEndpoints, TheLagIncludesTheReplay) {
    copy.state.role = CopyRole::replica;
    copy.lag_bytes = 1024;
    copy.state.attributes[replay_bytes_key] = "1024";
    for (char const* target : {"/replica?lag=2kB", "/replica?lag=", "/replica?lag=x", "/replica?lag=99999999999TB"})
        EXPECT_EQ(code(target), 200U) << target;
    for (char const* target : {"/replica?lag=2047", "/replica?a=b&lag=1kB&c"}) EXPECT_EQ(code(target), 503U) << target;
}

}  // namespace
}  // namespace clusterd
