#include "clusterd/adapters/quorum/witness.hpp"

#include "clusterd/adapters/quorum/etcd/etcd_store.hpp"
#include "clusterd/adapters/quorum/http_store.hpp"
#include "clusterd/wire/disk.hpp"

#include <algorithm>
#include <atomic>
#include <map>
#include <optional>
#include <set>
#include <sodium.h>

namespace clusterd {

namespace {

constexpr std::uint32_t lengths = 1000;  // so many different ones
constexpr int tries = 5;

std::string node_number(NodeIndex n) { return n == NodeIndex::a ? "1" : "2"; }
std::string slot_name(NodeIndex n) { return "slot-" + node_number(n); }

// Where an object stands on the disk that it is a part of.
struct Place {
    std::string name;
    std::uint64_t begin = 0, size = 0;
    std::optional<NodeIndex> writer;  // none: the header, which `quorum init` writes
};

std::vector<Place> places() {
    DiskGeometry const g = geometry_for(min_disk_bytes);
    std::vector<Place> all{{"header", 0, disk_block, {}}};
    for (auto const n : {NodeIndex::a, NodeIndex::b}) all.push_back({slot_name(n), g.slot(n), disk_block, n});
    for (auto const n : {NodeIndex::a, NodeIndex::b})
        for (std::uint8_t area = 0; area < 2; ++area) {
            std::string const which = "-" + node_number(n) + "-" + std::to_string(area + 1);
            all.push_back({"decision" + which, g.decision(n, area), g.decision_area, n});
            all.push_back({"configuration" + which, g.config(n, area), g.config_area, n});
        }
    return all;
}

class Witness : public DiskFile {
public:
    // `self`: who writes; none: it is only looked at.
    Witness(std::unique_ptr<ObjectStore> store, std::optional<NodeIndex> self) : store_(std::move(store)), self_(self) { facts_.bytes = min_disk_bytes; }

    Result<Done> read(std::uint64_t offset, BlockBuffer& into) override {
        std::vector<Place const*> wanted;
        std::vector<std::string> names;
        std::size_t most = 0;
        for (auto const& p : places_) {
            if (p.begin >= offset + into.size() || offset >= p.begin + p.size) continue;
            if (auto const ended = end_earlier_writes(p); !ended) return ended;
            wanted.push_back(&p);
            names.push_back(p.name);
            most = std::max<std::size_t>(most, p.size + lengths);
        }
        auto objects = store_->get(names, most);
        if (!objects) return objects.failure();
        std::fill(into.data(), into.data() + into.size(), '\0');
        bool const nothing_there = offset == 0 && !objects->front().exists;
        for (std::size_t n = 0; n < wanted.size(); ++n) {
            StoredObject& o = (*objects)[n];
            Place const& p = *wanted[n];
            if (o.cached) return Error{p.name + " came from a cache between this node and the server. Requests to the witness must bypass all caches"};
            if (!o.exists && !nothing_there) return missing(p);
            std::uint64_t const from = std::max(offset, p.begin), to = std::min({offset + into.size(), p.begin + p.size, p.begin + o.bytes.size()});
            if (from < to) o.bytes.copy(into.data() + (from - offset), to - from, from - p.begin);
            seen_[p.name] = std::move(o);
        }
        return Done{};
    }

    Result<Done> write(std::uint64_t offset, BlockBuffer const& from) override {
        auto const place = std::find_if(places_.begin(), places_.end(), [&](Place const& p) { return p.begin == offset && from.size() <= p.size && p.writer == self_; });
        if (place == places_.end() || !self_) return Error{"the witness has no writable object at offset " + std::to_string(offset)};
        if (auto const known = seen_.find(place->name); known == seen_.end() || known->second.etag.empty())
            if (auto const looked = look(*place); !looked) return looked;
        StoredObject const before = std::move(seen_[place->name]);
        seen_.erase(place->name);  // until the server has answered, nobody knows what stands there
        std::string image(from.view());
        if (before.bytes.size() > image.size()) image += before.bytes.substr(image.size(), place->size - image.size());
        image = object_of(image);
        auto const answer = store_->put(place->name, image, Unless::changed(before.etag));
        if (!answer) return answer.failure();
        settled_.insert(place->name);
        if (answer->taken) {
            seen_[place->name] = {true, std::move(image), answer->etag};
            return Done{};
        }
        // Refused; but curl sends a request again where the connection broke before the answer: then it was taken the first time.
        if (auto const looked = look(*place); !looked) return looked;
        if (seen_[place->name].bytes == image) return Done{};
        return Error{place->name + " was changed by another writer. The witness was restored from a copy, a second clusterd is running as this node, or a write of an earlier clusterd arrived late"};
    }

    // A write of this node's that was sent before this was opened may still be on its way, from an earlier clusterd or from one that had no
    // answer in time. Once the object was written again, as it is, such a one is refused for good: only then is what stands there final.
    Result<Done> end_earlier_writes(Place const& p) {
        if (!self_ || p.writer != self_ || settled_.contains(p.name)) return Done{};
        for (int n = 0; n < tries; ++n) {
            if (auto const looked = look(p); !looked) return looked;
            StoredObject const object = std::move(seen_[p.name]);
            seen_.erase(p.name);
            std::string again = object_of(object.bytes);
            while (again == object.bytes) again = object_of(object.bytes);  // the same bytes may have the same ETag, and refuse nobody
            auto const answer = store_->put(p.name, again, Unless::changed(object.etag));
            if (!answer) return as_write_failure(answer.failure());
            if (!answer->taken) continue;
            settled_.insert(p.name);
            return Done{};
        }
        return Error{p.name + " is repeatedly changed by another writer. Check whether a second clusterd is running as this node"};
    }

