// clusterd-login: checks one password with PAM for clusterd-remote, which has no root privileges and cannot do that itself.
//
// systemd starts it as root for each connection to its socket, with the connection as standard input and output. It never sees
// the network, and it only responds with a role (clusterd/programs/console/access/password_request.hpp).
//
// With --administer, it admits only an administrator, and then becomes clusterd-console, which performs one call as root. Nothing
// but the user name, the password and the address is read before that.
#include "clusterd/platform/os/administrators.hpp"
#include "clusterd/programs/console/access/password_request.hpp"

#include <grp.h>
#include <pwd.h>
#include <security/pam_appl.h>
#include <shadow.h>
#include <unistd.h>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <vector>

namespace {

using clusterd::console::PasswordRequest;

constexpr unsigned time_limit_seconds = 25;
constexpr unsigned failure_delay_seconds = 2;

constexpr char const* administrator_role = "administer";

// Null if the user has no role.
char const* role_of(std::string const& user) {
    if (clusterd::os::lines_of_roots_file(clusterd::os::suspended_users_file).contains(user)) return nullptr;
    if (clusterd::os::is_administrator(user)) return administrator_role;
    passwd const* const account = getpwnam(user.c_str());
    // A directory may accept several spellings of a name. Each would have its own rate limit and its own name in the history.
    if (account == nullptr || user != account->pw_name) return nullptr;
    gid_t const primary = account->pw_gid;
    std::vector<gid_t> groups(65536);
    int count = static_cast<int>(groups.size());
    if (getgrouplist(user.c_str(), primary, groups.data(), &count) < 0) return nullptr;
    groups.resize(static_cast<std::size_t>(count));
    auto const is_member = [&groups](char const* name) {
        group const* const entry = getgrnam(name);
        return entry != nullptr && std::find(groups.begin(), groups.end(), entry->gr_gid) != groups.end();
    };
    if (is_member("clusterd-admin")) return "operate";
    return is_member("clusterd") ? "look" : nullptr;
}

// Responds to each hidden prompt with the password. A visible prompt cannot be answered.
int converse(int count, pam_message const** messages, pam_response** responses, void* password) {
    for (int index = 0; index < count; ++index)
        if (messages[index]->msg_style == PAM_PROMPT_ECHO_ON) return PAM_CONV_ERR;
    if (count <= 0) return PAM_CONV_ERR;
    *responses = static_cast<pam_response*>(std::calloc(static_cast<std::size_t>(count), sizeof(pam_response)));
    if (*responses == nullptr) return PAM_BUF_ERR;
    for (int index = 0; index < count; ++index)
        if (messages[index]->msg_style == PAM_PROMPT_ECHO_OFF) (*responses)[index].resp = strdup(static_cast<char*>(password));
    return PAM_SUCCESS;
}

bool pam_accepts(PasswordRequest& request, bool checks_password = true) {
    pam_conv const conversation{converse, request.password.data()};
    pam_handle_t* handle = nullptr;
    int result = pam_start("clusterd", request.user.c_str(), &conversation, &handle);
    if (result == PAM_SUCCESS) result = pam_set_item(handle, PAM_RHOST, request.address.c_str());
    if (result == PAM_SUCCESS) result = pam_fail_delay(handle, failure_delay_seconds * 1'000'000);
    if (result == PAM_SUCCESS && checks_password) result = pam_authenticate(handle, PAM_SILENT | PAM_DISALLOW_NULL_AUTHTOK);
    if (result == PAM_SUCCESS) result = pam_acct_mgmt(handle, PAM_SILENT | PAM_DISALLOW_NULL_AUTHTOK);
    if (result != PAM_SUCCESS)
        std::fprintf(stderr, "PAM refused %s from %s: %s\n", request.user.c_str(), request.address.c_str(),
                     pam_strerror(handle, result));
    if (handle != nullptr) pam_end(handle, result);
    return result == PAM_SUCCESS;
}

// PAM notices a locked or deleted password only when it checks one. An account that never had one may use Kerberos.
char const* remaining_role(PasswordRequest request) {
    spwd const* const entry = getspnam(request.user.c_str());
    std::string_view const hash = entry != nullptr ? entry->sp_pwdp : "*";
    bool const is_locked = hash.empty() || (hash.starts_with('!') && hash.size() > 2);
    char const* const role = role_of(request.user);
    return role != nullptr && !is_locked && pam_accepts(request, false) ? role : "denied";
}

char const* verdict_for(PasswordRequest& request, bool needs_administrator) {
    if (request.address == clusterd::console::review_mark)
        return needs_administrator ? "denied" : remaining_role({.user = request.user, .password = "", .address = request.password});
    // The role comes first, so that the console cannot be used to guess the password of another account, such as root.
    char const* const role = role_of(request.user);
    if (needs_administrator ? role == administrator_role : role != nullptr) return pam_accepts(request) ? role : "denied";
    std::fprintf(stderr, "a user from %s is unknown, or is not %s\n", request.address.c_str(),
                 needs_administrator ? "an administrator" : "in the group clusterd or clusterd-admin");
    sleep(failure_delay_seconds);
    return "denied";
}

// It reads single bytes, because a call may follow.
std::optional<PasswordRequest> read_request() {
    std::string bytes;
    char byte = 0;
    for (int fields = 0; fields < 3 && bytes.size() <= clusterd::console::largest_password_request; fields += byte == 0 ? 1 : 0) {
        if (read(STDIN_FILENO, &byte, 1) != 1) break;
        bytes += byte;
    }
    return clusterd::console::parse_password_request(bytes);
}

int become_performer(int connection, std::string const& user) {
    std::error_code error;
    std::string const program = std::filesystem::read_symlink("/proc/self/exe", error).replace_filename("clusterd-console");
    if (error || write(connection, &clusterd::console::administrator_admitted, 1) != 1) return 1;
    close(connection);
    alarm(0);
    execl(program.c_str(), program.c_str(), "--perform-for", user.c_str(), nullptr);
    std::perror(program.c_str());
    return 1;
}

}  // namespace

int main(int argc, char** argv) {
    bool const administers = argc == 2 && std::strcmp(argv[1], "--administer") == 0;
    if ((argc > 1 && !administers) || isatty(STDIN_FILENO) == 1) {
        std::fputs("clusterd-login is started by clusterd-login.socket. Do not run it directly.\n", stderr);
        return 2;
    }
    alarm(time_limit_seconds);
    // A PAM module may print to standard output, which must not become part of the response.
    int const connection = dup(STDOUT_FILENO);
    if (connection < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0) return 1;
    auto request = read_request();
    char const* const verdict = request ? verdict_for(*request, administers) : "denied";
    if (request && administers && verdict == administrator_role) return become_performer(connection, request->user);
    return write(connection, verdict, std::strlen(verdict)) < 0 ? 1 : 0;
}
