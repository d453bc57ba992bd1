#include "clusterd/adapters/quorum/http_store.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/net/curl_library.hpp"
#include "clusterd/adapters/quorum/refusal.hpp"
#include "clusterd/adapters/quorum/s3_error.hpp"
#include "clusterd/adapters/quorum/witness_answer.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/os/secret_file.hpp"

#include <sodium.h>

#include <algorithm>
#include <sys/socket.h>
#include <thread>

namespace clusterd {

namespace {

constexpr long wait_for_continue_ms = 200;  // a server that doesn't know "Expect: 100-continue" gets the body all the same

curl_socket_t open_socket(void*, curlsocktype, curl_sockaddr* to) {
    int const fd = ::socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
    return fd < 0 ? CURL_SOCKET_BAD : fd;
}

std::string first_line(std::string const& text) {
    std::string line = text.substr(0, std::min<std::size_t>(text.find_first_of("\r\n"), 200));
    std::replace_if(line.begin(), line.end(), [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7f; }, '?');
    return line;
}

Error transport_error(std::string const& server, std::string const& url, CURLcode code, char const* details) {
    std::string const cause = first_line(*details != '\0' ? details : curl().easy_strerror(code));
    if (code == CURLE_PEER_FAILED_VERIFICATION) return error_of(reasons::witness_certificate_untrusted(server, cause));
    // libcurl has no code for the TLS alerts with which a server rejects a client's certificate.
    for (char const* const alert : {"alert bad certificate", "alert certificate", "alert unknown ca", "alert unsupported certificate"})
        if (cause.find(alert) != std::string::npos) return error_of(reasons::witness_access_denied(server, cause));
    return Error{url + ": " + cause};
}

// Ceph takes the ETag of an If-Match only so; Amazon's documentation has it either way.
std::string without_quotes(std::string text) {
    std::erase(text, '"');
    return text;
}

std::string sha256_in_hex(std::string const& bytes) {
    unsigned char hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256(hash, reinterpret_cast<unsigned char const*>(bytes.data()), bytes.size());
    return hex_text(hash);
}

}  // namespace

struct HttpStore::Curl {
    CURLM* multi = nullptr;
    ~Curl() {
        if (multi) curl().multi_cleanup(multi);
    }
};

struct HttpStore::Request {
    explicit Request(std::size_t most) : answer(most) {}
    WitnessAnswer answer;
    CurlList headers;
    char error[CURL_ERROR_SIZE] = "";
    std::string url;
    std::string bytes;       // to be sent
    std::size_t sent = 0;
    bool hold = false;       // sends nothing of its body yet
    bool waits = false;      // would like to
    bool ended = false;
    CURLcode code = CURLE_OK;
    long status = 0;
    CurlHandle easy;  // the last: cleaned up before what it refers to

