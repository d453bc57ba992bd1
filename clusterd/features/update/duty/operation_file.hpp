// The file in the state directory that holds the operations. Older versions ignore it.
#pragma once

#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/wire/operation.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace clusterd::ops {

class OperationFile {
public:
    OperationFile(Loop& loop, std::string const& state_dir, std::function<void()> on_written);

    // Blocks, so call it before the loop runs. The peer supplies what a damaged file has lost.
    std::vector<Operation> load() const;
    void save(std::string text);
    bool is_writing() const { return writer_ != nullptr; }
    std::string const& last_error() const { return error_; }

private:
    void written(std::string const& error);

    Loop& loop_;
    std::string path_;
    std::function<void()> on_written_;
    std::optional<std::string> unsaved_;
    std::string error_;
    std::unique_ptr<IoThread> writer_;
};

}  // namespace clusterd::ops
