// The configurations on the third vote are encrypted as soon as the peer can read that, and no clear text remains.
#include "tests/unit/quorum/support.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::test {
namespace {

struct EncryptedConfigurations : testing::Test {
    void store(std::string const& xml) {
        ++slot.newest.index;
        slot.area = static_cast<std::uint8_t>(slot.newest.index % 2);
        auto const stored = writer->store_decision(*decision_of(slot.newest, config_of(xml)), slot.area);
        ASSERT_TRUE(stored) << stored.error();
    }
    void name_it() {
        ++slot.beat;
        ASSERT_EQ(cycle_error(*writer, slot), "");
    }
    void commit(std::string const& xml) {
        store(xml);
        name_it();
    }
    std::string newest() {
        auto const loaded = reader.load_decisions();
        return loaded ? (*loaded)->config->xml : loaded.error();
    }
    bool has_clear_text() const { return read_bytes(path, 0, header.geometry.total()).contains("swordfish"); }
    void restart_writer() { writer.emplace(settings_for(path, NodeIndex::a)); }

    TempDir directory;
    std::string path = directory / "disk";
    DiskHeader header = make_disk(path);
    std::optional<DiskSession> writer{settings_for(path, NodeIndex::a)};
    DiskSession reader{settings_for(path, NodeIndex::b)};
    Slot slot = [] {
        Slot first = slot_of(1, 0);
        first.newest.term = 3;
        return first;
    }();
    std::string const long_text = std::string(20000, ' ') + "swordfish";
};

TEST_F(EncryptedConfigurations, AnOlderPeerGetsClearText) {
    commit("swordfish");
    ASSERT_TRUE(writer->replace_clear_text());
    EXPECT_TRUE(has_clear_text());
}

TEST_F(EncryptedConfigurations, ThePeerReadsThemAndARestartedNodeKeepsEncrypting) {
    writer->encrypt();
    commit("swordfish 1");
    EXPECT_EQ(newest(), "swordfish 1");
    restart_writer();
    commit("swordfish 2");
    EXPECT_EQ(newest(), "swordfish 2");
    EXPECT_FALSE(has_clear_text());
}

TEST_F(EncryptedConfigurations, ANewKeyOpensThem) {
    writer->encrypt();
    commit(long_text);
    writer->use({key_of(9), KeyStage::changed, settings_for(path, NodeIndex::a).key});
    for (int part = 0; part < DiskSession::reseal_parts; ++part) ASSERT_TRUE(writer->reseal(part));
    EXPECT_THAT(newest(), testing::HasSubstr("bad MAC"));
    reader.use({key_of(9), KeyStage::one, {}});
    EXPECT_EQ(newest(), long_text);
}

TEST_F(EncryptedConfigurations, ClearTextGoesWhileTheNewestStaysReadable) {
    for (std::string const& xml : {long_text, long_text + "2", std::string("swordfish 3"), std::string("swordfish 4")}) commit(xml);
    for (int step = 0; step < 4; ++step) {
        restart_writer();
        writer->encrypt();
        ASSERT_TRUE(writer->read_slots() && writer->replace_clear_text());
        EXPECT_EQ(newest(), "swordfish 4") << step;
    }
    EXPECT_FALSE(has_clear_text());
}

TEST_F(EncryptedConfigurations, OneThatTheSlotIsAboutToNameIsKept) {
    commit("swordfish 1");
    store("swordfish 2");
    writer->encrypt();
    for (int step = 0; step < 4; ++step) ASSERT_TRUE(writer->replace_clear_text());
    EXPECT_EQ(newest(), "swordfish 1");
    name_it();
    EXPECT_EQ(newest(), "swordfish 2");
    for (int step = 0; step < 4; ++step) ASSERT_TRUE(writer->replace_clear_text());
    EXPECT_EQ(newest(), "swordfish 2");
    EXPECT_FALSE(has_clear_text());
}

}  // namespace
}  // namespace clusterd::test
