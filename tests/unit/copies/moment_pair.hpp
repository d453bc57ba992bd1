// A sender and a receiver in two temporary directories, with one home, and a description of a tree that uses none of their code.
#pragma once

#include "clusterd/features/data/machine/copies/receiving/moment_receiver.hpp"
#include "clusterd/features/data/machine/copies/sending/moment_sender.hpp"

#include <gmock/gmock.h>

#include <sys/stat.h>
#include <sys/xattr.h>
#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace clusterd::copying::test {

namespace fs = std::filesystem;

inline std::string content_of(fs::path const& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
}

using Picture = std::map<std::string, std::string>;

inline Picture picture_of(fs::path const& root) {
    std::set<fs::path> paths{root};
    for (auto const& each : fs::recursive_directory_iterator(root)) paths.insert(each.path());
    Picture picture;
    std::map<ino_t, std::string> first_names;
    for (fs::path const& path : paths) {
        struct stat status{};
        ::lstat(path.c_str(), &status);
        std::string const name = path.lexically_relative(root);
        std::array<char, 64> note{};
        ::lgetxattr(path.c_str(), "user.note", note.data(), note.size() - 1);
        std::ostringstream text;
        text << std::oct << status.st_mode << std::dec << ' ' << status.st_uid << ' ' << status.st_mtim.tv_sec << '.'
             << status.st_mtim.tv_nsec << ' ' << note.data() << ' ';
        if (S_ISLNK(status.st_mode)) text << fs::read_symlink(path);
        if (S_ISREG(status.st_mode))
            text << first_names.emplace(status.st_ino, name).first->second << ' ' << status.st_size << ' '
                 << std::hash<std::string>()(content_of(path));
        picture[name] = text.str();
    }
    return picture;
}

// The content of each regular file.
inline Picture contents_of(fs::path const& root) {
    Picture contents;
    for (auto const& each : fs::recursive_directory_iterator(root))
        if (fs::is_regular_file(each.symlink_status())) contents[each.path().lexically_relative(root)] = content_of(each);
    return contents;
}

class MomentPair {
public:
    MomentPair() {
        fs::create_directories(owned);
        connect();
    }
    ~MomentPair() { fs::remove_all(base); }

    void connect(std::optional<Fingerprints> const& expected = {}) {
        sender.reset();
        auto const tell = [this](auto const&, CopyNews news, std::string const& path) {
            (news == CopyNews::disturbed ? disturbed : preserved).push_back(path);
        };
        receiver.emplace(standby, standby_history, "group", std::set<std::string>{"app"},
                         MomentReceiver::Outputs{[] {}, [](auto const&, Duration, bool) {}, tell, [this] { before_step(); }});
        auto const call = [this](std::string const& request) {
            traffic += request.size();
            before_call(request[0]);
            return receiver->serve(request);
        };
        sender.emplace(MomentSender::Means{owner, owner_history, cgroups, freezer, call, [this] { while_reading(); }},
                       std::set<std::string>{"app"}, expected);
    }

    void put(std::string const& name, std::string const& content) const { std::ofstream(owned / name) << content; }
    void expect_equal_after_a_moment() {
        ASSERT_TRUE(send());
        EXPECT_EQ(picture_of(copy), picture_of(owned));
    }

    // Returns the bytes that it has sent, or nothing if there was no moment.
    std::optional<std::size_t> send(std::set<std::string> const& closed = {}) {
        traffic = 0;
        return sender->send_moment(closed).moment ? std::optional(traffic) : std::nullopt;
    }

    // Each moment flushes its whole filesystem, which would delay other tests on a disk.
    static fs::path temporary_directory() {
        std::string path = "/dev/shm/clusterd-moments-XXXXXX";
        return ::mkdtemp(path.data());
    }

    fs::path const base = temporary_directory();
    fs::path const owned = base / "owner/app/files", copy = base / "standby/app/files";
    Homes const owner{base / "owner"}, standby{base / "standby"};
    CopyHistory owner_history{owner, base / "owner-state", base}, standby_history{standby, base / "standby-state", base};
    Cgroups const cgroups{base, {}};
    Freezer freezer{base / "paused"};
    std::function<void()> before_step = [] {}, while_reading = [] {};
    std::function<void(char)> before_call = [](char) {};
    std::optional<MomentReceiver> receiver;
    std::optional<MomentSender> sender;
    std::vector<std::string> preserved, disturbed;
    std::size_t traffic = 0;
};

}  // namespace clusterd::copying::test
