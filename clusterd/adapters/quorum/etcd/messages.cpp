#include "clusterd/adapters/quorum/etcd/messages.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <boost/json.hpp>

#include <sodium.h>
#include <algorithm>
#include <optional>

namespace clusterd::etcd {
namespace {

namespace json = boost::json;

// The status codes of gRPC.
constexpr std::int64_t permission_denied = 7;
constexpr std::int64_t resource_exhausted = 8;
constexpr std::int64_t unavailable = 14;
constexpr std::int64_t unauthenticated = 16;

std::string to_base64(std::string_view bytes) {
    std::string text(sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
    sodium_bin2base64(text.data(), text.size(), reinterpret_cast<unsigned char const*>(bytes.data()), bytes.size(),
                      sodium_base64_VARIANT_ORIGINAL);
    text.pop_back();
    return text;
}

std::optional<std::string> from_base64(std::string_view text) {
    std::string bytes(text.size(), '\0');
    std::size_t size = 0;
    if (!text.empty() && sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(), text.size(),
                                           nullptr, &size, nullptr, sodium_base64_VARIANT_ORIGINAL) != 0)
        return std::nullopt;
    bytes.resize(size);
    return bytes;
}

json::value parsed(std::string_view body) {
    boost::system::error_code ignored;
    return body.size() > largest_response ? json::value() : json::parse(body, ignored);
}

// The gateway omits every member that has its default value, such as false, 0 or an empty list.
json::value const& field(json::value const& object, std::string_view name) {
    static json::value const missing;
    auto const* const found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
    return found != nullptr ? *found : missing;
}

std::string text_of(json::value const& value) {
    return value.is_string() ? std::string(value.get_string()) : std::string();
}

// The gateway sends 64-bit numbers as strings. The result is empty unless the value is a positive number.
std::string revision_in(json::value const& value) {
    std::string const digits = text_of(value);
    bool const valid =
        digits.size() <= 19 && !digits.starts_with('0') && digits.find_first_not_of("0123456789") == std::string::npos;
    return valid ? digits : std::string();
}

Error not_from_etcd() {
    return Error{"the response is not a valid response of etcd 3.4 or later. Check that the URL is a client URL of etcd"};
}

Result<StoredObject> object_in(json::value const& range, std::string const& key, std::size_t most_bytes) {
    if (!range.is_object()) return not_from_etcd();
    json::value const& entries = field(range, "kvs");
    if (entries.is_null() || (entries.is_array() && entries.get_array().empty())) return StoredObject{};
    if (!entries.is_array() || entries.get_array().size() != 1) return not_from_etcd();
    json::value const& entry = entries.get_array().front();
    json::value const& value = field(entry, "value");
    auto bytes = from_base64(text_of(value));
    std::string revision = revision_in(field(entry, "mod_revision"));
    if (!bytes || !(value.is_string() || value.is_null()) || revision.empty() || text_of(field(entry, "key")) != to_base64(key))
        return not_from_etcd();
    if (bytes->size() > most_bytes)
        return Error{"the key " + key + " is too large to be clusterd's data. Check the URLs in <quorum>"};
    return StoredObject{.exists = true, .bytes = std::move(*bytes), .etag = std::move(revision)};
}

JsonValue operations_on(std::vector<std::string> const& keys, std::string const& operation) {
    return json_array(keys, [&](std::string const& key) { return JsonObject{{operation, JsonObject{{"key", to_base64(key)}}}}; });
}

// A transaction that performs the operations only if the key still has this revision.
std::string if_unchanged(std::string const& key, std::string const& revision, JsonValue const& operations) {
    JsonObject const comparison{{"key", to_base64(key)}, {"target", "MOD"}, {"result", "EQUAL"}, {"mod_revision", revision}};
    return JsonObject{{"compare", JsonArray{comparison}}, {"success", operations}}.text();
}

}  // namespace

std::string read_request(std::vector<std::string> const& keys) {
    return JsonObject{{"success", operations_on(keys, "request_range")}}.text();
}

std::string write_request(std::string const& key, std::string_view value, std::string const& revision) {
    JsonObject const put{{"key", to_base64(key)}, {"value", to_base64(value)}};
    return if_unchanged(key, revision, JsonArray{JsonObject{{"request_put", put}}});
}

std::string delete_request(std::vector<std::string> const& keys, std::string const& revision) {
    return if_unchanged(keys.at(0), revision, operations_on(keys, "request_delete_range"));
}

Result<std::vector<StoredObject>> parse_read_response(std::string_view body, std::vector<std::string> const& keys,
                                                      std::size_t most_bytes) {
    json::value const response = parsed(body);
    auto const* const reads = field(response, "responses").if_array();
    if (field(response, "succeeded") != true || reads == nullptr || reads->size() != keys.size()) return not_from_etcd();
    std::vector<StoredObject> objects;
    for (std::size_t index = 0; index < keys.size(); ++index) {
        auto object = object_in(field((*reads)[index], "response_range"), keys[index], most_bytes);
        if (!object) return object.failure();
        objects.push_back(std::move(*object));
    }
    return objects;
}

Result<ObjectStore::Answer> parse_write_response(std::string_view body) {
    json::value const response = parsed(body);
    std::string revision = revision_in(field(field(response, "header"), "revision"));
    json::value const& succeeded = field(response, "succeeded");
    if (revision.empty() || !(succeeded.is_bool() || succeeded.is_null())) return not_from_etcd();
    if (succeeded != true) return ObjectStore::Answer{.taken = false, .status = 412, .etag = {}};
    auto const* const writes = field(response, "responses").if_array();
    if (writes == nullptr || writes->size() != 1 || !field(writes->front(), "response_put").is_object()) return not_from_etcd();
    return ObjectStore::Answer{.taken = true, .status = 200, .etag = std::move(revision)};
}

std::string explain_error_response(long status, std::string_view body) {
    json::value const response = parsed(body);
    std::string message = text_of(field(response, "message"));
    if (message.empty() && response.is_null()) message = body.substr(0, body.find_first_of("\r\n"));
    message.resize(std::min<std::size_t>(message.size(), 160));
    std::replace_if(message.begin(), message.end(), [](char each) { return each < ' ' || each > '~'; }, '?');
    std::string const cause = "status " + std::to_string(status) + (message.empty() ? "" : " (" + message + ")");
    json::value const& code = field(response, "code");
    if (code == unavailable) return cause + ". Check that a majority of etcd's members is running";
    if (code == resource_exhausted) return cause + ". If etcd's database is full, compact the database and clear the alarm";
    if (code == permission_denied || code == unauthenticated) return cause + ". Check the credentials in <quorum>";
    if (status == 404) return cause + ". Check that the URL is a client URL of etcd 3.4 or later, and that the gRPC gateway is on";
    return cause;
}

// etcd has no codes for these cases. The gateway's own connection to etcd fails in several ways, depending on the timing.
Reason refusal_in_response(std::string const& url, long status, std::string_view body) {
    auto const says = [body](std::string_view phrase) { return body.find(phrase) != std::string_view::npos; };
    std::string const cause = "status " + std::to_string(status);
    if (status == 400 && says("CommonName")) return reasons::etcd_users_enabled(url, cause + ": the certificate has a common name");
    if (status == 400 && says("user name is empty")) return reasons::etcd_users_enabled(url, cause + ": no user name");
    if (status == 401 || status == 403) return reasons::witness_access_denied(url, cause);
    bool const handshake_fails =
        says("connection closed") || says(" preface") || says("tls: ") || says("connection reset") || says("broken pipe");
    if (url.starts_with("https:") && handshake_fails && field(parsed(body), "code") == unavailable)
        return reasons::etcd_gateway_certificate(url, cause + ": etcd closes its JSON gateway's connection");
    return {};
}

}  // namespace clusterd::etcd
