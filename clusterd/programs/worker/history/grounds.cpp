#include "clusterd/programs/worker/history/grounds.hpp"

#include "clusterd/diagnosis/event_kinds.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr int most_grounds = 8;

bool records_ground(EventRecord const& event, effect::RecordEvent const& decided) {
    Grounds const& grounds = decided.grounds;
    switch (grounds.kind) {
        case Grounds::Kind::command:
            return event.links.decision == decided.links.decision && event.kind == info_of(EventKind::command).name;
        case Grounds::Kind::resource:
            return event.resource == grounds.resource && !event.links.cause.empty();
        case Grounds::Kind::checks:
            return event.group == decided.group && event.kind == info_of(EventKind::group_check).name;
        case Grounds::Kind::node: {
            auto const kind = find_kind(event.kind);
            return kind && kind->kind >= EventKind::alone && kind->kind <= EventKind::fencing_failed;
        }
        case Grounds::Kind::none:
            break;
    }
    return false;
}

}  // namespace

std::vector<std::string> events_behind(effect::RecordEvent const& decided, std::deque<EventRecord> const& history) {
    Grounds const& grounds = decided.grounds;
    if (grounds.kind == Grounds::Kind::none || history.empty()) return {};
    bool const of_node = grounds.kind == Grounds::Kind::node;
    // One decision can move thousands of groups for the same cause.
    EventLinks const& previous = history.back().links;
    if (of_node || grounds.kind == Grounds::Kind::command)
        if (previous.decision == decided.links.decision && previous.cause == decided.links.cause && !previous.led_by.empty())
            return previous.led_by;
    int const wanted = of_node ? most_grounds : std::min(grounds.count, most_grounds);
    std::vector<std::string> ids;
    for (auto event = history.rbegin(); event != history.rend() && std::ssize(ids) < wanted; ++event) {
        if (!grounds.node.empty() && event->node != grounds.node) continue;
        if (of_node && event->kind == info_of(EventKind::joined).name) break;
        if (records_ground(*event, decided)) ids.insert(ids.begin(), event->id);
    }
    return ids;
}

}  // namespace clusterd
