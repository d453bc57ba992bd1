// The requests to etcd, and its responses. tests/lab/scenarios/witness_etcd.py uses a real etcd.
#include "clusterd/adapters/quorum/etcd/etcd_store.hpp"
#include "clusterd/adapters/quorum/etcd/messages.hpp"

#include <gmock/gmock.h>

namespace clusterd::etcd {
namespace {

std::string read_response(std::string const& entry) {
    return R"({"succeeded":true,"responses":[{"response_range":{"kvs":[)" + entry + "]}}]}";
}

TEST(EtcdMessages, AWriteComparesTheRevisionOfTheSameKey) {
    EXPECT_EQ(write_request("a", "hi", "7"), R"({"compare":[{"key":"YQ==","target":"MOD","result":"EQUAL","mod_revision":"7"}],)"
                                             R"("success":[{"request_put":{"key":"YQ==","value":"aGk="}}]})");
}

TEST(EtcdMessages, AReadDoesNotAllowStaleData) {
    EXPECT_EQ(read_request({"a", "b"}), R"({"success":[{"request_range":{"key":"YQ=="}},{"request_range":{"key":"Yg=="}}]})");
}

TEST(EtcdMessages, AReadGivesTheValueAndItsRevision) {
    auto const objects = parse_read_response(read_response(R"({"key":"YQ==","mod_revision":"7","value":"aGk="})"), {"a"}, 2);
    ASSERT_TRUE(objects);
    EXPECT_EQ(objects->front().bytes, "hi");
    EXPECT_EQ(objects->front().etag, "7");
    EXPECT_FALSE(parse_read_response(read_response(""), {"a"}, 2)->front().exists);
}

TEST(EtcdMessages, ADoubtfulReadIsAnErrorAndNeverAMissingKey) {
    for (char const* const entry :
         {R"({"key":"Yg==","mod_revision":"7"})", R"({"key":"YQ=="})", R"({"key":"YQ==","mod_revision":"7\""})",
          R"({"key":"YQ==","mod_revision":"7","value":"!"})", R"({"key":"YQ==","mod_revision":"7","value":"aGho"})", "1"})
        EXPECT_FALSE(parse_read_response(read_response(entry), {"a"}, 2)) << entry;
    for (char const* const body : {"", "{}", "<html>", R"({"succeeded":true,"responses":[{}]})"})
        EXPECT_FALSE(parse_read_response(body, {"a"}, 2)) << body;
}

TEST(EtcdMessages, AWriteCountsOnlyIfEtcdConfirmsIt) {
    EXPECT_EQ(parse_write_response(R"({"header":{"revision":"8"},"succeeded":true,"responses":[{"response_put":{}}]})")->etag, "8");
    EXPECT_FALSE(parse_write_response(R"({"header":{"revision":"8"}})")->taken);
    EXPECT_FALSE(parse_write_response(R"({"header":{"revision":"8"},"succeeded":true})"));
    EXPECT_FALSE(parse_write_response("{}"));
}

TEST(EtcdMessages, AnErrorNamesTheNextStep) {
    EXPECT_THAT(explain_error_response(503, R"({"message":"etcdserver: no leader","code":14})"),
                testing::HasSubstr("(etcdserver: no leader). Check that a majority"));
    EXPECT_THAT(explain_error_response(429, R"({"code":8})"), testing::HasSubstr("compact"));
}

TEST(EtcdMessages, CertificateMistakesAreToldFromALostMajority) {
    auto const code = [](long status, char const* body) {
        return reason_name(refusal_in_response("https://e", status, body).code);
    };
    EXPECT_EQ(code(503, R"({"message":"connection closed","code":14})"), "etcd-gateway-certificate");
    EXPECT_EQ(code(400, "CommonName of client sending a request against gateway will be ignored"), "etcd-users-enabled");
    EXPECT_EQ(code(503, R"({"message":"etcdserver: no leader","code":14})"), "");
}

TEST(EtcdStore, BadUrlsAreRefusedWithoutRepeatingAPassword) {
    for (char const* const name : {"etcd:", "etcd:http://127.0.0.1:1/a http://127.0.0.1:2/b", "etcd:127.0.0.1:1",
                                   "etcd:http://127.0.0.1:1/a,http://127.0.0.1:2/a", "etcd:http://me:hush@127.0.0.1:1"}) {
        auto const store = open_etcd_store(name, {}, std::chrono::seconds(1));
        ASSERT_FALSE(store) << name;
        EXPECT_THAT(store.error(), testing::Not(testing::HasSubstr("hush")));
    }
}

}  // namespace
}  // namespace clusterd::etcd
