// Open questions and operators' orders about the two copies of a replicated resource (docs/internals/replication.md).
//
// They are stored as properties of the CopyRecord.
#pragma once

#include "clusterd/core/model/copies.hpp"

namespace clusterd {

using CopyProperties = std::map<std::string, std::string>;

// The value, or the empty string.
std::string copy_property(CopyProperties const& properties, std::string const& key);
// It is 0 unless the value is a number.
std::uint64_t copy_number(CopyProperties const& properties, std::string const& key);

// A copy is to be replaced with the primary's data.
struct ReplaceOrder {
    std::string name;  // It is empty if there is no order.
    CopyId id = 0;     // Foreign data may be overwritten only if it has this id, which it had when the order was given.

    explicit operator bool() const { return !name.empty(); }
    [[nodiscard]] bool covers(CopyState const& state) const { return !name.empty() && id == state.id; }
};

// The decision and the drivers' attributes both say how far a comparison is.
struct ComparisonState {
    enum class Verdict : std::uint8_t { open, equal, different, failed };  // The numbers are stored.

    std::string name;
    Verdict verdict = Verdict::open;
    std::string details;

    [[nodiscard]] bool runs() const { return !name.empty() && verdict == Verdict::open; }
    static ComparisonState read(CopyProperties const& properties);
    void write(CopyProperties& properties) const;
};

struct CopyOrders {
    std::array<bool, 2> undecided{};  // This node's copy may be the right one, so the other copy is not promoted.
    std::array<bool, 2> chosen{};     // This node's copy becomes current as soon as its server runs.
    std::array<ReplaceOrder, 2> replace;
    ComparisonState comparison;

    static CopyOrders read(CopyProperties const& properties);
    void write(CopyProperties& properties) const;
};

// The copy has foreign data that the cluster has neither chosen nor given up.
bool has_unknown_data(CopyRecord const& record, NodeIndex node, CopyState const& state);

// What one node's driver finds in CopyView::properties.
struct DriverOrders {
    bool adopted = false;  // The cluster or an operator has chosen a copy, so only clusterd may run a server on the data.
    ReplaceOrder replace;
    std::string comparison;  // The name of the comparison that should be running.
    bool replica_follows = true;

    static DriverOrders of(CopyRecord const* record, NodeIndex node);
    static DriverOrders read(CopyProperties const& properties);
    void write(CopyProperties& properties) const;
};

}  // namespace clusterd
