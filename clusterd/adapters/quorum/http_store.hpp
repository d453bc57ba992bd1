// Small objects in one directory of a web server, read whole, and written only where they are still what the writer has seen
// (If-Match). What the HTTP witness is kept in; knows nothing of what they mean. Blocks, but never for longer than `patience`.
#pragma once

#include "clusterd/adapters/quorum/object_store.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/time.hpp"

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace clusterd {

class HttpStore : public ObjectStore {
public:
    HttpStore(std::string url, WitnessSpec access, Duration patience);
    ~HttpStore() override;

    // All at once, each over a connection of its own. Not there is no error.
    Result<std::vector<StoredObject>> get(std::vector<std::string> const& names, std::size_t most_bytes) override;

    // An error says nothing of whether it was written, or will be.
    Result<Answer> put(std::string const& name, std::string const& bytes, std::string const& condition) override;
    // Two writes of one object, each of which begins before the other one ends.
    Result<std::array<Answer, 2>> put_both(std::string const& name, std::array<std::string, 2> const& bytes, std::string const& condition);

    struct Reply {
        long status = 0;
        std::string body;
    };
    // Sends a JSON document with one more header, and returns the response, whatever its status is.
    Result<Reply> post(std::string const& name, std::string const& json, char const* header, std::size_t most_bytes, Instant until);
    bool timed_out() const { return !gave_up_.empty(); }

    std::string const& url() const override { return url_; }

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
