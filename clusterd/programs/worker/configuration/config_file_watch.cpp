#include "clusterd/programs/worker/configuration/config_file_watch.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/programs/worker/configuration/revision_keeper.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/defaults_marker.hpp"
#include "config/parse.hpp"
#include "config/secrets/redact.hpp"
#include "config/text/standard_text.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration config_file_interval = std::chrono::seconds(1);

void examine_config_text(std::string const& path, std::string const& bytes, ConfigFileState& file) {
    std::string const text = standard_text(bytes);
    ParseResult const parsed = parse_config(text, path);
    file.hashes = {hash_config(bytes), hash_config(text)};
    std::string const& readable = parsed.rewritten.empty() ? text : parsed.rewritten;
    // Version 0.7.0 has stored a file with only the marker, also one that breaks a newer rule.
    if (parsed.spec || parse_config(text, path, Standing::counts).spec)
        for (bool const has_marker : {false, true})
            for (std::string const& stored : {with_marker(readable, has_marker), stored_text(readable, has_marker)})
                file.hashes.push_back(hash_config(stored));
    for (auto const& problem : parsed.problems) {
        if (problem.warning) file.advice.push_back(format(problem, path));
        if (problem.warning || !file.error.empty()) continue;
        // The message is left out: it may quote a secret, and read-only users can see the status.
        file.error = fmt::format("{0} has an error in line {1}. 'clusterctl check {0}' describes the error", path, problem.line);
    }
}

bool config_file_holds(ConfigFileState const& file, Hash const& hash) {
    return std::ranges::find(file.hashes, hash) != file.hashes.end();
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

Result<Done> update_config_file(std::string const& path, ConfigFileState const& known, std::string const& xml) {
    struct stat info{};
    if (::lstat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode) || (info.st_mode & S_IWUSR) == 0)
        return Error{path + " is not a writable file"};
    mode_t const permitted = Redactor().configuration(xml) == xml ? 0777 : 0700;
    // The last look comes after the slow part, just before the rename.
    auto const finish = [&](int fd) {
        return ::fchown(fd, info.st_uid, info.st_gid) == 0 && ::fsync(fd) == 0 && !read_config_file_state(path, known) ? 0 : -1;
    };
    return os::replace_file(path, xml, {.mode = info.st_mode & permitted, .temporary_suffix = ".clusterd-new", .sync = finish});
}

void warn_of_config_file(std::string const& path, ConfigFileState const& file, Hash const& active, Status& status) {
    Advice const restore = ctl_step("show config > " + path, First::choice);
    bool const is_active = config_file_holds(file, active);
    if (!is_active && !file.error.empty()) {
        status.warn(Cause::config_file_invalid,
                    "The configuration file is ignored, and the active configuration stays in effect: " + file.error + ".",
                    advice_from("Correct the file and run '{}', or restore the file: {}",
                                {ctl_step("apply " + path, First::cause_removed), restore}));
        return;
    }
    if (!is_active && file.modified_wall_ms < status.origin.wall_ms) {
        // Applying this file would undo a later change.
        status.typed_warnings.push_back(advised(
            {Cause::config_file_outdated,
             fmt::format("{} is older than the active configuration (revision {}). clusterd does not update a file that was "
                         "edited, is read-only or is a symbolic link.",
                         path, status.origin.revision)},
            "To overwrite the file: " + restore));
        return;
    }
    if (!is_active) {
        status.warn(
            Cause::config_file_edited,
            path +
                " differs from the committed configuration. Changes to the file have no effect until you apply the file. "
                "A restart does not apply the file.",
            advice_from("Run '{}'. To discard the changes instead: {}", {ctl_step("apply " + path, First::choice), restore}));
        return;
    }
    for (auto const& advice : file.advice)
        status.warn(
            {.cause = Cause::config_advice,
             .message = advice,
             .fault = advice.find(gateway_warning_words) == std::string::npos ? FaultKind::none : FaultKind::manual_failover});
    if (!file.error.empty()) status.warn(Cause::config_advice, file.error);
}

ConfigFileWatch::ConfigFileWatch(Loop& loop, Node const& node, RevisionKeeper const& history, std::string path)
    : loop_(loop), node_(node), history_(history), path_(std::move(path)), thread_("config-file", loop) {
    timer_ = loop_.at(loop_.now().mono, [this] { check(); });
}

// Only a text that the history has is overwritten, so nothing is lost. If somebody has put an old revision into the file since
// the last change, that is an edit too.
ConfigPtr ConfigFileWatch::due_update() const {
    DecisionPtr const decision = node_.decision();
    if (!state_ || !decision || !decision->config || history_.revisions() == nullptr) return nullptr;
    if (config_file_holds(*state_, decision->config->hash)) return nullptr;
    if (!state_->was_active && state_->version[2] / 1'000'000 >= decision->origin.wall_ms) return nullptr;
    for (ConfigRevision const& revision : history_.revisions()->all())
        if (auto const hash = hash_from_hex(revision.hash); hash && config_file_holds(*state_, *hash)) return decision->config;
    return nullptr;
}

bool ConfigFileWatch::is_current() const {
    DecisionPtr const decision = node_.decision();
    return state_ && state_->was_active && config_file_holds(*state_, node_.config()->hash) &&
           (!decision || !decision->config || config_file_holds(*state_, decision->config->hash));
}

void ConfigFileWatch::after_step() {
    if (patience_ && !is_current()) patience_.reset();
}

void ConfigFileWatch::check() {
    ConfigPtr const update = loop_.now().mono >= next_attempt_ ? due_update() : nullptr;
    std::shared_future<void> const patience = patience_.emplace().get_future();
    after_step();
    thread_.run([this, back = thread_.back(), path = path_, known = state_, update, patience] {
        as_any_thread();
        bool const failed = update && !update_config_file(path, *known, users_text(update->xml));
        auto changed = read_config_file_state(path, known);
        while (!changed && patience.wait_for(config_file_interval) == std::future_status::timeout)
            changed = read_config_file_state(path, known);
        back->post([this, update, failed, changed] {
            if (failed) next_attempt_ = loop_.now().mono + std::chrono::minutes(1);
            if (changed) {
                state_ = changed;
                next_attempt_ = long_ago;
            }
            state_->was_active |= config_file_holds(*state_, (update ? update : node_.config())->hash);
            timer_ = loop_.at(loop_.now().mono + config_file_interval, [this] { check(); });
        });
    });
}

void ConfigFileWatch::warn(Hash const& active, Status& status) const {
    bool const update_is_near = next_attempt_ == long_ago && due_update() != nullptr;
    if (state_ && !update_is_near) warn_of_config_file(path_, *state_, active, status);
}

}  // namespace clusterd
