#include "clusterd/features/update/duty/operation_file.hpp"

#include "clusterd/platform/os/files.hpp"

#include <utility>

namespace clusterd::ops {

OperationFile::OperationFile(Loop& loop, std::string const& state_dir, std::function<void()> on_written)
    : loop_(loop), path_(state_dir + "/operations.json"), on_written_(std::move(on_written)) {}

std::vector<Operation> OperationFile::load() const {
    auto const text = os::read_file(path_, 8U << 20U);
    if (!text) return {};
    auto stored = read_operations(*text);
    return stored ? std::move(*stored) : std::vector<Operation>();
}

void OperationFile::save(std::string text) {
    if (writer_) {
        unsaved_ = std::move(text);
        return;
    }
    writer_ = std::make_unique<IoThread>("operations", loop_, Duration{0});
    writer_->run([this, back = writer_->back(), path = path_, content = std::move(text)] {
        auto const done = os::replace_file(path, content);
        back->post([this, error = done ? std::string() : done.error()] { written(error); });
    });
}

void OperationFile::written(std::string const& error) {
    error_ = error;
    writer_.reset();
    if (unsaved_) return save(*std::exchange(unsaved_, std::nullopt));
    on_written_();
}

}  // namespace clusterd::ops
