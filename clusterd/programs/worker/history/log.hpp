// Where the worker's events go besides its history: the journal with fields, or a line on stderr. Used by history.cpp and main.cpp.
#pragma once

#include "clusterd/platform/loop/loop.hpp"
#include "clusterd/wire/api.hpp"

#include <memory>

namespace clusterd {

class Log {
public:
    // "journal", "text", "json"; empty: journal where stderr goes there (JOURNAL_STREAM), else text.
    explicit Log(std::string format);
    // From now on a thread of its own writes: the journal hangs with the disk that it writes to, and the worker's loop must not. What it doesn't take is
    // counted and, beyond 1000 lines, lost here; the history has it.
    void in_background(Loop& loop);
    void flush() const;  // waits until all is written, for 500 ms at most; so does the end of the last copy
    void write(EventRecord const& event) const;
    void start_refused(std::string const& why) const;  // there is no event yet, for there is no history

private:
    struct Background;
    std::string format_;
    std::shared_ptr<Background> background_;
};

}  // namespace clusterd