    // The content is not padded, because etcd keeps every value until it is compacted.
    Result<Done> test_write(std::uint64_t /*offset*/, std::string const& content) override {
        if (!self_) return Error{"the witness is open only for reading"};
        Place const scratch{"probe-" + node_number(*self_), 0, disk_block, self_};
        if (!seen_.contains(scratch.name))
            if (auto const looked = look(scratch); !looked) return looked;
        for (int n = 0; n < tries; ++n) {
            auto const answer = store_->put(scratch.name, content, Unless::changed(seen_[scratch.name].etag));
            if (!answer) return answer.failure();
            if (auto const looked = look(scratch); !looked) return looked;
            if (seen_[scratch.name].bytes == content) return Done{};
        }
        return Error{"the server does not store what is written to " + scratch.name};
    }

    // See programs/witness/pair_store.hpp.
    bool is_restored_copy() const override { return seen_.contains("header") && seen_.at("header").etag.starts_with("\"restored-"); }

    Result<Done> accept_restored_copy() override {
        if (!is_restored_copy()) return Done{};
        StoredObject const& header = seen_["header"];
        auto const answer = store_->put("header", header.bytes, Unless::changed(header.etag));  // It is refused if the peer was first.
        return answer ? Result<Done>(Done{}) : as_write_failure(answer.failure());
    }

    ObjectStore& store() { return *store_; }

private:
    Error missing(Place const& p) const { return Error{"its object " + p.name + " is missing: the server lost the object, or somebody removed the object"}; }

    Result<Done> look(Place const& p) {
        auto object = store_->get({p.name}, p.size + lengths);
        if (!object) return object.failure();
        if (!object->front().exists) return missing(p);
        if (object->front().etag.empty()) return Error{"the server sends no strong ETag for " + p.name};
        seen_[p.name] = std::move(object->front());
        return Done{};
    }

    std::unique_ptr<ObjectStore> store_;
    std::optional<NodeIndex> const self_;
    std::vector<Place> const places_ = places();
    std::map<std::string, StoredObject> seen_;  // as read or written last: what the next write replaces
    std::set<std::string> settled_;             // of this node's own: no earlier write can land there any more
};

}  // namespace

std::string object_of(std::string_view content) {
    static std::atomic<std::uint32_t> next{randombytes_random()};
    auto const last = content.find_last_not_of('\0');
    std::string bytes(content.substr(0, last == std::string_view::npos ? 0 : last + 1));
    bytes.append(1 + next++ % (lengths - 1), '\0');
    return bytes;
}

Result<Done> lay_out_witness(ObjectStore& store, std::string const& header) {
    auto const put = [&store](std::string const& name, std::string const& content) -> Result<Done> {
        auto const answer = store.put(name, object_of(content), Unless::nothing());
        if (!answer) return answer.failure();
        return answer->taken ? Result<Done>(Done{}) : Error{store.url() + "/" + name + ": the server refused the write"};
    };
    if (auto const done = put("header", "being initialised\n"); !done) return done;
    for (auto const& place : places())
        if (place.name != "header")
            if (auto const done = put(place.name, ""); !done) return done;
    for (auto const n : {NodeIndex::a, NodeIndex::b})
        if (auto const done = put("probe-" + node_number(n), "what each node tries the server with\n"); !done) return done;
    return put("header", header);
}

Result<Done> erase_witness(ObjectStore& store, StoreId disk) {
    auto found = store.get({"header"}, 2 * disk_block);
    if (!found) return found.failure();
    found->front().bytes.resize(disk_block);
    auto const header = decode_disk_header(found->front().bytes);
    if (!header || header->disk != disk) return Done{};
    std::vector<std::string> names;
    for (auto const& place : places()) names.push_back(place.name);
    names.insert(names.end(), {"probe-0", "probe-1", "probe-2"});
    return store.erase(names, found->front().etag);
}

Result<std::unique_ptr<ObjectStore>> open_object_store(std::string const& url, WitnessSpec const& access, Duration patience) {
    if (is_etcd_witness(url)) return open_etcd_store(url, access, patience);
    return std::unique_ptr<ObjectStore>(std::make_unique<HttpStore>(url, access, patience));
}

Result<Done> prove_store(ObjectStore& store, std::string const& name) {
    auto* const web_server = dynamic_cast<HttpStore*>(&store);
    return web_server != nullptr ? prove_server(*web_server, name) : Done{};
}

Result<std::unique_ptr<DiskFile>> open_witness(std::string const& url, DiskAccess access, WitnessUse const& use) {
    auto store = open_object_store(url, use.access, use.patience);
    if (!store) return store.failure();
    auto witness = std::make_unique<Witness>(std::move(*store), access == DiskAccess::read ? std::nullopt : std::optional(use.self));
    if (access == DiskAccess::read) return std::unique_ptr<DiskFile>(std::move(witness));
    BlockBuffer header(disk_block);
    if (auto const got = witness->read(0, header); !got) return got.failure();
    if (looks_like_disk_header(header.view()))  // else whoever asked sees that, and writes nothing
        if (auto const good = prove_store(witness->store(), "probe-" + node_number(use.self)); !good) return good.failure();
    return std::unique_ptr<DiskFile>(std::move(witness));
}

DiskOpener disk_or_witness(WitnessUse use) {
    return [use = std::move(use)](std::string const& path, DiskAccess access) { return is_witness(path) ? open_witness(path, access, use) : open_disk(path, access); };
}

}  // namespace clusterd
