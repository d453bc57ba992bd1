#include "clusterd/wire/json_builder.hpp"

#include "clusterd/wire/api.hpp"

#include <utility>

namespace clusterd {

JsonValue::JsonValue(std::string_view text) : text_(json_text(text)) {}

JsonValue::JsonValue(std::vector<std::string> const& texts) : JsonValue(JsonArray(texts.begin(), texts.end())) {}

JsonValue::JsonValue(JsonArray const& elements) : text_("[") {
    for (JsonValue const& element : elements) text_.append(&element == elements.data() ? "" : ",").append(element.text_);
    text_ += ']';
}

JsonValue::JsonValue(JsonObject const& object) : text_(object.text()) {}

JsonValue JsonValue::encoded(std::string json) {
    JsonValue value;
    value.text_ = std::move(json);
    return value;
}

JsonObject::JsonObject(std::initializer_list<Member> members) {
    for (Member const& member : members) add(member.name, member.value);
}

JsonObject JsonObject::encoded(std::string_view json) {
    JsonObject object;
    std::size_t const end = json.rfind('}');
    if (json.starts_with('{') && end != std::string_view::npos) object.members_ = json.substr(1, end - 1);
    return object;
}

JsonObject& JsonObject::add(std::string_view name, JsonValue const& value) {
    members_.append(empty() ? "" : ",").append(json_text(name)).append(":").append(value.text());
    return *this;
}

JsonObject& JsonObject::add_all(JsonObject const& other) {
    members_.append(empty() || other.empty() ? "" : ",").append(other.members_);
    return *this;
}

std::string JsonObject::text() const {
    return '{' + members_ + '}';
}

JsonValue json_or_null(std::string_view text) {
    return text.empty() ? JsonValue() : JsonValue(text);
}

}  // namespace clusterd