    void header(std::string const& line) { append(headers, line); }
    static std::size_t on_header(char* data, std::size_t size, std::size_t n, void* self) {
        return static_cast<Request*>(self)->answer.header_line({data, size * n}) ? size * n : 0;
    }
    static std::size_t on_body(char* data, std::size_t size, std::size_t n, void* self) {
        return static_cast<Request*>(self)->answer.body_part({data, size * n}) ? size * n : 0;
    }
    static std::size_t on_send(char* to, std::size_t size, std::size_t n, void* self) {
        auto& r = *static_cast<Request*>(self);
        if (r.hold) {
            r.waits = true;
            return CURL_READFUNC_PAUSE;
        }
        std::size_t const part = r.bytes.copy(to, size * n, r.sent);
        r.sent += part;
        return part;
    }
    static int on_seek(void* self, curl_off_t offset, int) {  // curl sends it again where a kept connection was closed by the server
        static_cast<Request*>(self)->sent = static_cast<std::size_t>(offset);
        return CURL_SEEKFUNC_OK;
    }
};

HttpStore::HttpStore(std::string url, WitnessSpec access, Duration patience)
    : url_(std::move(url)), access_(std::move(access)), patience_(patience), curl_(std::make_unique<Curl>()) {
    while (!url_.empty() && url_.back() == '/') url_.pop_back();
}
HttpStore::~HttpStore() = default;

// What is read from files is read once a connection: a changed secret counts when the old one is refused.
Result<Done> HttpStore::prepare() {
    if (curl_->multi) return Done{};
    if (auto const loaded = load_curl(); !loaded) return loaded;
    if (!access_.header_file.empty()) {
        auto lines = read_secret_lines(access_.header_file);
        if (!lines) return lines.failure();
        headers_ = std::move(*lines);
    }
    if (!access_.s3_key_file.empty()) {
        if (auto const able = check_curl_can_sign_for_s3(*curl().version_info(CURLVERSION_NOW)); !able) return able;
        auto const lines = read_secret_lines(access_.s3_key_file);
        if (!lines) return lines.failure();
        if (lines->size() != 1 || lines->front().find(':') == std::string::npos) return Error{access_.s3_key_file + " must contain exactly one line of the form ACCESS-KEY:SECRET-KEY"};
        s3_key_ = lines->front();
    }
    if (!access_.certificate_key_file.empty())
        if (auto const key = read_secret_file(access_.certificate_key_file); !key) return key.failure();
    for (auto const& file : {access_.ca_file, access_.certificate_file})
        if (!file.empty() && ::access(file.c_str(), R_OK) != 0) return Error{file + " can't be read: " + std::strerror(errno)};
    curl_->multi = curl().multi_init();
    return curl_->multi ? Result<Done>(Done{}) : Error{"libcurl can't be initialised, probably because memory is short"};
}

std::unique_ptr<HttpStore::Request> HttpStore::request(std::string const& name, std::size_t most_bytes, std::string const& body) {
    auto r = std::make_unique<Request>(most_bytes);
    r->easy.reset(curl().easy_init());
    r->url = url_ + "/" + name;
    CURL* const easy = r->easy.get();
    if (!easy) return r;
    r->header("Cache-Control: no-cache, no-store");
    for (auto const& line : headers_) r->header(line);
    if (!s3_key_.empty()) {
        r->header("x-amz-content-sha256: " + sha256_in_hex(body));
        std::string const by = "aws:amz:" + (access_.s3_region.empty() ? "us-east-1" : access_.s3_region) + ":s3";
        curl().easy_setopt(easy, CURLOPT_AWS_SIGV4, by.c_str());
        curl().easy_setopt(easy, CURLOPT_USERPWD, s3_key_.c_str());
    }
    curl().easy_setopt(easy, CURLOPT_PRIVATE, r.get());
    set_up_request(easy, r->url, r->error);
    curl().easy_setopt(easy, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    curl().easy_setopt(easy, CURLOPT_PROXY, "");       // also none from the environment: it might answer for the server
    curl().easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 0L);
    curl().easy_setopt(easy, CURLOPT_USERAGENT, "clusterd");
    curl().easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    curl().easy_setopt(easy, CURLOPT_HEADERFUNCTION, Request::on_header);
    curl().easy_setopt(easy, CURLOPT_HEADERDATA, r.get());
    curl().easy_setopt(easy, CURLOPT_WRITEFUNCTION, Request::on_body);
    curl().easy_setopt(easy, CURLOPT_WRITEDATA, r.get());
    choose_trusted_certificates(*r);
    if (!access_.certificate_file.empty()) {
        curl().easy_setopt(easy, CURLOPT_SSLCERT, access_.certificate_file.c_str());
        curl().easy_setopt(easy, CURLOPT_SSLKEY, access_.certificate_key_file.c_str());
    }
    return r;
}

// Given both the system's bundle and its directory, libcurl parses the whole bundle for every connection. From the directory alone it loads
// only the certificate that it needs. The bundle alone is parsed once and cached, and is the fallback: somebody may have added to it by hand.
void HttpStore::choose_trusted_certificates(Request& request) {
    CURL* const easy = request.easy.get();
    char const* directory = nullptr;
#if CURL_AT_LEAST_VERSION(7, 84, 0)
    curl().easy_getinfo(easy, CURLINFO_CAPATH, &directory);
#endif
    if (!access_.ca_file.empty()) curl().easy_setopt(easy, CURLOPT_CAINFO, access_.ca_file.c_str());
    if (!access_.ca_file.empty() || use_bundle_) curl().easy_setopt(easy, CURLOPT_CAPATH, nullptr);
    else if (directory) curl().easy_setopt(easy, CURLOPT_CAINFO, nullptr);
}

std::unique_ptr<HttpStore::Request> HttpStore::upload(std::string const& name, std::string const& bytes, std::string const& condition, char const* expect) {
    constexpr std::size_t most_of_an_answer = 64u << 10;  // a page that says why not
    auto r = request(name, most_of_an_answer, bytes);
    CURL* const easy = r->easy.get();
    if (!easy) return r;
    r->bytes = bytes;
    r->header("Content-Type: application/octet-stream");
    if (s3_key_.empty()) r->header(expect);  // signed requests leave it to curl: 7.88 signs an "Expect:" that it doesn't send
    else curl().easy_setopt(easy, CURLOPT_EXPECT_100_TIMEOUT_MS, wait_for_continue_ms);
    if (!condition.empty()) r->header(s3_key_.empty() ? condition : without_quotes(condition));
    curl().easy_setopt(easy, CURLOPT_UPLOAD, 1L);
    curl().easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(bytes.size()));
    curl().easy_setopt(easy, CURLOPT_READFUNCTION, Request::on_send);
    curl().easy_setopt(easy, CURLOPT_READDATA, r.get());
    curl().easy_setopt(easy, CURLOPT_SEEKFUNCTION, Request::on_seek);
    curl().easy_setopt(easy, CURLOPT_SEEKDATA, r.get());
    return r;
}

