#include "resources/replication/redis/live_settings.hpp"

#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

namespace clusterd::redis {
namespace {

constexpr Duration live_settings_interval = std::chrono::seconds(1);
// A <files> element gets this long to bring the primary's files. It would report the replica's own change as a conflict.
constexpr Duration replica_save_delay = std::chrono::seconds(10);

constexpr char const* shared_saved_prefix = "saved ";
constexpr char const* shared_running_prefix = "running ";
constexpr char const* shared_acl_file = "acl-file";
constexpr char const* rewrite_stamp_name = "#rewritten";

SettingValues settings_with_prefix(SharedSettings const& shared, std::string_view prefix) {
    SettingValues values;
    for (auto const& [name, value] : shared)
        if (name.starts_with(prefix)) values[name.substr(prefix.size())] = value;
    std::erase_if(values, [](auto const& entry) { return is_owned_setting(entry.first); });
    return values;
}

std::string value_or_nothing(SettingValues const& values, std::string const& name) {
    return values.contains(name) ? values.at(name) : "";
}

// The server's own error may repeat a password.
Result<Done> unless_rejected(std::set<std::string> const& names) {
    if (names.empty()) return Done{};
    return Error{fmt::format("Redis rejects the new value of {}", fmt::join(names, ", "))};
}

}  // namespace

Result<Done> LiveSettings::read_files() {
    std::string stamp = stamp_of_files(files_.paths);
    if (!stamp.empty() && stamp == files_stamp_) return Done{};
    auto files = SettingFiles::read(settings_);
    if (!files) return files.failure();
    files_ = std::move(*files);
    files_stamp_ = std::move(stamp);
    needs_review_ = true;
    if (!loaded_.is_known()) loaded_.reset(files_.values);
    (void)files_.add_own_account(settings_);  // The user `default` may be sufficient. Otherwise the login names the problem.
    return Done{};
}

std::string LiveSettings::in_files(std::string const& name) const {
    return value_or_nothing(files_.values, name);
}

void LiveSettings::before_start() {
    (void)save_taken();
    taken_.clear();
    files_stamp_.clear();
    save_failure_.clear();
    next_look_ = long_ago;
    if (read_files()) loaded_.reset(files_.values);
}

void LiveSettings::after_start(Instant deadline) {
    auto running = running_values(deadline);
    if (!running) return;
    if (in_files("appendonly") != "yes") (*running)["appendonly"] = "no";  // The server may have loaded clusterd's own log.
    unsaved_.reset(*running);
}

Result<SettingValues> LiveSettings::running_users(Instant deadline) {
    auto const users = server_.list({"ACL", "LIST"}, deadline);
    if (!users) return users.failure();
    SettingValues values;
    for (std::string const& line : *users) add_acl_lines(values, line);
    return values;
}

Result<SettingValues> LiveSettings::running_values(Instant deadline) {
    std::string const stamp = stamp_of_files({settings_.data + "/" + configuration_file});
    auto values = running_users(deadline);
    if (!values) return values;
    auto const pairs = server_.list({"CONFIG", "GET", "*"}, deadline);
    if (!pairs) return pairs.failure();
    for (std::size_t index = 0; index + 1 < pairs->size(); index += 2) add_setting(*values, {(*pairs)[index], (*pairs)[index + 1]});
    if (settings_.sets_client_password()) values->erase("requirepass");
    (*values)[rewrite_stamp_name] = stamp;
    return values;
}

void LiveSettings::carry_rewrite(Instant deadline) {
    if (stamp_of_files({settings_.data + "/" + configuration_file}) == rewrite_stamp_) return;
    auto const running = running_values(deadline);
    if (!running || !read_files()) return;
    if (!unsaved_.is_known()) unsaved_.reset(*running);
    std::set<std::string> names = unsaved_.changes(*running);
    if (names.erase(rewrite_stamp_name) != 0) {
        SettingValues changes;
        for (std::string const& name : names) changes[name] = value_or_nothing(*running, name);
        auto const saved = files_.save(settings_, changes);
        save_failure_ = saved ? "" : saved.error();
        if (!saved) return;
        unsaved_.reset(*running);
        if (read_files()) loaded_.update(files_.values, names);
    }
    rewrite_stamp_ = running->at(rewrite_stamp_name);
}

Result<Done> LiveSettings::save_taken() {
    if (save_due_ == forever) return Done{};
    auto saved = read_files();
    if (saved) saved = files_.save(settings_, settings_with_prefix(taken_, shared_saved_prefix));
    if (saved && taken_.contains(shared_acl_file)) saved = files_.save_acl_file(settings_, taken_.at(shared_acl_file));
    save_failure_ = saved ? "" : saved.error();
    if (saved) save_due_ = forever;
    return saved;
}

SettingValues LiveSettings::wanted_values() const {
    SettingValues wanted = files_.values;
    if (save_due_ == forever) return wanted;
    for (auto const& [name, value] : settings_with_prefix(taken_, shared_saved_prefix))
        if (!value.empty()) wanted[name] = value;
    return wanted;
}

// Redis tells neither a setting's default nor whether it can change, but it refuses even the present value if it cannot.
bool LiveSettings::needs_restart(std::string const& name, SettingValues const& wanted, Instant deadline) {
    if (is_user_setting(name)) return name == "user default" && !wanted.contains(name);
    if (!wanted.contains(name) || name == "tls-port") return true;
    auto const present = server_.setting(name, deadline);
    if (!present) return name == "loadmodule" || name == "rename-command";
    auto const reply = server_.ask_once({"CONFIG", "SET", name, *present}, deadline);
    return reply && reply->error;
}

Result<Done> LiveSettings::apply(Instant deadline) {
    if (auto read = read_files(); !read) return read;
    SettingValues const wanted = wanted_values();
    std::set<std::string> applied;
    std::set<std::string> rejected;
    for (std::string const& name : loaded_.changes(wanted)) {
        if (needs_restart(name, wanted, deadline)) continue;
        auto const reply = server_.ask_once(command_for_setting(name, value_or_nothing(wanted, name)), deadline);
        if (!reply) return reply.failure();
        (reply->error ? rejected : applied).insert(name);
        // At a start, the user's rules override 'requirepass'.
        if (name == "requirepass" && wanted.contains("user default"))
            (void)server_.run(command_for_setting("user default", wanted.at("user default")), deadline);
    }
    loaded_.update(wanted, applied);
    if (!applied.empty())
        if (auto const running = running_values(deadline)) unsaved_.update(*running, applied);
    needs_review_ = true;
    next_look_ = long_ago;
    auto const mirrored = mirror_users(deadline);
    return mirrored ? unless_rejected(rejected) : mirrored;
}

Result<Done> LiveSettings::mirror_users(Instant deadline) {
    SettingValues wanted = settings_with_prefix(taken_, shared_running_prefix);
    if (wanted.empty()) return Done{};
    auto const present = running_users(deadline);
    if (!present) return present.failure();
    for (auto const& [name, rules] : *present) wanted.try_emplace(name);
    std::set<std::string> rejected;
    for (auto const& [name, rules] : wanted)
        if (rules != value_or_nothing(*present, name) && !server_.run(command_for_setting(name, rules), deadline))
            rejected.insert(name);
    return unless_rejected(rejected);
}

Result<Done> LiveSettings::reload(Instant deadline) {
    if (auto const probe = server_.ask_once({"CONFIG", "GET", "port"}, deadline); probe && probe->error)
        return Error{"Redis refuses the command CONFIG. Remove its 'rename-command' or ACL rule, and restart the resource"};
    carry_rewrite(deadline);
    files_stamp_.clear();
    auto applied = apply(deadline);
    if (!applied || !files_.values.contains("tls-cert-file")) return applied;
    // This makes Redis read a renewed certificate.
    if (server_.run(command_for_setting("tls-cert-file", files_.values.at("tls-cert-file")), deadline)) return Done{};
    return Error{"Redis cannot load its certificate or key; see the server's log"};
}

Result<SharedSettings> LiveSettings::shared(Instant deadline) {
    carry_rewrite(deadline);
    if (auto const read = read_files(); !read) return read.failure();
    auto const users = running_users(deadline);
    if (!users) return users.failure();
    SharedSettings all;
    for (auto const& [name, value] : files_.saved) all[shared_saved_prefix + name] = value;
    for (auto const& [name, rules] : *users) all[shared_running_prefix + name] = rules;
    if (!files_.acl_path.empty()) all[shared_acl_file] = files_.acl_text;
    return all;
}

Result<Done> LiveSettings::take(SharedSettings const& primary, bool runs, Instant deadline) {
    taken_ = primary;
    save_due_ = boot_now() + replica_save_delay;
    return runs ? apply(deadline) : save_taken();
}

void LiveSettings::flush(Instant deadline) {
    carry_rewrite(deadline);
    (void)save_taken();
}

// The files may have changed without a reload.
void LiveSettings::before_promotion(Instant deadline) {
    flush(deadline);
    (void)apply(deadline);
    taken_.clear();
}

void LiveSettings::review(Instant deadline) {
    SettingValues const wanted = wanted_values();
    std::set<std::string> names = loaded_.changes(wanted);
    std::erase_if(names, [&](std::string const& name) { return !needs_restart(name, wanted, deadline); });
    pending_ = fmt::format("{}", fmt::join(names, ", "));
    needs_review_ = false;
}

bool LiveSettings::find_second_port(Instant deadline) {
    auto const ports = server_.list({"CONFIG", "GET", "port", "tls-port"}, deadline);
    if (!ports) return false;
    second_port_.clear();
    for (std::size_t index = 1; index < ports->size(); index += 2)
        if (std::string const& port = (*ports)[index]; port != "0" && port != std::to_string(settings_.port)) second_port_ = port;
    return true;
}

void LiveSettings::look(std::string const& orders, CopyState& state, Instant deadline) {
    if (Instant const now = boot_now(); now >= next_look_) {
        next_look_ = now + live_settings_interval;
        carry_rewrite(deadline);
        if (now >= save_due_) (void)save_taken();
        (void)read_files();
        if (needs_review_) review(deadline);
        if (orders != orders_ && find_second_port(deadline)) orders_ = orders;
    }
    if (!pending_.empty()) state.attributes[restart_pending_key] = pending_;
    if (!second_port_.empty()) state.attributes[second_port_key] = second_port_;
    if (save_failure_.empty()) return;
    state.warning += fmt::format("{}A restart will lose saved settings: {}. Let the server's user write to that directory.",
                                 state.warning.empty() ? "" : " ", save_failure_);
}

}  // namespace clusterd::redis
