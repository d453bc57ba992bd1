#include "clusterd/programs/witness/service.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/witness/directory.hpp"

#include <fcntl.h>
#include <sodium.h>
#include <sys/stat.h>
#include <cstdio>
#include <ctime>

namespace clusterd::witness {
namespace {

using console::error_response;
using console::HttpRequest;
using console::HttpResponse;

HttpResponse object_response(PairObject object) {
    if (object.etag.empty()) return error_response(404, "not-found", "the object has not been written");
    return {.content_type = "application/octet-stream",
            .body = std::move(object.bytes),
            .headers = {{"ETag", object.etag}, {"Cache-Control", "no-store"}}};
}

}  // namespace

WitnessService::Pair const* WitnessService::find_pair(std::string const& name) {
    std::string const path = pairs_path_ + name;
    struct stat facts = {};
    if (::stat(path.c_str(), &facts) != 0) {
        // After any other error the store is kept, because two stores of one directory would not exclude each other.
        if (errno == ENOENT) pairs_.erase(name);
        return nullptr;
    }
    if (auto const known = pairs_.find(name); known != pairs_.end() && known->second.inode == facts.st_ino) return &known->second;
    UniqueFd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!directory || ::fstat(directory.get(), &facts) != 0) return nullptr;
    UniqueFd const file(::openat(directory.get(), "secret", O_RDONLY | O_CLOEXEC));
    auto const secret = os::read_up_to(file.get(), secret_length);
    if (!secret || secret->size() != secret_length) return nullptr;
    return &(pairs_[name] = {facts.st_ino, "Bearer " + *secret, std::make_shared<PairStore>(std::move(directory), path)});
}

WitnessService::Access WitnessService::authorise(HttpRequest const& request) {
    std::size_t const slash = request.target.find('/', 1);
    if (!request.target.starts_with('/') || slash == std::string::npos) return {};
    Access access{request.target.substr(1, slash - 1), request.target.substr(slash + 1), nullptr};
    if (!is_pair_name(access.pair)) return {};
    std::lock_guard const lock(mutex_);
    Pair const* const pair = find_pair(access.pair);
    std::string const& given = request.authorization;
    if (pair == nullptr || given.size() != pair->authorization.size() ||
        sodium_memcmp(given.data(), pair->authorization.data(), given.size()) != 0)
        return {};
    access.store = pair->store;
    return access;
}

std::string WitnessService::tenant_of(HttpRequest const& head) {
    return authorise(head).pair;
}

std::size_t WitnessService::body_limit(HttpRequest const& head) {
    // A slot is read even without the secret, so that the response is 401 and not 413.
    std::size_t const smallest = object_limit("slot-1");
    return head.method == "PUT" ? std::max(smallest, object_limit(authorise(head).object)) : smallest;
}

std::optional<HttpResponse> WitnessService::refusal_of(HttpRequest const& request, Access const& access) {
    if (!access.store) {
        // An unknown pair gets the same response as a wrong secret, so that the names of the pairs stay private.
        HttpResponse response = error_response(401, "unauthorised", "the pair is unknown, or the secret is wrong");
        response.headers.emplace_back("WWW-Authenticate", "Bearer");
        return response;
    }
    if (object_limit(access.object) == 0) return error_response(404, "not-found", "a pair has no object of this name");
    if (request.method != "GET" && request.method != "PUT") return error_response(405, "bad-method", "use GET or PUT");
    if (!request.if_none_match.empty() && request.if_none_match != "*")
        return error_response(400, "bad-request", "the only value of If-None-Match is *");
    return std::nullopt;
}

std::optional<HttpResponse> WitnessService::respond_at_once(HttpRequest const& request) {
    Access const access = authorise(request);
    if (auto refusal = refusal_of(request, access)) return refusal;
    if (request.method != "GET") return std::nullopt;
    auto object = access.store->cached(access.object);
    return object ? std::optional(object_response(std::move(*object))) : std::nullopt;
}

HttpResponse WitnessService::respond(HttpRequest const& request) {
    Access const access = authorise(request);
    if (auto refusal = refusal_of(request, access)) return std::move(*refusal);
    if (request.method == "GET") {
        auto object = access.store->read(access.object);
        return object ? object_response(std::move(*object)) : storage_failure(object.error());
    }
    auto const etag = access.store->write(access.object, request.body, {request.if_match, !request.if_none_match.empty()});
    if (!etag) return storage_failure(etag.error());
    if (etag->empty()) return error_response(412, "changed", "the object does not meet the condition of the write");
    return {.content_type = "text/plain", .headers = {{"ETag", *etag}}};
}

// At most one line is logged in a second, because every node repeats its request many times in a second.
HttpResponse WitnessService::storage_failure(std::string const& cause) {
    std::int64_t const now = std::time(nullptr);
    if (last_logged_second_.exchange(now) != now) std::fprintf(stderr, "clusterd-witness: %s\n", cause.c_str());
    return error_response(507, "storage", "the witness cannot use its disk. The witness's log has the cause");
}

}  // namespace clusterd::witness
