// See curl.hpp.
#include "agents/curl.hpp"

#include "agents/text.hpp"
#include "clusterd/platform/net/connection.hpp"

#include <fmt/format.h>

#include <sys/socket.h>
#include <cerrno>
#include <cstring>

namespace clusterd {
namespace {

// Where this node has no files, memory or ports left, curl says no more than "couldn't connect": that must not look like the server's
// failure. So the socket is opened here and the reason kept.
curl_socket_t open_socket(void* out_of, curlsocktype, curl_sockaddr* to) {
    int const fd = socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
    if (fd < 0) *static_cast<int*>(out_of) = errno;
    return fd < 0 ? CURL_SOCKET_BAD : fd;
}

// The check couldn't be run, as opposed to: the server isn't well.
bool not_run(CURLcode code) {
    switch (code) {
        case CURLE_FAILED_INIT:
        case CURLE_URL_MALFORMAT:
        case CURLE_NOT_BUILT_IN:
        case CURLE_COULDNT_RESOLVE_PROXY:
        case CURLE_COULDNT_RESOLVE_HOST:
        case CURLE_OUT_OF_MEMORY:
        case CURLE_BAD_FUNCTION_ARGUMENT:
        case CURLE_INTERFACE_FAILED:
        case CURLE_UNKNOWN_OPTION:
        case CURLE_SSL_ENGINE_NOTFOUND:
        case CURLE_SSL_ENGINE_SETFAILED:
        case CURLE_SSL_CERTPROBLEM:
        case CURLE_SSL_CIPHER:
        case CURLE_SSL_CACERT_BADFILE:
            return true;
        default:
            return false;
    }
}

bool could_not_ask(CURL* easy, CURLcode code) {
    if (code == CURLE_UNSUPPORTED_PROTOCOL) {  // also curl's word for an answer that isn't HTTP
        curl_off_t connected = 0;
        curl().easy_getinfo(easy, CURLINFO_CONNECT_TIME_T, &connected);
        return connected == 0;
    }
    if (code != CURLE_OPERATION_TIMEDOUT) return not_run(code);
    curl_off_t resolved = 0;
    curl().easy_getinfo(easy, CURLINFO_NAMELOOKUP_TIME_T, &resolved);
    return resolved == 0;  // it was the name that took too long, not the server
}

}  // namespace

void set_up_fetch(CURL* easy, std::string const& url, std::string const& connect, List& connect_to, int& no_socket, char* error) {
    set_up_request(easy, url, error);
    curl().easy_setopt(easy, CURLOPT_PROXY, "");  // also none from the environment
    curl().easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 0L);
    curl().easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);  // a server that takes no new connections isn't well
    curl().easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
    curl().easy_setopt(easy, CURLOPT_USERAGENT, "clusterd");
    curl().easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    curl().easy_setopt(easy, CURLOPT_OPENSOCKETDATA, &no_socket);
    if (connect.empty()) return;
    append(connect_to, connect.find(':') == std::string::npos ? "::" + connect + ":" : "::[" + connect + "]:");
    curl().easy_setopt(easy, CURLOPT_CONNECT_TO, connect_to.get());
}

CheckOutcome fetch_failed(CURL* easy, CURLcode code, std::string const& url, int no_socket, char const* error) {
    if (code == CURLE_COULDNT_CONNECT && no_socket != 0 && no_socket != EAFNOSUPPORT)
        return {Health::unknown, fmt::format("{}: the check cannot open a socket: {}", url, std::strerror(no_socket))};
    long connecting = 0;  // errno of the last connect()
    if (code == CURLE_COULDNT_CONNECT) curl().easy_getinfo(easy, CURLINFO_OS_ERRNO, &connecting);
    return {.result = could_not_ask(easy, code) || own_fault(static_cast<int>(connecting)) ? Health::unknown : Health::failed,
            .message = fmt::format("{}: {}", url, one_line(*error ? error : curl().easy_strerror(code))),
            .dropped = code == CURLE_GOT_NOTHING || code == CURLE_RECV_ERROR || code == CURLE_SEND_ERROR};
}

}  // namespace clusterd
