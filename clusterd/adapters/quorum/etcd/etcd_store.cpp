#include "clusterd/adapters/quorum/etcd/etcd_store.hpp"

#include "clusterd/adapters/quorum/etcd/messages.hpp"
#include "clusterd/adapters/quorum/http_store.hpp"
#include "clusterd/adapters/quorum/refusal.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <atomic>
#include <functional>
#include <thread>

namespace clusterd {
namespace {

using namespace std::chrono_literals;

// The store is opened again after each error. The new store starts with the member that the old store would have asked next.
std::atomic<std::size_t> next_etcd_member = 0;

class EtcdStore final : public ObjectStore {
public:
    EtcdStore(std::string name, std::vector<std::string> const& urls, std::string key_prefix, WitnessSpec access, Duration timeout)
        : name_(std::move(name)), key_prefix_(std::move(key_prefix)), access_(std::move(access)), timeout_(timeout) {
        for (std::string const& each : urls) members_.push_back({each, nullptr, {}});
        current_ = next_etcd_member % members_.size();
    }

    Result<std::vector<StoredObject>> get(std::vector<std::string> const& names, std::size_t most_bytes) override {
        std::vector<std::string> const keys = keys_of(names);
        return transact<std::vector<StoredObject>>(
            etcd::read_request(keys), [&](std::string_view body) { return etcd::parse_read_response(body, keys, most_bytes); });
    }

    Result<Answer> put(std::string const& name, std::string const& bytes, std::string const& condition) override {
        if (condition == Unless::nothing()) return overwrite(name, bytes);
        return swap(name, bytes, condition == Unless::there() ? "0" : condition.substr(Unless::changed("").size()));
    }

    Result<Done> erase(std::vector<std::string> const& names, std::string const& etag) override {
        return transact<Done>(etcd::delete_request(keys_of(names), etag), [](std::string_view) { return Done{}; });
    }

    std::string const& url() const override { return name_; }

private:
    struct Member {
        std::string url;
        std::unique_ptr<HttpStore> connection;
        Error failure;
    };

    std::vector<std::string> keys_of(std::vector<std::string> const& names) const {
        std::vector<std::string> keys;
        keys.reserve(names.size());
        for (std::string const& name : names) keys.push_back(key_prefix_ + name);
        return keys;
    }

    Result<Answer> swap(std::string const& name, std::string const& bytes, std::string const& revision) {
        return transact<Answer>(etcd::write_request(key_prefix_ + name, bytes, revision), etcd::parse_write_response);
    }

    // This write also compares the revision. Otherwise, a member that was skipped could perform its copy of the request later.
    Result<Answer> overwrite(std::string const& name, std::string const& bytes) {
        for (int attempt = 0;; ++attempt) {
            auto const found = get({name}, etcd::largest_response);
            if (!found) return found.failure();
            auto answer = swap(name, bytes, found->front().exists ? found->front().etag : "0");
            if (!answer || answer->taken || attempt == 2) return answer;
        }
    }

    // Sets `transient` if a later attempt may succeed, as it does after an election.
    Result<std::string> ask(Member& member, std::string const& request, Instant until, bool& transient) {
        if (!member.connection) member.connection = std::make_unique<HttpStore>(member.url, access_, timeout_);
        // With this header, a member that has no leader responds at once.
        auto reply = member.connection->post("v3/kv/txn", request, "Grpc-Metadata-Hasleader: true", etcd::largest_response, until);
        if (!reply) {
            transient |= member.connection->timed_out();
            return reply.failure();
        }
        if (reply->status == 200) return std::move(reply->body);
        if (Reason const refusal = etcd::refusal_in_response(member.url, reply->status, reply->body)) {
            // A member that is shutting down closes its gateway's connection too, but only once.
            transient |= reply->status >= 500 && member.failure.code != refusal.code;
            return error_of(refusal);
        }
        transient |= reply->status >= 500;
        return Error{member.url + ": " + etcd::explain_error_response(reply->status, reply->body)};
    }

    // Asks the members in turn. One member gets only a part of the timeout, because a member that lost power never responds.
    template <class Value>
    Result<Value> transact(std::string const& request, std::function<Result<Value>(std::string_view)> const& parse) {
        Instant const deadline = boot_now() + timeout_;
        Duration share = std::min<Duration>(timeout_ / 5, 1s);
        for (Member& member : members_) member.failure = {};
        for (bool transient = true; transient && boot_now() + 5ms < deadline; share = std::min(share * 3 / 2, timeout_)) {
            transient = false;
            for (std::size_t asked = 0; asked < members_.size() && boot_now() + 5ms < deadline; ++asked) {
                Member& member = members_[current_];
                auto const body = ask(member, request, std::min(deadline, boot_now() + share), transient);
                auto value = body ? parse(*body) : Result<Value>(body.failure());
                if (value) return value;
                member.failure = body ? Error{member.url + ": " + value.error()} : value.failure();
                member.connection.reset();
                current_ = (current_ + 1) % members_.size();
                next_etcd_member = current_;
            }
            if (transient) std::this_thread::sleep_for(std::min<Duration>(50ms, deadline - boot_now()));
        }
        return failure_of_all();
    }

    Error failure_of_all() const {
        auto const refuses = [](Member const& member) { return is_witness_refusal(member.failure.code); };
        if (2 * std::ranges::count_if(members_, refuses) > std::ssize(members_))
            return std::ranges::find_if(members_, refuses)->failure;
        std::string causes;
        for (Member const& member : members_)
            if (causes.find(member.failure.message) == std::string::npos)
                causes += (causes.empty() ? "" : "; ") + member.failure.message;
        return Error{"no member of etcd performed the request: " + causes};
    }

    std::string const name_;
    std::string const key_prefix_;
    WitnessSpec const access_;
    Duration const timeout_;
    std::vector<Member> members_;
    std::size_t current_ = 0;
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_etcd_store(std::string const& name, WitnessSpec const& access, Duration timeout) {
    std::vector<std::string> members;
    std::string path;
    for (std::string const& text : split_blanks(std::string_view(name).substr(etcd_witness_prefix.size()))) {
        auto const url = parse_url(text);
        if (!url || url->has_login || text.find_first_of("?#,") != std::string::npos)
            return Error{"URL number " + std::to_string(members.size() + 1) + " of etcd is not a client URL such as " +
                         "https://10.0.0.7:2379/shop. Separate the URLs with spaces"};
        std::string const own_path(trim(url->path, "/"));
        if (!members.empty() && own_path != path)
            return Error{"the URLs of etcd have different paths. Give all URLs the same path, such as the cluster's name"};
        path = own_path;
        members.push_back(text.substr(0, text.find('/', text.find("//") + 2)));
    }
    if (members.empty()) return Error{"the URLs of etcd's members are missing after 'etcd:'"};
    if (!access.s3_key_file.empty()) return Error{"an S3 key cannot be used with etcd"};
    std::string const key_prefix = "/clusterd/" + (path.empty() ? "default" : path) + "/";
    return std::unique_ptr<ObjectStore>(std::make_unique<EtcdStore>(name, members, key_prefix, access, timeout));
}

}  // namespace clusterd
