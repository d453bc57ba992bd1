// What setup and replace-node do to the files of the other machine.
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/programs/clusterctl/setup/changes.hpp"
#include "clusterd/programs/clusterctl/setup/file_rights.hpp"
#include "clusterd/programs/clusterctl/setup/saved_tree.hpp"

#include <gtest/gtest.h>

#include <unistd.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace clusterd::tool::setup {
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
    auto const arriving = machine::propose_files({.sets = {{.path = tree}}}).files;
    std::filesystem::remove(tree + "/added");
    put({"/replaced", "/edited", "/removed"}, "own");
    {
        SavedTree saved(tree, arriving, base);
        saved.save();
        put({"/replaced", "/added"}, "copied");
        std::filesystem::remove(tree + "/removed");
        put({"/edited", "/created"}, "edit");
        EXPECT_THROW(saved.restore(), Stop);
    }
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
    EXPECT_TRUE(Changes().install_file(key, "secret", true, rights).empty());
    EXPECT_EQ(machine::output_of({"stat", "-c", "%u %g %a", tree, key}), "0 0 710\n1 2 640\n");
    EXPECT_EQ(Changes().install_file(key, "other", true, {key, "no-such-user", "root", "384"}).size(), 1U);
}

}  // namespace
}  // namespace clusterd::tool::setup
