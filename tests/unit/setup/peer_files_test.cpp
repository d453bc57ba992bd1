// What setup and replace-node do to the files of the other machine.
#include "clusterd/adapters/actions/journal_file.hpp"
#include "clusterd/features/setup/machine/file_rights.hpp"
#include "clusterd/features/setup/machine/offers.hpp"
#include "clusterd/features/setup/machine/saved_tree.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"

#include <gtest/gtest.h>

#include <unistd.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace clusterd::procedures {
namespace {

class PeerFiles : public testing::Test {
protected:
    void SetUp() override {
        ASSERT_NE(::mkdtemp(base.data()), nullptr);
        tree = base + "/tree";
        std::filesystem::create_directory(tree);
    }
    void TearDown() override { std::filesystem::remove_all(base); }

    void put(std::initializer_list<char const*> names, std::string const& text) const {
        for (char const* const name : names) std::ofstream(tree + name) << text;
    }

    std::string base = "/tmp/clusterd-peer-XXXXXX", tree;
};

TEST_F(PeerFiles, TheUndoTakesBackTheCopyAndKeepsEdits) {
    put({"/replaced", "/edited", "/added"}, "copied");
    auto const arriving = to_json(machine::propose_files({.sets = {{.path = tree}}}));
    std::filesystem::remove(tree + "/added");
    put({"/replaced", "/edited", "/removed"}, "own");
    std::string const saved = save_tree(tree, arriving, base + "/journal");
    put({"/replaced", "/added"}, "copied");
    std::filesystem::remove(tree + "/removed");
    put({"/edited", "/created"}, "edit");
    EXPECT_NE(restore_tree(tree, saved, base), "");
    EXPECT_EQ(restore_tree(tree, saved, base), "");
    for (char const* const name : {"/replaced", "/removed"}) EXPECT_EQ(machine::text_of_file(tree + name), "own");
    for (char const* const name : {"/edited", "/created"}) EXPECT_EQ(machine::text_of_file(tree + name), "edit");
    EXPECT_FALSE(std::filesystem::exists(tree + "/added"));
    EXPECT_EQ(machine::text_of_file(machine::paths_matching(base + "/*/saved/edited").at(0)), "own");
}

TEST_F(PeerFiles, ASecretAndItsDirectoryKeepTheirOwnersAndModes) {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    std::string const key = tree + "/key";
    put({"/key"}, "secret");
    ASSERT_EQ(::chown(key.c_str(), 1, 2), 0);
    std::filesystem::permissions(key, std::filesystem::perms{0640});
    std::filesystem::permissions(tree, std::filesystem::perms{0710});
    auto const rights = rights_along(key);
    std::filesystem::remove_all(tree);
    Performer performer(journal_files(base + "/journal"));
    offer_file_actions(performer, base);
    auto const install = [&](FileContent const& content) {
        return unpack<Texts>(performer.perform({packed(InstallFile{key, content, true}), setup_journal}));
    };
    EXPECT_TRUE(install({"secret", true, rights}).empty());
    EXPECT_EQ(os::run_program({"stat", "-c", "%u %g %a", tree, key}, os::system_query).output(), "0 0 710\n1 2 640\n");
    EXPECT_EQ(install({"other", true, {key, "no-such-user", "root", "384"}}).size(), 1U);
    EXPECT_EQ(os::run_program({"stat", "-c", "%a", base + "/journal/setup.json"}, os::system_query).output(), "600\n");
    EXPECT_EQ(machine::text_of_file(base + "/journal/setup.json").find("secret"), std::string::npos);
    performer.abandon();
    EXPECT_TRUE(std::filesystem::is_empty(base));
}

}  // namespace
}  // namespace clusterd::procedures
