// A small document in the state directory that is written without blocking the loop. A failed write is repeated.
#pragma once

#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/os/files.hpp"

#include <utility>

namespace clusterd {

class StoredDocument {
public:
    StoredDocument(Loop& loop, std::string path, std::function<std::string()> text)
        : loop_(loop), path_(std::move(path)), text_(std::move(text)) {}

    // It blocks, so call it before the loop runs. A file that cannot be read counts as empty.
    std::string load() const {
        auto text = os::read_file(path_, 8U << 20U);
        return text ? std::move(*text) : std::string();
    }

    void save() {
        unsaved_ = writer_ != nullptr;
        if (writer_) return;
        writer_ = std::make_unique<IoThread>("state-file", loop_, Duration{0});
        writer_->run([this, back = writer_->back(), path = path_, text = text_()] {
            back->post([this, written = static_cast<bool>(os::replace_file(path, text))] { saved(written); });
        });
    }

private:
    // A full disk may be the very reason for what is recorded.
    void saved(bool written) {
        writer_.reset();
        if (!written) retry_ = loop_.at(loop_.now().mono + std::chrono::seconds(10), [this] { save(); });
        if (written && unsaved_) save();
    }

    Loop& loop_;
    std::string path_;
    std::function<std::string()> text_;
    bool unsaved_ = false;
    Loop::HandlePtr retry_;
    std::unique_ptr<IoThread> writer_;
};

}  // namespace clusterd
