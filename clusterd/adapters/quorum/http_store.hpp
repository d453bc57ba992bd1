// Small objects in one directory of a web server, read whole, and written only where they are still what the writer has seen
// (If-Match). What the HTTP witness is kept in; knows nothing of what they mean. Blocks, but never for longer than `patience`.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/time.hpp"

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace clusterd {

struct StoredObject {
    bool exists = false;
    std::string bytes;
    std::string etag;     // empty: the server gave none that can be relied on
    bool weak = false;    // it gave a weak one
    bool cached = false;  // something between answered for the server
};

// What must be so for a write to be taken.
struct Unless {
    static std::string changed(std::string const& etag) { return "If-Match: " + etag; }
    static std::string there() { return "If-None-Match: *"; }
    static std::string nothing() { return ""; }  // it is taken anyhow
};

class HttpStore {
public:
    HttpStore(std::string url, WitnessSpec access, Duration patience);
    ~HttpStore();

    // All at once, each over a connection of its own. Not there is no error.
    Result<std::vector<StoredObject>> get(std::vector<std::string> const& names, std::size_t most_bytes);

    struct Answer {
        bool taken = false;   // else refused, since the condition didn't hold
        long status = 0;
        std::string etag;     // of what was written; empty: not told
    };
    // An error says nothing of whether it was written, or will be.
    Result<Answer> put(std::string const& name, std::string const& bytes, std::string const& condition);
    // Two writes of one object, each of which begins before the other one ends.
    Result<std::array<Answer, 2>> put_both(std::string const& name, std::array<std::string, 2> const& bytes, std::string const& condition);

    std::string const& url() const { return url_; }

private:
    struct Request;
    using Requests = std::vector<std::unique_ptr<Request>>;
    Result<Done> prepare();
    std::unique_ptr<Request> request(std::string const& name, std::size_t most_bytes, std::string const& body = {});
    std::unique_ptr<Request> upload(std::string const& name, std::string const& bytes, std::string const& condition, char const* expect);
    Result<Done> run(Requests& all, Instant until, bool side_by_side = false);
    // Makes the requests anew and runs them again, a few times, while the server reports a passing condition.
    Result<Requests> run_with_retries(std::function<Requests()> const& make, bool repeatable);
    void choose_trusted_certificates(Request& request);
    Result<Answer> answer_to(Request const& upload) const;

    struct Curl;
    std::string url_;
    WitnessSpec access_;
    Duration patience_;
    std::vector<std::string> headers_;
    std::string s3_key_;  // requests are signed with it
    bool use_bundle_ = false;  // of the system's certificates, instead of its directory
    std::unique_ptr<Curl> curl_;
    std::string gave_up_;  // a request that had no answer in time: the next ones fail at once, until it is opened anew
};

}  // namespace clusterd
