#include "clusterd/programs/worker/configuration/config_file_watch.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/parse.hpp"
#include "config/text/standard_text.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration config_file_interval = std::chrono::seconds(1);

void examine_config_text(std::string const& path, std::string const& bytes, ConfigFileState& file) {
    std::string const text = standard_text(bytes);
    ParseResult const parsed = parse_config(text, path);
    file.hashes = {hash_config(bytes), hash_config(text)};
    if (!parsed.rewritten.empty()) file.hashes.push_back(hash_config(parsed.rewritten));
    for (auto const& problem : parsed.problems) {
        if (problem.warning) file.advice.push_back(format(problem, path));
        if (problem.warning || !file.error.empty()) continue;
        // The message is left out: it may quote a secret, and read-only users can see the status.
        file.error = fmt::format("{0} has an error in line {1}. 'clusterctl check {0}' describes the error", path, problem.line);
    }
}

}  // namespace

std::optional<ConfigFileState> read_config_file_state(std::string const& path, std::optional<ConfigFileState> const& known) {
    ConfigFileState file;
    struct stat info{};
    bool const regular = ::stat(path.c_str(), &info) == 0 && S_ISREG(info.st_mode);
    if (regular) {
        file.version = {static_cast<std::int64_t>(info.st_ino), info.st_size,
                        (info.st_ctim.tv_sec * 1'000'000'000) + info.st_ctim.tv_nsec};
        file.modified_wall_ms = (info.st_mtim.tv_sec * 1000) + (info.st_mtim.tv_nsec / 1'000'000);
    }
    if (known && known->version == file.version) return std::nullopt;
    UniqueFd const opened(regular ? ::open(path.c_str(), O_RDONLY | O_CLOEXEC) : -1);
    // One byte more than the limit is enough for the parser to refuse a file that is too large.
    auto const bytes = opened ? os::read_up_to(opened.get(), config_max_bytes + 1) : Error{};
    if (bytes)
        examine_config_text(path, *bytes, file);
    else
        file.error = path + " is missing or is not a readable file";
    return file;
}

void warn_of_config_file(std::string const& path, ConfigFileState const& file, Hash const& active, Status& status) {
    std::string const restore = "clusterctl show config > " + path;
    bool const is_active = std::ranges::find(file.hashes, active) != file.hashes.end();
    if (!is_active && !file.error.empty()) {
        status.warn(Cause::config_file_invalid,
                    "The configuration file is ignored, and the active configuration stays in effect: " + file.error + ".",
                    fmt::format("Correct the file and run 'clusterctl apply {}', or restore the file: {}", path, restore));
        return;
    }
    if (!is_active && file.modified_wall_ms < status.origin.wall_ms) {
        // This is normal after `apply` on the other node, so it is no warning. Applying this file would undo that change.
        status.typed_warnings.push_back(
            {Cause::config_file_outdated,
             fmt::format("{} is older than the active configuration (revision {}).", path, status.origin.revision),
             "To update the file: " + restore});
        return;
    }
    if (!is_active) {
        status.warn(Cause::config_file_edited,
                    path +
                        " differs from the committed configuration. Changes to the file have no effect until you apply the file. "
                        "A restart does not apply the file.",
                    fmt::format("Run 'clusterctl apply {}'. To discard the changes instead: {}", path, restore));
        return;
    }
    for (auto const& advice : file.advice) status.warn(Cause::config_advice, advice);
    if (!file.error.empty()) status.warn(Cause::config_advice, file.error);
}

ConfigFileWatch::ConfigFileWatch(Loop& loop, std::string path) : loop_(loop), path_(std::move(path)), thread_("config-file", loop) {
    timer_ = loop_.at(loop_.now().mono, [this] { check(); });
}

void ConfigFileWatch::check() {
    thread_.run([this, back = thread_.back(), path = path_, known = state_] {
        as_any_thread();
        back->post([this, changed = read_config_file_state(path, known)] {
            if (changed) state_ = changed;
            timer_ = loop_.at(loop_.now().mono + config_file_interval, [this] { check(); });
        });
    });
}

void ConfigFileWatch::warn(Hash const& active, Status& status) const {
    if (state_) warn_of_config_file(path_, *state_, active, status);
}

}  // namespace clusterd
