#include "clusterd/core/model/copy_orders.hpp"

#include <algorithm>
#include <charconv>

namespace clusterd {
namespace {

void set_copy_property(CopyProperties& properties, std::string const& key, std::string const& value) {
    if (value.empty())
        properties.erase(key);
    else
        properties[key] = value;
}

void set_copy_number(CopyProperties& properties, std::string const& key, std::uint64_t value) {
    set_copy_property(properties, key, value == 0 ? "" : std::to_string(value));
}

ReplaceOrder read_replace_order(CopyProperties const& properties, std::string const& suffix) {
    return {copy_property(properties, "replace" + suffix), copy_number(properties, "replace-id" + suffix)};
}

void write_replace_order(CopyProperties& properties, std::string const& suffix, ReplaceOrder const& order) {
    set_copy_property(properties, "replace" + suffix, order.name);
    set_copy_number(properties, "replace-id" + suffix, order.id);
}

}  // namespace

std::string copy_property(CopyProperties const& properties, std::string const& key) {
    auto const found = properties.find(key);
    return found == properties.end() ? std::string() : found->second;
}

std::uint64_t copy_number(CopyProperties const& properties, std::string const& key) {
    std::string const text = copy_property(properties, key);
    std::uint64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
}

ComparisonState ComparisonState::read(CopyProperties const& properties) {
    auto const number = std::min(copy_number(properties, "verdict"), static_cast<std::uint64_t>(Verdict::failed));
    return {copy_property(properties, "comparison"), static_cast<Verdict>(number), copy_property(properties, "details")};
}

void ComparisonState::write(CopyProperties& properties) const {
    set_copy_property(properties, "comparison", name);
    set_copy_number(properties, "verdict", static_cast<std::uint64_t>(verdict));
    set_copy_property(properties, "details", details);
}

CopyOrders CopyOrders::read(CopyProperties const& properties) {
    CopyOrders orders;
    if (properties.empty()) return orders;
    for (std::size_t node = 0; node < 2; ++node) {
        std::string const suffix = std::to_string(node);
        orders.undecided[node] = properties.contains("undecided" + suffix);
        orders.chosen[node] = properties.contains("chosen" + suffix);
        orders.replace[node] = read_replace_order(properties, suffix);
    }
    orders.comparison = ComparisonState::read(properties);
    return orders;
}

void CopyOrders::write(CopyProperties& properties) const {
    for (std::size_t node = 0; node < 2; ++node) {
        std::string const suffix = std::to_string(node);
        set_copy_number(properties, "undecided" + suffix, undecided[node]);
        set_copy_number(properties, "chosen" + suffix, chosen[node]);
        write_replace_order(properties, suffix, replace[node]);
    }
    comparison.write(properties);
}

bool has_unknown_data(CopyRecord const& record, NodeIndex node, CopyState const& state) {
    if (!state.foreign || !state.has_data) return false;
    if (state.id != 0 && record.ids[at(node)] == state.id && record.last_primary == node) return false;
    CopyOrders const orders = CopyOrders::read(record.properties);
    return !orders.chosen[at(node)] && !orders.replace[at(node)].covers(state);
}

DriverOrders DriverOrders::of(CopyRecord const* record, NodeIndex node) {
    if (record == nullptr) return {};
    CopyOrders const orders = CopyOrders::read(record->properties);
    return {true, orders.replace[at(node)], orders.comparison.runs() ? orders.comparison.name : "", !record->kept};
}

DriverOrders DriverOrders::read(CopyProperties const& properties) {
    return {properties.contains("adopted"), read_replace_order(properties, ""), copy_property(properties, "comparison"),
            !properties.contains("kept")};
}

void DriverOrders::write(CopyProperties& properties) const {
    set_copy_number(properties, "adopted", adopted);
    write_replace_order(properties, "", replace);
    set_copy_property(properties, "comparison", comparison);
    set_copy_number(properties, "kept", !replica_follows);
}

}  // namespace clusterd
