// Reason codes in JSON and on the sync channel, and how versions with and without them read each other.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/sync.hpp"

#include <gtest/gtest.h>

namespace clusterd::reason_codes_test {
namespace {

// A line of events.jsonl as 794f5ee writes it.
constexpr std::string_view old_line =
    R"({"id":"alpha-1","time":"2025-11-24T16:00:00.000Z","node":"alpha","severity":"info",)"
    R"("group":"web","resource":null,"message":"root: move web","kind":"command","evidence":null})";

EventRecord read_line(std::string_view line) {
    auto const events = parse_events(R"({"events":[)" + std::string(line) + "]}");
    EXPECT_TRUE(events) << line;
    return events ? events->at(0) : EventRecord{};
}

ReasonCode code_after_decoding(std::string const& bytes) {
    auto const decoded = decode_sync(bytes);
    EXPECT_TRUE(decoded);
    return decoded ? std::get<sync::CommandAnswer>(decoded->message).code : ReasonCode::none;
}

TEST(ReasonCodesInJson, AnEventWithoutACodeIsWrittenAsBefore) {
    EXPECT_EQ(read_line(old_line).code, "");
    EXPECT_EQ(event_json(read_line(old_line)), old_line);
}

TEST(ReasonCodesInJson, ACodeIsOnlyAnAddedMemberAndNeedNotBeKnown) {
    EventRecord event = read_line(old_line);
    event.code = "not-invented-yet";
    EXPECT_EQ(event_json(event), std::string(old_line.substr(0, old_line.size() - 1)) + R"(,"code":"not-invented-yet"})");
    EXPECT_EQ(read_line(event_json(event)), event);
}

TEST(ReasonCodesInJson, UpdatesAndErrorsKeepTheirCodes) {
    CommandProgress const progress{"7", Outcome::failed, {{1, Outcome::running, "a"}, {2, Outcome::failed, "b", "newer-format"}}};
    auto const read_back = parse_progress(progress_json(progress));
    ASSERT_TRUE(read_back);
    EXPECT_EQ(*read_back, progress);
    EXPECT_EQ(error_json({"no"}), R"({"error":"no"})");
    EXPECT_EQ(error_code_of(error_json({"no", ReasonCode::newer_format})), "newer-format");
    EXPECT_EQ(error_code_of("<html>"), "");
}

TEST(ReasonCodesOnTheSyncChannel, AnOldPeerGetsTheOldBytes) {
    sync::CommandAnswer const without{"7", false, {}, "no"};
    sync::CommandAnswer const with{"7", false, {}, "no", ReasonCode::newer_format};
    EXPECT_EQ(encode_sync(with), encode_sync(without));
    EXPECT_EQ(encode_sync(without, true), encode_sync(without));
    EXPECT_EQ(code_after_decoding(encode_sync(with)), ReasonCode::none);
}

TEST(ReasonCodesOnTheSyncChannel, ANewPeerGetsTheCodeAndIgnoresAnUnknownOne) {
    std::string bytes = encode_sync(sync::CommandAnswer{"7", false, {}, "no", ReasonCode::newer_format}, true);
    EXPECT_EQ(code_after_decoding(bytes), ReasonCode::newer_format);
    bytes.back() = 'x';
    EXPECT_EQ(code_after_decoding(bytes), ReasonCode::none);
}

}  // namespace
}  // namespace clusterd::reason_codes_test