// `side_by_side`: no body is sent before the server has the headers of all.
Result<Done> HttpStore::run(Requests& all, Instant until, bool side_by_side) {
    if (!gave_up_.empty()) return Error{gave_up_};
    CURLM* const multi = curl_->multi;
    for (auto const& r : all) {
        if (!r->easy) return Error{url_ + ": not enough memory for a request"};
        r->hold = side_by_side;
        curl().easy_setopt(r->easy.get(), CURLOPT_HTTPHEADER, r->headers.get());
        curl().multi_add_handle(multi, r->easy.get());
    }
    auto const let_go = [&] {
        if (!std::all_of(all.begin(), all.end(), [](auto const& r) { return r->waits || r->ended; })) return;
        for (auto const& r : all)
            if (std::exchange(r->hold, false) && !r->ended) curl().easy_pause(r->easy.get(), CURLPAUSE_CONT);
    };
    int running = 1, left = 1;
    while (running > 0 && left > 0) {
        curl().multi_perform(multi, &running);
        for (int more = 0; CURLMsg const* const m = curl().multi_info_read(multi, &more);) {
            Request* r = nullptr;
            curl().easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &r);
            r->ended = true;
            r->code = m->data.result;
            curl().easy_getinfo(m->easy_handle, CURLINFO_RESPONSE_CODE, &r->status);
        }
        if (side_by_side) let_go();
        left = static_cast<int>(to_ms(until - boot_now()));
        if (running > 0 && left > 0) curl().multi_poll(multi, nullptr, 0, std::min(left, 1000), nullptr);
    }
    for (auto const& r : all) curl().multi_remove_handle(multi, r->easy.get());  // closes the connections of those that hadn't ended
    for (auto const& r : all) {
        if (!r->ended) return Error{gave_up_ = r->url + ": no response within " + std::to_string(to_ms(patience_)) + " ms"};
        if (r->code == CURLE_WRITE_ERROR && r->status >= 300) continue;  // a long error page: its status says enough
        if (r->code == CURLE_WRITE_ERROR) return Error{r->url + ": the response is too large to be clusterd's data. Check the URL in <quorum>"};
        if (r->code != CURLE_OK) return transport_error(url_, r->url, r->code, r->error);
    }
    return Done{};
}

namespace {

// 409 is S3's status for a conditional write that met another request.
bool is_passing(long status) { return status == 409 || status == 429 || status == 500 || status == 502 || status == 503 || status == 504; }

Error refused(std::string const& url, long status, std::string const& body, bool reading) {
    std::string const what = url + ": the server responded with status " + std::to_string(status);
    if (std::string const reason = explain_s3_error(read_s3_error(body), reading); !reason.empty()) return Error{what + ": " + reason, status == 403 ? ReasonCode::witness_access_denied : ReasonCode{}};
    if (status == 401 || status == 403) return error_of(reasons::witness_access_denied(url.substr(0, url.rfind('/')), "status " + std::to_string(status)));
    if (status == 404 || status == 409) return Error{what + ". Check that the directory exists and that the server can write to the directory"};
    if (status == 405 || status == 501) return Error{what + ": the server does not accept writes (WebDAV PUT) at this URL"};
    if (status == 507) return Error{what + ": the server's disk is full, read-only or failing"};
    return Error{what};
}

}  // namespace

