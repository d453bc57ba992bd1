// The fields are written in the order of core/model/copies.hpp. The structured bindings fail to compile if a field is added.
#include "clusterd/wire/copies.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace clusterd::wire {
namespace {

using CopyTexts = std::map<std::string, std::string>;

void write_copy_texts(Writer& out, CopyTexts const& texts) {
    std::size_t left = std::min(texts.size(), max_copy_entries);
    out.count(left);
    for (auto entry = texts.begin(); left > 0; --left, ++entry) {
        out.string(clip(entry->first, max_name));
        out.string(clip(entry->second, max_copy_text));
    }
}

CopyTexts read_copy_texts(Reader& in) {
    CopyTexts texts;
    for (std::size_t left = in.count(max_copy_entries, 8); left > 0 && in.ok(); --left) {
        std::string key = in.string(max_name);
        if (!texts.empty() && key <= texts.rbegin()->first) in.fail("the attributes of a copy are not sorted by name");
        texts[std::move(key)] = in.string(max_copy_text);
    }
    return texts;
}

// Version 0.7.0 accepts no further fields, but it ignores attributes that it does not know. So later fields travel as attributes.
constexpr auto added_copy_flags = std::to_array<std::pair<char const*, bool CopyState::*>>({
    {" foreign", &CopyState::foreign},
    {" foreign-server", &CopyState::foreign_server},
    {" unverified", &CopyState::unverified},
    {" commits-blocked", &CopyState::commits_blocked},
    {" takes-orders", &CopyState::takes_orders},
});
constexpr char const* added_copy_warning = " warning";

CopyTexts attributes_with_additions(CopyState const& state) {
    CopyTexts texts = state.attributes;
    for (auto const& [name, member] : added_copy_flags)
        if (state.*member) texts[name] = "";
    if (!state.warning.empty()) texts[added_copy_warning] = state.warning;
    return texts;
}

void extract_additions(CopyState& state) {
    for (auto const& [name, member] : added_copy_flags) {
        auto const found = state.attributes.find(name);
        state.*member = found != state.attributes.end() && found->second.empty();
        if (state.*member) state.attributes.erase(found);
    }
    auto const found = state.attributes.find(added_copy_warning);
    if (found != state.attributes.end() && !found->second.empty()) state.warning = state.attributes.extract(found).mapped();
}

void write_log_position(Writer& out, LogPosition const& position) {
    out.string(clip(position.history, max_name));
    out.u64(position.offset);
}

LogPosition read_log_position(Reader& in) {
    LogPosition position;
    position.history = in.string(max_name);
    position.offset = in.u64();
    return position;
}

}  // namespace

void write_copy(Writer& out, CopyState const& state) {
    auto const& [role, id, has_data, position, port, message, cannot_start, following, streaming, needs_rebuild, final_position,
                 acknowledged, attributes, properties, foreign, foreign_server, unverified, commits_blocked, takes_orders,
                 warning] = state;
    out.enumeration(role);
    out.u64(id);
    out.boolean(has_data);
    write_log_position(out, position);
    out.u16(port);
    out.string(clip(message, max_copy_text));
    for (bool const flag : {cannot_start, following, streaming, needs_rebuild, final_position.has_value()}) out.boolean(flag);
    if (final_position) write_log_position(out, *final_position);
    out.boolean(acknowledged.has_value());
    if (acknowledged) out.u64(*acknowledged);
    write_copy_texts(out, attributes_with_additions(state));
    write_copy_texts(out, properties);
}

void read_copy(Reader& in, CopyState& state) {
    state.role = in.enumeration(CopyRole::primary);
    state.id = in.u64();
    state.has_data = in.boolean();
    state.position = read_log_position(in);
    state.port = in.u16();
    state.message = in.string(max_copy_text);
    for (bool* const flag : {&state.cannot_start, &state.following, &state.streaming, &state.needs_rebuild}) *flag = in.boolean();
    if (in.boolean()) state.final_position = read_log_position(in);
    if (in.boolean()) state.acknowledged = in.u64();
    state.attributes = read_copy_texts(in);
    extract_additions(state);
    state.properties = read_copy_texts(in);
}

void write_copy(Writer& out, CopyReport const& report) {
    auto const& [state, request, target, falls_short] = report;
    write_copy(out, state);
    out.boolean(request.has_value());
    if (request) {
        out.string(request->mark);
        out.enumeration(request->cause);
    }
    out.boolean(target.has_value());
    if (target) {
        out.string(target->mark);
        out.u64(target->replica);
        write_log_position(out, target->position);
    }
    out.boolean(falls_short);
}

void read_copy(Reader& in, CopyReport& report) {
    read_copy(in, report.state);
    if (in.boolean()) {
        report.request.emplace().mark = in.string(max_name);
        report.request->cause = in.enumeration(MarkCause::unconfirmed);
    }
    if (in.boolean()) {
        report.target.emplace().mark = in.string(max_name);
        report.target->replica = in.u64();
        report.target->position = read_log_position(in);
    }
    report.falls_short = in.boolean();
}

void write_copy(Writer& out, CopyRecord const& record) {
    auto const& [ids, missing, last_primary, kept, kept_id, properties] = record;
    for (CopyId const id : ids) out.u64(id);
    for (bool const flag : missing) out.boolean(flag);
    out.enumeration(last_primary);
    out.boolean(kept.has_value());
    if (kept) out.enumeration(*kept);
    out.u64(kept_id);
    write_copy_texts(out, properties);
}

void read_copy(Reader& in, CopyRecord& record) {
    for (CopyId& id : record.ids) id = in.u64();
    for (bool& flag : record.missing) flag = in.boolean();
    record.last_primary = in.node();
    if (in.boolean()) record.kept = in.node();
    record.kept_id = in.u64();
    record.properties = read_copy_texts(in);
}

void write_copy(Writer& out, CopyView const& view) {
    auto const& [owner, peer, properties] = view;
    out.boolean(owner);
    out.boolean(peer.has_value());
    if (peer) write_copy(out, *peer);
    write_copy_texts(out, properties);
}

void read_copy(Reader& in, CopyView& view) {
    view.owner = in.boolean();
    if (in.boolean()) read_copy(in, view.peer.emplace());
    view.properties = read_copy_texts(in);
}

}  // namespace clusterd::wire
