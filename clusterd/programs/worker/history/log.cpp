#include "clusterd/programs/worker/history/log.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/diagnosis/event_kinds.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/json_builder.hpp"

// Where in the source an event was written says nothing to an operator, and names the build machine's paths.
#define SD_JOURNAL_SUPPRESS_LOCATION
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <systemd/sd-journal.h>
#include <utility>

namespace clusterd {

namespace {

int priority_of(std::string const& severity) {
    if (severity == "critical") return 2;
    if (severity == "error") return 3;
    return severity == "warning" ? 4 : 6;
}

std::string line_of(EventRecord const& e) {
    std::string subject = !e.resource.empty() ? e.resource : e.group;
    if (!subject.empty()) subject += ": ";
    return subject + e.message;
}

constexpr int most_waiting = 1000;

void put(std::string const& format, EventRecord const& e) {
    std::string const line = line_of(e);
    if (format == "journal") {
        auto const kind = find_kind(e.kind);
        // Without a code, the null pointer ends the list of fields early.
        char const* const code_field = e.code.empty() ? nullptr : "CLUSTER_CODE=%s";
        int const sent = sd_journal_send("MESSAGE=%s", line.c_str(), "MESSAGE_ID=%s", message_id(kind ? kind->kind : EventKind::note).c_str(), "PRIORITY=%i",
                                         priority_of(e.severity), "SYSLOG_IDENTIFIER=clusterd", "CLUSTER_EVENT=%s", e.id.c_str(), "CLUSTER_KIND=%s", e.kind.c_str(),
                                         "CLUSTER_NODE=%s", e.node.c_str(), "CLUSTER_GROUP=%s", e.group.c_str(), "CLUSTER_RESOURCE=%s", e.resource.c_str(),
                                         "CLUSTER_EVIDENCE=%s", e.evidence.c_str(), code_field, e.code.c_str(), nullptr);
        if (sent == 0) return;
    }
    if (format == "json") {
        std::fprintf(stderr, "%s\n", event_json(e).c_str());
        return;
    }
    std::fprintf(stderr, "%s %-8s %-10s %s\n", rfc3339(e.time_ms).c_str(), e.severity.c_str(), e.id.c_str(), line.c_str());
}

}  // namespace

struct Log::Background {
    explicit Background(Loop& loop) : thread("log", loop) {}
    ~Background() { flush(); }
    void flush() {
        auto const done = std::make_shared<std::promise<void>>();
        auto const written = done->get_future();
        thread.run([done] { done->set_value(); });
        written.wait_for(std::chrono::milliseconds(500));
    }
    std::shared_ptr<std::atomic<int>> waiting = std::make_shared<std::atomic<int>>(0);
    int lost = 0;  // since the last line that was taken
    IoThread thread;
};

Log::Log(std::string format) : format_(std::move(format)) {
    if (format_.empty()) format_ = getenv("JOURNAL_STREAM") != nullptr ? "journal" : "text";
}

void Log::in_background(Loop& loop) { background_ = std::make_shared<Background>(loop); }

void Log::flush() const {
    if (background_) background_->flush();
}

void Log::write(EventRecord const& e) const {
    if (!background_) return put(format_, e);
    auto const& waiting = background_->waiting;
    if (*waiting >= most_waiting) {
        ++background_->lost;
        return;
    }
    ++*waiting;
    background_->thread.run([waiting, lost = std::exchange(background_->lost, 0), format = format_, e] {
        if (lost > 0) {
            Reason const dropped = reasons::log_messages_dropped(lost);
            EventRecord gap{e.id, e.time_ms, e.node, "warning", {}, {}, text_of(dropped), "note", {}, reason_name(dropped.code)};
            put(format, gap);
        }
        put(format, e);
        --*waiting;
    });
}

void Log::start_refused(std::string const& why) const {
    std::string message = "start refused: " + why;
    if (format_ == "json") {
        auto const now = std::chrono::system_clock::now().time_since_epoch();
        std::string const time = rfc3339(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
        std::fprintf(stderr, "%s\n", JsonObject{{"time", time}, {"level", "error"}, {"component", "worker"}, {"message", message}}.text().c_str());
        return;
    }
    std::string const prefix = format_ == "journal" ? "<3>" : "";  // sd-daemon(3): of each line
    for (std::size_t at = message.find('\n'); at != std::string::npos; at = message.find('\n', at + 1)) message.insert(at + 1, prefix);
    std::fprintf(stderr, "%sclusterd: %s\n", prefix.c_str(), message.c_str());
}

}  // namespace clusterd
