// The directories that a command must create before it can show its plan. They are removed again if the plan is not carried out.
#pragma once

#include <unistd.h>
#include <filesystem>
#include <vector>

namespace clusterd::tool::protect {

class NewDirectories {
public:
    NewDirectories() = default;
    NewDirectories(NewDirectories const&) = delete;
    NewDirectories& operator=(NewDirectories const&) = delete;
    // A directory into which somebody has written stays.
    ~NewDirectories() {
        for (auto path = created_.rbegin(); path != created_.rend(); ++path) ::rmdir(path->c_str());
    }

    // Also creates the missing parents.
    std::error_code create(std::filesystem::path const& path) {
        std::error_code error;
        std::filesystem::path reached;
        for (auto part = path.begin(); part != path.end() && !error; ++part)
            if (std::filesystem::create_directory(reached /= *part, error)) created_.push_back(reached);
        return error;
    }

    void keep() { created_.clear(); }

private:
    std::vector<std::filesystem::path> created_;
};

}  // namespace clusterd::tool::protect
