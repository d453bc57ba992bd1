// Reading, creating and replacing the file that holds the cluster's key.
#include "clusterd/platform/os/key_file.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>
#include <fstream>

namespace clusterd {
namespace {

class KeyFile : public testing::Test {
protected:
    void SetUp() override {
        std::string name = testing::TempDir() + "keyXXXXXX";
        ASSERT_NE(::mkdtemp(name.data()), nullptr);
        directory = name;
        path = directory + "/key";
    }
    void TearDown() override {
        ::unlink(path.c_str());
        ::rmdir(directory.c_str());
    }
    void write(std::string const& text, mode_t mode = 0600) {
        std::ofstream(path) << text;
        ASSERT_EQ(::chmod(path.c_str(), mode), 0);
    }
    std::string refusal() {
        auto const key = load_keys(path);
        return key ? "it was taken" : key.error();
    }
    std::string directory;
    std::string path;
};

TEST_F(KeyFile, ANewKeyCanBeLoaded) {
    mode_t const before = ::umask(0777);
    auto const written = write_key(path);
    ::umask(before);
    ASSERT_TRUE(written) << written.error();
    struct stat s{};
    ASSERT_EQ(::stat(path.c_str(), &s), 0);
    EXPECT_EQ(s.st_mode & 07777, 0600U);
    auto const key = load_keys(path);
    ASSERT_TRUE(key) << key.error();
    EXPECT_NE(key->key, Key{});
    EXPECT_FALSE(key->two());
    EXPECT_EQ(*key, *load_keys(path));
}

TEST_F(KeyFile, HoldsTwoKeysDuringAKeyChange) {
    ASSERT_TRUE(write_key(path));
    std::string const link = path + "-link";
    ASSERT_EQ(::symlink(path.c_str(), link.c_str()), 0);
    for (auto const stage : {KeyStage::prepared, KeyStage::changed, KeyStage::one}) {
        KeyRing const ring{random_key(), stage, stage == KeyStage::one ? Key{} : random_key()};
        auto const replaced = replace_keys(link, ring);
        ASSERT_TRUE(replaced) << replaced.error();
        struct stat s{};
        ASSERT_EQ(::lstat(path.c_str(), &s), 0);
        EXPECT_EQ(s.st_mode, S_IFREG | 0600U);
        ASSERT_TRUE(load_keys(path)) << load_keys(path).error();
        EXPECT_EQ(*load_keys(path), ring);
        EXPECT_NE(::access((path + ".new").c_str(), F_OK), 0);
    }
    ::unlink(link.c_str());
}

TEST_F(KeyFile, AFailedReplacementKeepsTheOldKey) {
    ASSERT_TRUE(write_key(path));
    auto const before = load_keys(path);
    ASSERT_EQ(::mkdir((path + ".new").c_str(), 0700), 0);  // It blocks the temporary file.
    auto const replaced = replace_keys(path, {random_key(), KeyStage::one, {}});
    ::rmdir((path + ".new").c_str());
    ASSERT_FALSE(replaced);
    EXPECT_NE(replaced.error().find(path), std::string::npos);
    EXPECT_EQ(*load_keys(path), *before);
}

TEST_F(KeyFile, AnExistingOneIsLeftAlone) {
    ASSERT_TRUE(write_key(path));
    auto const key = load_keys(path);
    auto const again = write_key(path);
    ASSERT_FALSE(again);
    EXPECT_NE(again.error().find("already exists"), std::string::npos);
    EXPECT_EQ(*load_keys(path), *key);
}

TEST_F(KeyFile, MissingSaysHowToMakeOne) {
    EXPECT_NE(refusal().find("clusterctl key new " + path), std::string::npos) << refusal();
}

TEST_F(KeyFile, OneThatOthersCanUseIsRefused) {
    for (mode_t const mode : {0640, 0604, 0620, 0602, 0610, 0666}) {
        write(std::string(64, 'a') + "\n", mode);
        EXPECT_NE(refusal().find("chmod 0600 " + path), std::string::npos) << std::oct << mode << ": " << refusal();
    }
    write(std::string(64, 'a') + "\n", 0400);
    EXPECT_TRUE(load_keys(path));
}

TEST_F(KeyFile, OneOfAnotherUserIsRefused) {
    if (::geteuid() != 0) GTEST_SKIP() << "only root can give a file away";
    write(std::string(64, 'a') + "\n");
    ASSERT_EQ(::chown(path.c_str(), 12345, 0), 0);
    EXPECT_NE(refusal().find("chown root"), std::string::npos) << refusal();
}

TEST_F(KeyFile, AnythingButAKeyIsRefused) {
    for (std::string const& text : {std::string(), std::string(63, 'a'), std::string(65, 'a'), std::string(64, 'g'),
                                    std::string(32, '\1'), std::string(64, 'a') + "\nx", std::string(100000, 'a')}) {
        write(text);
        EXPECT_NE(refusal().find("64 hexadecimal digits"), std::string::npos) << text.size();
    }
    ::unlink(path.c_str());
    ASSERT_EQ(::mkfifo(path.c_str(), 0600), 0);
    EXPECT_NE(refusal().find("not a regular file"), std::string::npos) << refusal();
}

}  // namespace
}  // namespace clusterd
