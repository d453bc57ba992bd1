// The bytes of a host frame: "CH", version, type, u32 length of the body, body. See host_message.hpp.
#include "clusterd/wire/host_message.hpp"

#include "clusterd/wire/bytes.hpp"
#include "clusterd/wire/copies.hpp"

namespace clusterd::host {
namespace {

using wire::Reader;
using wire::Writer;

constexpr std::uint8_t frame_version = 1;
constexpr std::size_t header_size = 8;
constexpr std::size_t max_name = wire::max_name;
constexpr std::size_t max_attributes = 1024;
constexpr std::size_t max_checks = 64;
constexpr std::size_t max_fields = 32;  // of an event
constexpr std::size_t max_macs = 1024;
constexpr std::size_t max_words = 4096;  // of a command

void put(Writer& w, Duration d) {
    w.i64(d.count());
}
Duration duration(Reader& r) {
    return Duration{r.i64()};
}

void put(Writer& w, State const& s) {
    w.enumeration(s.state);
    w.boolean(s.restart_here);
    w.string(std::string_view(s.message).substr(0, max_text));
    // Optional and last in its frame, so that the frames of a host from before an upgrade stay readable.
    bool const has_intervention = s.intervention != Intervention::none || s.needs_repair;
    if (!s.obstacle.empty() || has_intervention) w.string(std::string_view(s.obstacle).substr(0, max_text));
    if (has_intervention) w.enumeration(s.intervention);
    if (s.needs_repair) w.boolean(true);
}
State state(Reader& r) {
    State s;
    s.state = r.enumeration(ResourceState::unknown);
    s.restart_here = r.boolean();
    s.message = r.string(max_text);
    if (r.left() == 0) return s;
    s.obstacle = r.string(max_text);
    bool const has_intervention = r.left() != 0;
    if (has_intervention) s.intervention = r.enumeration(Intervention::broken_after_upgrade);
    bool const has_repair = r.left() != 0;
    if (has_repair) s.needs_repair = r.boolean();
    if (has_repair ? !s.needs_repair : has_intervention ? s.intervention == Intervention::none : s.obstacle.empty()) r.fail("an optional field is present but empty");
    return s;
}

void put(Writer& w, std::map<std::string, std::string> const& attributes) {
    w.count(attributes.size());
    for (auto const& [name, value] : attributes) w.string(name), w.string(value);
}
std::map<std::string, std::string> attributes(Reader& r) {
    std::map<std::string, std::string> out;
    std::size_t const n = r.count(max_attributes, 8);
    for (std::size_t i = 0; i < n && r.ok(); ++i) {
        std::string name = r.string(max_name);
        std::string value = r.string(max_frame);
        if (!out.emplace(std::move(name), std::move(value)).second) r.fail("an attribute appears twice");
    }
    return out;
}

void body(Writer& w, Hello const& m) {
    w.u64(m.session);
}
void body(Writer& w, Configure const& m) {
    w.string(m.resource.name);
    w.string(m.resource.type);
    w.boolean(m.resource.isolate);
    put(w, m.resource.attributes);
    w.count(m.resource.health.size());
    for (HealthSpec const& h : m.resource.health) {
        w.string(h.type);
        put(w, h.every);
        put(w, h.timeout);
        put(w, h.attributes);
    }
}
void body(Writer& w, Forget const& m) {
    w.string(m.resource);
}
void body(Writer& w, Action const& m) {
    w.u64(m.ticket), w.enumeration(m.kind), w.string(m.resource), put(w, m.timeout);
    if (m.held || m.patient) w.boolean(m.held);
    if (m.patient) w.boolean(true);
    if (m.patient && m.needs_progress) w.boolean(true);
}
void body(Writer& w, Checks const& m) {
    w.string(m.resource), w.boolean(m.run);
}
void body(Writer& w, Permit const& m) {
    w.instant(m.end);
}
void body(Writer& w, Ping const& m) {
    w.u64(m.id);
}
void body(Writer& w, Welcome const& m) {
    w.u64(m.session);
    w.boolean(true);
}
void body(Writer& w, Busy const& m) {
    w.u64(m.ticket), w.enumeration(m.kind), w.string(m.resource), put(w, m.left);
}
void body(Writer& w, ActionDone const& m) {
    w.u64(m.ticket), w.string(m.resource), put(w, m.outcome);
}
void body(Writer& w, Changed const& m) {
    w.string(m.resource), put(w, m.outcome);
}
void body(Writer& w, HealthSeen const& m) {
    w.string(m.resource), w.u32(m.check), w.enumeration(m.result), put(w, m.latency),
        w.string(std::string_view(m.message).substr(0, max_text));
    if (m.activity != Activity::unknown) w.enumeration(m.activity);
}
void body(Writer& w, Pong const& m) {
    w.u64(m.id);
}
void body(Writer& w, Announce const& m) {
    w.string(m.resource), w.u32(m.times);
}
// A host from before an upgrade reads only a list of mount points here. The other fields are therefore written as entries that
// no mount point can be equal to.
constexpr std::pair<std::string_view, bool InspectionRequest::*> look_flags[] = {{"!runs-here", &InspectionRequest::runs_here}, {"!provided", &InspectionRequest::provided}};
constexpr std::pair<std::string_view, std::vector<std::string> InspectionRequest::*> look_lists[] = {
    {"!address ", &InspectionRequest::addresses}, {"!dns-name ", &InspectionRequest::dns_names}, {"!user ", &InspectionRequest::users}, {"!group ", &InspectionRequest::groups}};

void body(Writer& w, Look const& m) {
    std::vector<std::string> entries = m.request.elsewhere;
    for (auto const& [tag, flag] : look_flags)
        if (m.request.*flag) entries.emplace_back(tag);
    for (auto const& [tag, list] : look_lists)
        for (auto const& value : m.request.*list) entries.push_back((std::string(tag) + value).substr(0, max_text));
    w.string(m.resource);
    w.count(entries.size());
    for (auto const& entry : entries) w.string(entry);
}
void put(Writer& w, std::vector<Finding> const& lacks) {
    std::size_t const n = std::min(lacks.size(), max_lacks);
    w.count(n);
    for (std::size_t i = 0; i < n; ++i) w.string(std::string_view(lacks[i].message).substr(0, max_text)), w.string(std::string_view(lacks[i].next).substr(0, max_text));
}
void body(Writer& w, Looked const& m) {
    w.string(m.resource);
    put(w, m.found.lacks);
    if (m.found.remarks.empty() && m.found.settings.empty()) return;  // the frame of a host from before an upgrade ends here
    put(w, m.found.remarks);
    std::size_t const n = std::min(m.found.settings.size(), max_settings);
    w.count(n);
    for (std::size_t i = 0; i < n; ++i)
        for (std::string const& text : {m.found.settings[i].kind, m.found.settings[i].name, m.found.settings[i].value}) w.string(text.substr(0, max_text));
}
void body(Writer& w, Stray const& m) {
    w.string(m.resource), w.string(std::string_view(m.message).substr(0, max_text));
}
void body(Writer& w, CopySeen const& m) {
    w.string(m.resource), w.instant(m.sampled), wire::write_copy(w, m.state);
}
void body(Writer& w, CopyViewed const& m) {
    w.string(m.resource), wire::write_copy(w, m.view);
}
void body(Writer& w, Alert const& m) {
    w.u64(m.ticket), w.string(m.command), w.string(m.webhook), w.string(m.webhook_file), w.string(m.header_file), put(w, m.timeout);
    w.count(m.fields.size());
    for (auto const& [name, value] : m.fields) w.string(name), w.string(std::string_view(value).substr(0, max_text));
    if (m.mail == MailSpec{}) return;
    for (auto const* text : {&m.mail.to, &m.mail.from, &m.mail.server, &m.mail.user, &m.mail.password_file, &m.mail.ca_file}) w.string(*text);
}
void body(Writer& w, Hook const& m) {
    w.u64(m.ticket), w.string(m.user), put(w, m.timeout);
    for (auto const* list : {&m.argv, &m.environment}) {
        w.count(list->size());
        for (std::string const& word : *list) w.string(word);
    }
}
void body(Writer& w, Alerted const& m) {
    w.u64(m.ticket), w.string(std::string_view(m.error).substr(0, max_text));
    if (!m.refused.empty()) w.string(m.refused);
}
void body(Writer& w, PeerMacs const& m) {
    std::size_t const n = std::min(m.macs.size(), max_macs);
    w.count(n);
    for (std::size_t i = 0; i < n; ++i) w.bytes(m.macs[i]);
}

// Fields are read in the order they were written: hence one statement each.
void read(Reader& r, Hello& m) {
    m.session = r.u64();
}
void read(Reader& r, Configure& m) {
    m.resource.name = r.string(max_name);
    m.resource.type = r.string(max_name);
    m.resource.isolate = r.boolean();
    m.resource.attributes = attributes(r);
    std::size_t const n = r.count(max_checks, 24);
    for (std::size_t i = 0; i < n && r.ok(); ++i) {
        HealthSpec h;
        h.type = r.string(max_name);
        h.every = duration(r);
        h.timeout = duration(r);
        h.attributes = attributes(r);
        if (r.ok() && (h.every.count() <= 0 || h.timeout.count() <= 0)) r.fail("a check's interval or timeout is not greater than zero");
        m.resource.health.push_back(std::move(h));
    }
}
void read(Reader& r, Forget& m) {
    m.resource = r.string(max_name);
}
void read(Reader& r, Action& m) {
    m.ticket = r.u64();
    m.kind = r.enumeration(ActionKind::wait_off);
    m.resource = r.string(max_name);
    m.timeout = duration(r);
    if (r.left() == 0) return;
    m.held = r.boolean();
    m.patient = r.left() != 0;
    if (m.patient ? !r.boolean() : !m.held) r.fail("an optional field is present but empty");
    m.needs_progress = r.left() != 0;
    if (m.needs_progress && !r.boolean()) r.fail("an optional field is present but empty");
}
void read(Reader& r, Checks& m) {
    m.resource = r.string(max_name);
    m.run = r.boolean();
}
void read(Reader& r, Permit& m) {
    m.end = r.instant();
}
void read(Reader& r, Ping& m) {
    m.id = r.u64();
}
void read(Reader& r, Welcome& m) {
    m.session = r.u64();
    if (!r.boolean()) r.fail("the flag that marks the cluster-agent process as up to date is present but false");
}
void read(Reader& r, Busy& m) {
    m.ticket = r.u64();
    m.kind = r.enumeration(ActionKind::wait_off);
    m.resource = r.string(max_name);
    m.left = duration(r);
}
void read(Reader& r, ActionDone& m) {
    m.ticket = r.u64();
    m.resource = r.string(max_name);
    m.outcome = state(r);
}
void read(Reader& r, Changed& m) {
    m.resource = r.string(max_name);
    m.outcome = state(r);
}
void read(Reader& r, HealthSeen& m) {
    m.resource = r.string(max_name);
    m.check = r.u32();
    m.result = r.enumeration(Health::unknown);
    m.latency = duration(r);
    m.message = r.string(max_text);
    if (r.left() == 0) return;
    m.activity = r.enumeration(Activity::hangs);
    if (m.activity == Activity::unknown) r.fail("an optional field is present but empty");
    if (m.check >= max_checks) r.fail("check " + std::to_string(m.check) + " is unknown");
}
void read(Reader& r, Pong& m) {
    m.id = r.u64();
}
void read(Reader& r, Announce& m) {
    m.resource = r.string(max_name);
    m.times = r.u32();
}
void take_look_entry(InspectionRequest& request, std::string entry) {
    for (auto const& [tag, flag] : look_flags)
        if (entry == tag) return void(request.*flag = true);
    for (auto const& [tag, list] : look_lists)
        if (entry.starts_with(tag)) return (request.*list).push_back(entry.substr(tag.size()));
    request.elsewhere.push_back(std::move(entry));
}
void read(Reader& r, Look& m) {
    m.resource = r.string(max_name);
    for (std::size_t n = r.count(wire::max_resources, 4); n > 0 && r.ok(); --n) take_look_entry(m.request, r.string(max_text));
}
void read(Reader& r, std::vector<Finding>& lacks) {
    for (std::size_t n = r.count(max_lacks, 8); n > 0 && r.ok(); --n) {
        Finding lack;
        lack.message = r.string(max_text);
        lack.next = r.string(max_text);
        lacks.push_back(std::move(lack));
    }
}
void read(Reader& r, Looked& m) {
    m.resource = r.string(max_name);
    read(r, m.found.lacks);
    if (r.left() == 0) return;
    read(r, m.found.remarks);
    for (std::size_t n = r.count(max_settings, 12); n > 0 && r.ok(); --n) {
        Setting& setting = m.found.settings.emplace_back();
        for (std::string* to : {&setting.kind, &setting.name, &setting.value}) *to = r.string(max_text);
    }
    if (m.found.remarks.empty() && m.found.settings.empty()) r.fail("the remarks and settings are present but empty");
}
void read(Reader& r, Stray& m) {
    m.resource = r.string(max_name);
    m.message = r.string(max_text);
}
void read(Reader& r, CopySeen& m) {
    m.resource = r.string(max_name);
    m.sampled = r.instant();
    wire::read_copy(r, m.state);
}
void read(Reader& r, CopyViewed& m) {
    m.resource = r.string(max_name);
    wire::read_copy(r, m.view);
}
void read(Reader& r, Alert& m) {
    m.ticket = r.u64();
    for (std::string* to : {&m.command, &m.webhook, &m.webhook_file, &m.header_file}) *to = r.string(max_frame);
    m.timeout = duration(r);
    for (std::size_t n = r.count(max_fields, 8); n > 0 && r.ok(); --n) {
        std::string name = r.string(max_name);
        m.fields.emplace_back(std::move(name), r.string(max_text));
    }
    if (r.left() == 0) return;
    for (auto* text : {&m.mail.to, &m.mail.from, &m.mail.server, &m.mail.user, &m.mail.password_file, &m.mail.ca_file}) *text = r.string(max_frame);
    if (m.mail.to.empty()) r.fail("a mail without a recipient");
}
void read(Reader& r, Hook& m) {
    m.ticket = r.u64();
    m.user = r.string(max_text);
    m.timeout = duration(r);
    for (auto* list : {&m.argv, &m.environment})
        for (std::size_t n = r.count(max_words, 4); n > 0 && r.ok(); --n) list->push_back(r.string(max_frame));
}
void read(Reader& r, Alerted& m) {
    m.ticket = r.u64();
    m.error = r.string(max_text);
    if (r.left() == 0) return;
    m.refused = r.string(max_frame);
    if (m.refused.empty()) r.fail("an empty list of refused recipients");
}
void read(Reader& r, PeerMacs& m) {
    for (std::size_t n = r.count(max_macs, 6); n > 0 && r.ok(); --n) m.macs.push_back(r.bytes<6>());
}

template <std::size_t I = 0>
Result<Message> decode_as(std::size_t type, Reader& r) {
    if constexpr (I == std::variant_size_v<Message>) {
        return Error{"a message between clusterd and cluster-agent can't be read: type " + std::to_string(type) +
                     " is unknown; the clusterd-worker process and the cluster-agent process may have different versions"};
    } else {
        if (type != I) return decode_as<I + 1>(type, r);
        std::variant_alternative_t<I, Message> m;
        read(r, m);
        if (auto end = r.finish("a message between clusterd and cluster-agent"); !end) return Error{end.error()};
        return Message{std::move(m)};
    }
}

}  // namespace

Result<std::string> encode(Message const& message) {
    Writer w;
    std::visit([&](auto const& m) { body(w, m); }, message);
    if (w.size() + header_size > max_frame) {
        auto const* configure = std::get_if<Configure>(&message);
        return Error{(configure ? "resource " + configure->resource.name + ": its attributes" : "a message between clusterd and cluster-agent") +
                     " are too long: " + std::to_string(w.size()) + " bytes where " + std::to_string(max_frame) +
                     " are allowed; shorten the longest attribute"};
    }
    Writer frame;
    frame.raw("CH");
    frame.u8(frame_version);
    frame.u8(static_cast<std::uint8_t>(message.index()));
    frame.string(w.view());
    return frame.take();
}

Result<Message> decode(std::string_view frame) {
    if (frame.size() > max_frame)
        return Error{"a message between clusterd and cluster-agent can't be read: the message is longer than " + std::to_string(max_frame) + " bytes"};
    Reader r(frame);
    if (r.raw(2) != "CH") return Error{"a message between clusterd and cluster-agent can't be read: the message doesn't begin with CH"};
    if (std::uint8_t const v = r.u8(); v != frame_version) {
        return Error{"a message between clusterd and cluster-agent can't be read: version " + std::to_string(v) +
                     ", but version 1 is expected; clusterd-worker and cluster-agent must come from the same package"};
    }
    std::uint8_t const type = r.u8();
    if (std::uint32_t const n = r.u32(); n != r.left()) {
        return Error{"a message between clusterd and cluster-agent can't be read: " + std::to_string(r.left()) + " bytes of body, " + std::to_string(n) +
                     " announced"};
    }
    return decode_as(type, r);
}

}  // namespace clusterd::host
