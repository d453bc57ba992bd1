#include "clusterd/features/data/job/mirrors/verification.hpp"

#include "clusterd/features/data/job/mirrors/settings_refresh.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/text/values.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/drbd_commands.hpp"
#include "resources/storage/mirror_words.hpp"

#include <filesystem>
#include <stdexcept>

namespace clusterd::mirrors {
namespace {

// Within this time, the other node has begun, or has removed its checksum too.
constexpr std::chrono::seconds verification_margin{30};
// DRBD counts the sectors that it has read in 32 bits.
constexpr std::int64_t read_counter_kib = std::int64_t{1} << 31;

bool shows_checksum(std::vector<std::string> const& command) {
    return value_or_throw(try_tool(command)).find("verify-alg") != std::string::npos;
}

bool has_configured_checksum(std::string const& mirror) {
    refresh_settings(mirror, Refresh::awaited);
    return shows_checksum(drbdadm_command(mirror, {"-d", "dump"}));
}

// Returns whether there was anything to do. A connection takes its settings from DRBD's files.
bool remove_checksum(std::string const& mirror, MirrorState const& state) {
    if (state.connection == "StandAlone") {
        run_tool(drbdadm_command(mirror, {"connect"}));
        return true;
    }
    if (!shows_checksum({"drbdsetup", "show", mirror}) || has_configured_checksum(mirror)) return false;
    run_tool(drbdadm_command(mirror, {"--", "--verify-alg=", "net-options"}));
    return true;
}

}  // namespace

std::string verification_note(std::string const& mirror) {
    return "/etc/drbd.d/" + mirror + ".verifying";
}

void expect_verification(std::string const& mirror, bool is_hand_written) {
    MirrorState const state = state_of_mirror(mirror);
    if (!state.mirrored())
        throw std::runtime_error("the halves of " + mirror + " are not connected and synchronised. See 'clusterctl status'");
    if (state.verifying) throw std::runtime_error("DRBD is already verifying " + mirror + ". See 'drbdadm status'");
    if (is_hand_written && !has_configured_checksum(mirror))
        throw std::runtime_error("the hand-written resource " + mirror +
                                 " has no checksum. Set net { verify-alg sha256; } in its file on both nodes, and run 'drbdadm "
                                 "adjust all' on both");
    value_or_throw(os::replace_file(verification_note(mirror), std::to_string(state.read_kib)));
}

// DRBD passes a new checksum on to a connected peer. Without a start, it would continue an interrupted verification.
void begin_verification(std::string const& mirror) {
    if (!std::filesystem::exists(verification_note(mirror))) throw std::runtime_error("no verification was prepared");
    if (!has_configured_checksum(mirror)) run_tool(drbdadm_command(mirror, {"--", "--verify-alg=sha256", "net-options"}));
    run_tool(drbdadm_command(mirror, {"--", "--start=0", "verify"}));
}

std::optional<MirrorVerification> follow_verification(std::string const& mirror, bool is_hand_written) {
    std::string const note = verification_note(mirror);
    if (!std::filesystem::exists(note)) return std::nullopt;
    MirrorState const state = state_of_mirror(mirror);
    auto const now = std::filesystem::file_time_type::clock::now();
    bool const is_settled = std::chrono::abs(now - std::filesystem::last_write_time(note)) > verification_margin;
    bool const is_connected = state.connection == "Connected";
    auto const read_before = parse_integer(read_inspected_file(note).value_or(""));
    bool const may_tidy = state.there && !state.verifying && !is_hand_written && (is_settled || !is_connected);
    if ((may_tidy && remove_checksum(mirror, state)) || state.verifying || !is_connected)
        std::filesystem::last_write_time(note, now);
    else if (is_settled && state.behind_kib == 0)
        std::filesystem::remove(note);
    // DRBD does not tell whether a verification has reached the end, but the standby reads nothing else.
    auto const size = static_cast<std::int64_t>(state.size_kib);
    std::int64_t read = read_before ? static_cast<std::int64_t>(state.read_kib) - *read_before : 0;
    if (read < 0 && *read_before + size >= read_counter_kib) read += read_counter_kib;
    return MirrorVerification{.is_running = state.verifying,
                              .has_read_all = state.mirrored() && read >= size % read_counter_kib,
                              .percent = size > 0 && size < read_counter_kib ? read * 100 / size : 0,
                              .different_bytes = state.mirrored() ? static_cast<std::int64_t>(state.behind_kib) * 1024 : 0};
}

}  // namespace clusterd::mirrors
