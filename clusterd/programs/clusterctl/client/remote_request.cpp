// See remote_request.hpp.
#include "clusterd/programs/clusterctl/client/remote_request.hpp"

#include "clusterd/platform/net/curl_library.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {

namespace {

Stop unreachable(std::string const& url, CURLcode code, char const* details) {
    std::string const why = *details != 0 ? details : curl().easy_strerror(code);
    bool const certificate = code == CURLE_SSL_CERTPROBLEM || code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE || why.find("alert") != std::string::npos;
    return {exit_no_daemon, fmt::format("{}: {}; {}", url, why,
                                        certificate ? "check that --certificate and --ca match the certificates of clusterd-remote on that node"
                                                    : "check that clusterd-remote is running on that node: systemctl status clusterd-remote")};
}

std::size_t collect(char* data, std::size_t one, std::size_t count, void* to) {
    auto& body = *static_cast<std::string*>(to);
    if (body.size() + one * count > largest_answer) return 0;
    body.append(data, one * count);
    return one * count;
}

int give_up(void*, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return interrupted ? 1 : 0;
}

}  // namespace

RemoteDaemon::RemoteDaemon(std::string url, ClientFiles files) : url_(std::move(url)), files_(std::move(files)) {
    if (auto const loaded = load_curl(); !loaded) throw Stop{exit_failed, loaded.error()};
    curl_ = curl().easy_init();
    if (curl_ == nullptr) throw Stop{exit_failed, "libcurl can't be started (out of memory?)"};
}

RemoteDaemon::~RemoteDaemon() {
    curl().easy_cleanup(curl_);
}

Reply RemoteDaemon::request(std::string const& method, std::string const& path, std::string const& body, Duration patience) {
    Reply reply;
    char details[CURL_ERROR_SIZE] = "";
    std::string const url = url_ + path;
    curl_slist* const headers = curl().slist_append(curl().slist_append(nullptr, "Content-Type: application/json"), "Expect:");
    auto const set = [this](CURLoption option, auto value) { curl().easy_setopt(curl_, option, value); };
    curl().easy_reset(curl_);
    if (!files_.certificate.empty()) set(CURLOPT_SSLCERT, files_.certificate.c_str());
    if (!files_.authority.empty()) set(CURLOPT_CAINFO, files_.authority.c_str());
    set(CURLOPT_ERRORBUFFER, details);
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_PROXY, "");  // an http_proxy of the environment has no part in this
    set(CURLOPT_CUSTOMREQUEST, method.c_str());
    if (method == "POST") {
        set(CURLOPT_POSTFIELDS, body.c_str());
        set(CURLOPT_POSTFIELDSIZE, static_cast<long>(body.size()));
    }
    set(CURLOPT_HTTPHEADER, headers);
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_TIMEOUT_MS, static_cast<long>(std::max<std::int64_t>(to_ms(patience), 1)));
    set(CURLOPT_WRITEFUNCTION, collect);
    set(CURLOPT_WRITEDATA, &reply.body);
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_XFERINFOFUNCTION, give_up);
    CURLcode const code = curl().easy_perform(curl_);
    curl().slist_free_all(headers);
    set(CURLOPT_ERRORBUFFER, static_cast<char*>(nullptr));
    curl().easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &reply.status);
    if (code == CURLE_OK) return reply;
    if (code == CURLE_ABORTED_BY_CALLBACK || interrupted) throw Stop{exit_interrupted, "interrupted"};
    if (code == CURLE_WRITE_ERROR) throw answer_too_large();
    curl_off_t connected = 0;
    curl().easy_getinfo(curl_, CURLINFO_CONNECT_TIME_T, &connected);
    if (code == CURLE_OPERATION_TIMEDOUT && connected != 0) throw no_answer(url_);  // else the node is off, or a firewall is in the way
    throw unreachable(url_, code, details);
}

}  // namespace clusterd::tool
