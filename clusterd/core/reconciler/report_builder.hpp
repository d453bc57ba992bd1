// Keeps this node's report, and tracks what has changed in it so that only the changes go to the peer.
//
// An update is begin_update(), any number of set_resource() and set_failed_group(), and finish_update().
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/invariant.hpp"

#include <string>
#include <vector>

namespace clusterd {

// What the latest update changed.
struct ReportNews {
    bool whole = false;       // Resources were added or removed, so the peer needs the whole report.
    std::uint64_t after = 0;  // The sequence number before the update.
    std::vector<std::string const*> resources;
};

class ReportBuilder {
public:
    // Refers to one resource's entry without a look-up. It stays valid until that resource is removed.
    class Entry {
    public:
        Entry() = default;
        [[nodiscard]] ResourceReport const& value() const { return *value_; }

    private:
        friend class ReportBuilder;
        explicit Entry(ResourceReport& value) : value_(&value) {}
        ResourceReport* value_ = nullptr;
    };

    ReportBuilder(NodeIndex self, Incarnation incarnation) : self_(self), incarnation_(incarnation) {}

    // An existing entry of this name is reset.
    [[nodiscard]] Entry add_resource(std::string const& name);
    void remove_resource(std::string const& name);
    template <class Exists>
    void remove_failed_groups_unless(Exists const& exists) {
        std::erase_if(report_.failed_groups, [&](auto const& failed) { return !exists(failed.first); });
    }

    // This takes effect with the next update. It returns whether the entry has changed.
    bool set_copy(std::string const& name, CopyReport value);

    // For a new configuration. The next update sets the results again.
    void clear_group_checks();

    void begin_update(DecisionId under, bool leaving, bool giving_up);
    void note_shutdown();
    // news() keeps a pointer to `name`.
    void set_resource(Entry entry, std::string const& name, ResourceReport value);
    // `resource` is why the group should move. It is null if the group may stay.
    void set_failed_group(std::string const& group, std::string const* resource);
    void set_group_checks(std::string const& group, std::vector<GroupCheckReport> const& results) {
        assign(report_.group_checks[group], results);
    }
    // Returns whether the report has changed.
    [[nodiscard]] bool finish_update(Instant now);

    [[nodiscard]] Report const& report() const { return report_; }
    [[nodiscard]] ReportNews const& news() const { return news_; }
    [[nodiscard]] SyncMessage message_for_peer() const;

    [[nodiscard]] BrokenInvariant broken_invariant() const;

private:
    template <class Value>
    void assign(Value& field, Value const& value) {
        if (field == value) return;
        field = value;
        changed_ = true;
    }

    NodeIndex self_;
    Incarnation incarnation_;
    Report report_;
    ReportNews news_;
    bool reshaped_ = false;  // Resources were added or removed since the latest update.
    bool copies_changed_ = false;
    bool changed_ = false;  // The update in progress has changed something.
};

}  // namespace clusterd