Result<HttpStore::Requests> HttpStore::run_with_retries(std::function<Requests()> const& make, bool repeatable) {
    if (auto const ready = prepare(); !ready) return error_of(reasons::witness_client_unusable(ready.error()));
    Instant const until = boot_now() + patience_;
    for (auto pause = std::chrono::milliseconds(10);;) {
        Requests all = make();
        auto const done = run(all, until);
        bool const untrusted = std::any_of(all.begin(), all.end(), [](auto const& r) { return r->code == CURLE_PEER_FAILED_VERIFICATION; });
        if (untrusted && access_.ca_file.empty() && !std::exchange(use_bundle_, true)) continue;
        if (!done) return done.failure();
        bool const passing = std::any_of(all.begin(), all.end(), [](auto const& r) { return is_passing(r->status); });
        if (!passing || !repeatable || pause > std::chrono::milliseconds(40) || boot_now() + patience_ / 2 > until) return all;
        std::this_thread::sleep_for(std::exchange(pause, 2 * pause));
    }
}

Result<std::vector<StoredObject>> HttpStore::get(std::vector<std::string> const& names, std::size_t most_bytes) {
    auto const make = [&] {
        Requests made;
        for (auto const& name : names) made.push_back(request(name, most_bytes));
        return made;
    };
    auto const all = run_with_retries(make, true);
    if (!all) return all.failure();
    std::vector<StoredObject> objects;
    for (auto const& r : *all) {
        bool const absent = r->status == 404 && read_s3_error(r->answer.body()).code != "NoSuchBucket";
        if (r->status != 200 && !absent) return refused(r->url, r->status, r->answer.body(), true);
        StoredObject object;
        object.exists = r->status == 200;
        object.cached = r->answer.from_cache();
        object.weak = r->answer.weak_etag();
        object.etag = r->answer.etag();
        if (object.exists) object.bytes = std::move(r->answer.body());
        objects.push_back(std::move(object));
    }
    return objects;
}

Result<HttpStore::Answer> HttpStore::answer_to(Request const& upload) const {
    bool const taken = upload.status == 200 || upload.status == 201 || upload.status == 204;
    if (!taken && upload.status != 412) return refused(upload.url, upload.status, upload.answer.body(), false);
    return Answer{taken, upload.status, taken ? upload.answer.etag() : ""};
}

Result<HttpStore::Answer> HttpStore::put(std::string const& name, std::string const& bytes, std::string const& condition) {
    auto const make = [&] {
        Requests made;
        made.push_back(upload(name, bytes, condition, "Expect:"));
        return made;
    };
    // A write that was answered with an error may have landed, or may still land. With the same condition, at most one of the attempts does;
    // the others are refused, and the caller then reads what is there. A write without a condition is never repeated.
    auto const one = run_with_retries(make, !condition.empty());
    if (!one) return one.failure();
    return answer_to(*one->front());
}

Result<HttpStore::Reply> HttpStore::post(std::string const& name, std::string const& json, char const* header, std::size_t most_bytes, Instant until) {
    auto const make = [&] {
        Requests made;
        Request& one = *made.emplace_back(request(name, most_bytes, json));
        if (!one.easy) return made;
        for (char const* const line : {"Content-Type: application/json", "Expect:", header}) one.header(line);
        curl().easy_setopt(one.easy.get(), CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(json.size()));
        curl().easy_setopt(one.easy.get(), CURLOPT_POSTFIELDS, json.data());
        return made;
    };
    Duration const usual = std::exchange(patience_, until - boot_now());
    auto const done = run_with_retries(make, false);
    patience_ = usual;
    if (!done) return done.failure();
    return Reply{done->front()->status, std::move(done->front()->answer.body())};
}

Result<std::array<HttpStore::Answer, 2>> HttpStore::put_both(std::string const& name, std::array<std::string, 2> const& bytes, std::string const& condition) {
    if (auto const ready = prepare(); !ready) return error_of(reasons::witness_client_unusable(ready.error()));
    Requests both;
    for (auto const& b : bytes) {
        both.push_back(upload(name, b, condition, "Expect: 100-continue"));
        if (both.back()->easy) curl().easy_setopt(both.back()->easy.get(), CURLOPT_EXPECT_100_TIMEOUT_MS, wait_for_continue_ms);
    }
    if (auto const done = run(both, boot_now() + patience_, true); !done) return done.failure();
    std::array<Answer, 2> answers;
    // A write that the server was too busy for has raced with nothing, so this round proves nothing.
    if (std::any_of(both.begin(), both.end(), [](auto const& r) { return r->status == 429 || r->status == 503; })) return answers;
    for (std::size_t n = 0; n < 2; ++n) {
        if (both[n]->status == 409 || (both[n]->status == 500 && !s3_key_.empty())) continue;  // S3's and Ceph's word for a write that met another one
        auto const answer = answer_to(*both[n]);
        if (!answer) return answer.failure();
        answers[n] = *answer;
    }
    return answers;
}

}  // namespace clusterd
