// The storage of a witness: small named objects that are read whole and written conditionally. A web server (http_store.hpp)
// and etcd (etcd_store.hpp) provide it.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <string>
#include <vector>

namespace clusterd {

struct StoredObject {
    bool exists = false;
    std::string bytes;
    std::string etag;     // The object's version. It is empty if the server gave no reliable version.
    bool weak = false;    // The server gave a weak ETag.
    bool cached = false;  // A cache responded instead of the server.
};

// The conditions of a write, spelled as HTTP headers.
struct Unless {
    static std::string changed(std::string const& etag) { return "If-Match: " + etag; }
    static std::string there() { return "If-None-Match: *"; }
    static std::string nothing() { return ""; }
};

class ObjectStore {
public:
    struct Answer {
        bool taken = false;  // False means that the condition did not hold.
        long status = 0;
        std::string etag;  // The version that was written, or empty if the server did not report the version.
    };

    ObjectStore() = default;
    ObjectStore(ObjectStore const&) = delete;
    ObjectStore& operator=(ObjectStore const&) = delete;
    virtual ~ObjectStore() = default;

    // A missing object is not an error.
    virtual Result<std::vector<StoredObject>> get(std::vector<std::string> const& names, std::size_t most_bytes) = 0;
    // After an error, the write may have been performed, or may still be performed later.
    virtual Result<Answer> put(std::string const& name, std::string const& bytes, std::string const& condition) = 0;
    // Deletes all these objects in one step, but only if the first one still has this version. A web server keeps its objects.
    virtual Result<Done> erase(std::vector<std::string> const& /*names*/, std::string const& /*etag*/) { return Done{}; }
    virtual std::string const& url() const = 0;
};

}  // namespace clusterd
