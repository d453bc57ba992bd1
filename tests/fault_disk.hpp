// A disk that fails, hangs and keeps reservations, for each of its nodes apart: tests/lab/faultdisk.cpp, for as long as the object lives.
#pragma once

#include "tests/paths.hpp"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

namespace clusterd {

// Past the cache, as a filesystem's journal does it. 0, or errno.
inline int write_to_disk(std::string const& path) {
    int const fd = open(path.c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC);
    alignas(4096) static char const block[4096] = "written by a test";
    int const error = fd < 0 || pwrite(fd, block, sizeof block, 4096) < 0 ? errno : 0;
    if (fd >= 0) close(fd);
    return error;
}

class FaultDisk {
public:
    // In a folder of its own below `dir`. Needs private_mounts() and /dev/fuse.
    FaultDisk(std::string const& dir, std::vector<std::string> nodes) : at_(dir + "/faulty"), nodes_(std::move(nodes)) {
        std::string const program = binary_dir() + "/bin/lab-faultdisk", image = dir + "/image";
        std::filesystem::create_directory(at_);
        std::ofstream(image).close();
        std::filesystem::resize_file(image, 8 << 20);
        std::vector<char*> arguments;
        std::vector<std::string> words{program, at_, image};
        words.insert(words.end(), nodes_.begin(), nodes_.end());
        for (auto& word : words) arguments.push_back(word.data());
        arguments.push_back(nullptr);
        process_ = fork();
        if (process_ == 0) {
            execv(program.c_str(), arguments.data());
            _exit(127);
        }
        for (int i = 0; i < 4000 && !std::filesystem::exists(at_ + "/control"); ++i) std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    ~FaultDisk() {
        for (auto const& node : nodes_) order(node + " eio");  // what hangs ends
        umount2(at_.c_str(), MNT_DETACH);
        ::kill(process_, SIGTERM);
        waitpid(process_, nullptr, 0);
    }
    FaultDisk(FaultDisk const&) = delete;
    FaultDisk& operator=(FaultDisk const&) = delete;

    bool works() const { return std::filesystem::exists(at_ + "/control"); }
    std::string of(std::string const& node) const { return at_ + "/" + node; }
    bool order(std::string const& what) const {
        std::ofstream control(at_ + "/control");
        control << what << std::endl;
        return control.good();
    }
    std::string report() const {
        std::ifstream control(at_ + "/control");
        std::stringstream text;
        text << control.rdbuf();
        return text.str();
    }
private:
    std::string const at_;
    std::vector<std::string> const nodes_;
    pid_t process_ = -1;
};

}  // namespace clusterd
