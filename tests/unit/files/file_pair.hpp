// Two real replicas in a temporary directory, with disks that can lose power and a connection that can break.
#pragma once

#include "clusterd/features/data/machine/files/exchange/exchange.hpp"
#include "clusterd/features/data/machine/files/exchange/parcels.hpp"
#include "clusterd/features/data/machine/files/exchange/replica.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>

namespace clusterd::files::test {

namespace fs = std::filesystem;

struct PowerCut {};

// After the cut, each file that was not synced has lost its second half.
class FailingDisk : public Disk {
public:
    int steps_left = -1;
    int syncs = 0;

    void write(int fd, std::string_view bytes, std::string const& shown) override {
        unsynced_[inode_of(fd)] = UniqueFd(::dup(fd));
        if (::write(fd, bytes.data(), bytes.size()) < 0) fail_to("write", shown);
        step();
    }
    void sync(int fd, std::string const& /*shown*/) override {
        step();
        ++syncs;
        unsynced_.erase(inode_of(fd));
    }
    bool sync_filesystem(int fd, std::string const& shown) override {
        sync(fd, shown);
        unsynced_.clear();
        return true;
    }
    void rename(int directory, std::string const& from, std::string const& to, std::string const& shown) override {
        step();
        Disk::rename(directory, from, to, shown);
    }
    bool remove(int directory, std::string const& name, std::string const& shown) override {
        step();
        return Disk::remove(directory, name, shown);
    }

private:
    static ino_t inode_of(int fd) {
        struct stat status{};
        ::fstat(fd, &status);
        return status.st_ino;
    }
    void step() {
        if (steps_left < 0 || --steps_left > 0) return;
        for (auto const& [inode, file] : std::exchange(unsynced_, {}))
            fs::resize_file(path_of_descriptor(file.get()), fs::file_size(path_of_descriptor(file.get())) / 2);
        throw PowerCut{};
    }

    std::map<ino_t, UniqueFd> unsynced_;
};

inline std::string text_in(fs::path const& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
}

// Each path's content, "/" for a directory, or "->" and a link's target.
using Listing = std::map<std::string, std::string>;

struct FilePair {
    std::string base;
    std::array<FailingDisk, 2> disks;
    std::array<std::unique_ptr<Replica>, 2> replicas;
    std::array<Replica::Hooks, 2> hooks;
    FileSet compared{.files = {.path = "/etc/web"}, .group = "web"};
    std::size_t owner = 0;
    int messages_left = -1;

    explicit FilePair(fs::path const& place = fs::temp_directory_path()) : base(place / "clusterd-files-XXXXXX") {
        if (::mkdtemp(base.data()) == nullptr) fail_to("create", base);
        for (std::size_t node = 0; node < 2; ++node) {
            put(node, "first", "first");
            boot(node);
        }
        exchange();
    }
    ~FilePair() { fs::remove_all(base); }

    fs::path tree(std::size_t node) const { return base + "/tree" + std::to_string(node); }
    fs::path archive(std::size_t node) const { return base + "/archive" + std::to_string(node); }

    void put(std::size_t node, std::string const& path, std::string const& content) const {
        fs::create_directories((tree(node) / path).parent_path());
        std::ofstream(tree(node) / path) << content;
    }

    Listing listing(std::size_t node) const {
        Listing all;
        if (!fs::exists(tree(node))) return all;
        for (auto const& each : fs::recursive_directory_iterator(tree(node)))
            all[each.path().string().substr(tree(node).string().size() + 1)] = each.is_symlink()
                                                                                   ? "->" + fs::read_symlink(each).string()
                                                                               : each.is_directory() ? "/"
                                                                                                     : text_in(each);
        return all;
    }

    void boot(std::size_t node) {
        hooks[node].validate = [this, node] { return Rejection{fs::exists(tree(node) / "typo") ? "there is a typo" : ""}; };
        replicas[node].reset();
        replicas[node] = std::make_unique<Replica>(FilesSpec{.path = tree(node), .exclude = {"local/*"}}, archive(node),
                                                   disks[node], hooks[node]);
        replicas[node]->finish_writing();
        tell_role(node);
    }

    void tell_role(std::size_t node) {
        replicas[node]->set_owner(node == owner);
        if (node != owner) replicas[node]->withdraw_offers();
    }

    Exchange connect() {
        auto const here = [this](std::string const& request) { return replicas[0]->serve(request); };
        auto const there = [this](std::string const& request) {
            ParcelServer server;
            return call_in_parcels(request, [&](Parcel const& parcel) {
                if (messages_left-- == 0) throw Interrupted("the request was lost");
                Parcel reply = server.answer(parcel, [this](std::string const& whole) { return replicas[1]->serve(whole); });
                if (messages_left-- == 0) throw Interrupted("the answer was lost");
                return reply;
            });
        };
        return {compared, {"alpha", "beta"}, {here, there}, replicas[0]->ledger().common};
    }

    std::map<std::string, Obstruction> exchange() {
        Exchange made = connect();
        made.run(true);
        std::map<std::string, Obstruction> conflicts;
        for (auto const& [path, difference] : made.plan().remaining) conflicts[path] = difference.why;
        return conflicts;
    }

    void push(PushOrder const& order, bool force = false) {
        Exchange made = connect();
        made.plan_push(order, force);
        made.carry_out("pushed");
    }
};

}  // namespace clusterd::files::test
