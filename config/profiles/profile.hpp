// A profile holds what clusterd knows about one application (docs/reference/profiles.md). Pure.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace clusterd {

inline constexpr std::size_t longest_profile = 16U << 10U;

// In the attributes of a health check, this stands for the address of the service's group.
inline constexpr std::string_view address_placeholder = "{address}";

struct ProfileCheck {
    std::vector<std::pair<std::string, std::string>> attributes = {};  // Those of a <health> element.
    int port = 0;                                                      // Its TCP port at the group's address, if any.
    bool selects_port = true;                                          // Otherwise it only replaces the plain check of that port.
    std::string note = {};                                             // A comment for the configuration.
};

// The test starts nothing, and fails if the configuration is invalid.
struct ProfileTest {
    std::string command = {};      // It reads the default configuration.
    std::string file_option = {};  // With this option, both the server and the test read another file.
    std::string option = {};       // It turns the server's own command line into a test.
    bool needs_root = true;
};

struct ProfileSite {
    std::string directive = {};    // It names a document root.
    std::string placeholder = {};  // The name of the package's own index page.
};

// The server relies on Unix accounts that come and go.
struct ProfileAccounts {
    std::string ids = {};         // The attribute of <accounts>.
    std::string unused_pam = {};  // Its file in /etc/pam.d, with which it checks no password.
};

struct ProfileReload {
    bool closes_connections = false;  // It ends keep-alive connections between two requests.
    bool by_hangup = false;           // SIGHUP reloads the program, whatever its options.
};

// The words of a configuration that are followed by a served name, or by back ends.
struct ProfileWords {
    std::vector<std::string> after = {};
    std::string protocol = {};
};

struct ProfileQuestion {
    int port = 0;
    std::string dialect = {};  // See protocols.hpp.
};

// Units and paths are shell patterns.
struct Profile {
    std::vector<std::string> units = {};
    std::vector<std::string> data = {}, files = {};
    std::vector<std::string> local = {};        // Each node keeps its own.
    std::vector<std::string> unprotected = {};  // State that only the user can choose to protect.
    std::vector<std::string> clients = {};      // The file names of a server's client libraries.
    std::vector<std::string> advice = {};
    std::vector<std::string> losses = {};     // What a failover can cost if the data is copied.
    std::vector<std::string> preparers = {};  // Programs that give the server the settings that a pair needs.
    bool needs_sync = false;                  // Its clients take a write for saved that it has not flushed.
    bool precedes_address = false;            // Its clients must not reach the node before it is ready.
    bool has_numeric_owners = false;          // Its clients know the owners of its files by number.
    bool runs_in_kernel = false;              // It has no process, and no sandbox holds a second instance.
    int port = 0;                             // That of a check that selects its port.
    bool is_stateless = false;                // Only what it is seen to write is state, and not everything that its account owns.

    std::vector<std::string> sources = {};  // The operator's files that it was read from.
    std::vector<std::string> programs = {};
    std::vector<std::string> configuration = {};  // A machine may have only some of these paths.
    std::vector<std::string> logs = {};
    std::vector<ProfileTest> tests = {};  // The first one whose program is installed applies.
    std::vector<ProfileWords> names = {}, back_ends = {};
    std::vector<ProfileQuestion> questions = {};  // The first one for a port applies.
    std::optional<ProfileCheck> check = {};
    std::optional<ProfileSite> site = {};
    std::optional<ProfileReload> reload = {};
    std::optional<ProfileAccounts> accounts = {};
    std::string pam_listing = {};  // This command prints the effective settings. They name PAM if the server uses it.
    std::optional<bool> may_run_warm = {}, safe_for_trial = {};
    std::string start_timeout = {}, stop_timeout = {}, stop_signal = {};
    bool starts_instances = false;  // A generator attaches all instances of NAME@.service to NAME.service.
};

using Profiles = std::vector<Profile>;

// An error begins with the number of its line.
Result<Profile> parse_profile(std::string_view xml);

bool matches_any(std::vector<std::string> const& patterns, std::string const& name);

// These combine all profiles that match, and a later setting replaces an earlier one. Without a match, the result is empty.
Profile profile_of_unit(Profiles const& profiles, std::string const& unit);
Profile profile_of_program(Profiles const& profiles, std::string const& program);

// Whether the health check names the address of the group.
bool uses_address(ProfileCheck const& check);

// The port of the profile's check, or 0 if it has none, or if the service listens only on other ports or on loopback addresses.
int port_to_check(Profile const& profile, std::vector<std::pair<std::string, int>> const& listeners);

}  // namespace clusterd
