// The witness's protocol: GET and conditional PUT of /PAIR/OBJECT, with the pair's bearer token.
//
// Pairs that are added or removed while the server runs take effect with the next request.
#pragma once

#include "clusterd/programs/console/http/message.hpp"
#include "clusterd/programs/witness/pair_store.hpp"

#include <sys/types.h>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace clusterd::witness {

class WitnessService final : public console::HttpService {
public:
    explicit WitnessService(std::string const& directory) : pairs_path_(directory + "/pairs/") {}

    std::string tenant_of(console::HttpRequest const& head) override;
    std::size_t body_limit(console::HttpRequest const& head) override;
    std::optional<console::HttpResponse> respond_at_once(console::HttpRequest const& request) override;
    console::HttpResponse respond(console::HttpRequest const& request) override;

private:
    struct Pair {
        ino_t inode = 0;  // The store keeps the directory open, so no other directory can get this number.
        std::string authorization;
        std::shared_ptr<PairStore> store;
    };
    struct Access {
        std::string pair;
        std::string object;
        std::shared_ptr<PairStore> store;  // It is null unless the request has the pair's secret.
    };

    Access authorise(console::HttpRequest const& request);
    Pair const* find_pair(std::string const& name);
    console::HttpResponse storage_failure(std::string const& cause);
    static std::optional<console::HttpResponse> refusal_of(console::HttpRequest const& request, Access const& access);

    std::string const pairs_path_;
    std::mutex mutex_;
    std::map<std::string, Pair> pairs_;
    std::atomic<std::int64_t> last_logged_second_ = 0;
};

}  // namespace clusterd::witness
