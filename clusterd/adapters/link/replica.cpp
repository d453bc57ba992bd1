// See replica.hpp. A frame is u8 kind, then: the message (encode_sync), a configuration's XML, or what the shell sent.
#include "clusterd/adapters/link/replica.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/wire/bytes.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "clusterd/wire/shared_text.hpp"
#include "clusterd/wire/sync.hpp"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

namespace clusterd {
namespace {

enum Kind : char { message = 1, configuration = 2, aux = 3, next_decision = 4 };
// An aux frame that each end sends first: ReportChange and next_decision are sent only to who has said so. An older clusterd ignores it.
// Said again, it asks for the newest decision as a whole.
constexpr std::string_view reads_changes = "reads changes";
// An aux frame that precedes a forwarded command: its answer may carry a reason code. An older clusterd ignores the frame.
constexpr std::string_view reads_codes = "reads reason codes";
constexpr std::size_t remembered = 4;  // configurations that went over the channel and may be named by a decision soon
constexpr int held_at_once = 64;       // frames; then other work gets its turn

std::string framed(Kind kind, std::string_view payload) {
    std::string frame;
    frame.reserve(1 + payload.size());
    frame.push_back(kind);
    frame.append(payload);
    return frame;
}

}  // namespace

struct Replica::Impl {
    Loop& loop;
    Callbacks callbacks;
    Hash peer_has{};               // in this session: the last one sent to it, or named by it; it may forget others
    ConfigPtr newest;              // sent or received
    struct Former {                // hardly ever named again: as a text it takes a fraction of the memory
        Hash hash;
        SharedText xml;
    };
    std::deque<Former> former;     // before that one; oldest first
    // What the peer has had in this session, so that only what is new is sent, and what it has sent.
    bool peer_reads_codes = false;
    bool changes = false;          // it reads these
    std::optional<Report> told;    // this node's, while it may have to be sent whole
    std::optional<sync::StoreDecision> ordered;  // the newest sent
    DecisionPtr order;                           // the newest received
    // While a long configuration is read, what comes after it waits: the order is kept. Ends with the session, and so does what was to follow from the reading.
    std::shared_ptr<std::deque<std::string>> held;
    SyncChannel channel;           // last: it may call back from its constructor

    Impl(Loop& l, Spec const& spec, NodeIndex self, Incarnation incarnation, Key const& key, Callbacks c)
        : loop(l), callbacks(std::move(c)), channel(loop, spec, self, incarnation, key, channel_callbacks()) {}

    SyncChannel::Callbacks channel_callbacks() {
        SyncChannel::Callbacks c;
        c.up = [this](Incarnation peer) {
            held = nullptr;
            peer_has = {};
            changes = false;
            peer_reads_codes = false;
            told.reset();
            ordered.reset();
            order = nullptr;
            if (channel.send(framed(Kind::aux, reads_changes))) callbacks.up(peer);
        };
        c.down = [this](std::string const& reason) { held = nullptr, callbacks.down(reason); };
        c.message = [this](std::string_view frame) { held ? void(held->emplace_back(frame)) : take(frame); };
        c.note = callbacks.note;
        c.last_gap = callbacks.last_gap;
        c.link_up = callbacks.link_up;
        return c;
    }

    void note(Severity severity, Reason const& reason) {
        if (callbacks.note) callbacks.note(severity, reason);
    }

    bool send(SyncMessage const& m) {
        if (!channel.up()) return false;
        DecisionPtr const decision = decision_in(m);
        if (decision && decision->config && !send_configuration(decision->config)) return false;
        if (auto const* s = std::get_if<sync::StoreDecision>(&m); s && s->decision) {
            auto const before = std::exchange(ordered, *s);
            if (before && changes) {
                wire::Writer w;
                w.u64(s->term);
                w.raw(encode_decision_change(*before->decision, *s->decision));
                return channel.send(framed(Kind::next_decision, w.view()));
            }
        }
        if (auto const* r = std::get_if<Report>(&m); r && !changes) told = *r;
        if (auto const* c = std::get_if<ReportChange>(&m); c && !changes) return told && clusterd::take(*told, *c) && channel.send(framed(Kind::message, encode_sync(*told)));
        if (std::holds_alternative<sync::CommandForward>(m) && !channel.send(framed(Kind::aux, reads_codes))) return false;
        return channel.send(framed(Kind::message, encode_sync(m, peer_reads_codes)));
    }

    void remember(ConfigPtr config) {
        ConfigPtr const before = std::exchange(newest, std::move(config));
        if (!before || before->hash == newest->hash) return;
        former.push_back({before->hash, {before->xml, former.empty() ? SharedText() : former.back().xml}});
        std::erase_if(former, [this](Former const& f) { return f.hash == newest->hash; });
        if (former.size() >= remembered) former.pop_front();
    }

    bool send_configuration(ConfigPtr const& pointer) {
        Config const& config = *pointer;
        if (peer_has == config.hash) return true;
        if (config.xml.size() > wire::max_xml) {
            note(Severity::error, reasons::sync_config_too_large(config.xml.size(), wire::max_xml));
            return false;
        }
        if (!channel.send(framed(Kind::configuration, config.xml))) return false;
        peer_has = config.hash;
        remember(pointer);  // the peer won't send it back with its own decisions
        return true;
    }

    void take(std::string_view frame) {
        if (frame.empty()) return note(Severity::error, reasons::sync_message_invalid("the frame is empty"));
        std::string_view const payload = frame.substr(1);
        switch (frame[0]) {
            case Kind::message:
                return take_message(decode_sync(payload));
            case Kind::next_decision: {
                auto next = decode_next(payload);
                if (!next) channel.send(framed(Kind::aux, reads_changes));
                return take_message(std::move(next));
            }
            case Kind::configuration:
                return take_configuration(payload);
            case Kind::aux:
                if (payload == reads_codes) {
                    peer_reads_codes = true;
                    return;
                }
                if (payload != reads_changes) return callbacks.aux(std::string(payload));
                told.reset();
                if (std::exchange(changes, true))  // said again: it couldn't read a change, and gets the whole
                    if (auto const last = std::exchange(ordered, {})) send(*last);
                return;
            default:
                note(Severity::error, reasons::sync_message_invalid("the other node sent a frame of unknown kind; install the same clusterd on both nodes"));
        }
    }

    void parse(std::string xml, std::function<void(Result<ConfigPtr> const&)> then) {
        if (xml.size() < long_xml || !callbacks.parse_aside) return then(callbacks.parse(xml));
        held = std::make_shared<std::deque<std::string>>(held ? std::move(*held) : std::deque<std::string>());
        callbacks.parse_aside(std::move(xml), [this, then = std::move(then), mine = std::weak_ptr(held)](Result<ConfigPtr> const& config) {
            if (!mine.expired()) then(config);
            else if (config && *config) remember(*config);  // the next session brings it again, and may be as short
            if (!mine.expired()) take_held();
        });
    }

    void take_held() {
        std::weak_ptr const mine(held);
        for (int i = 0; i < held_at_once; ++i) {
            if (held->empty()) return held.reset();
            std::string const frame = std::move(held->front());
            held->pop_front();
            take(frame);
            if (mine.expired()) return;  // another one is being read, or the session is over
        }
        loop.post([this, mine] {
            if (!mine.expired()) take_held();
        });
    }

    void take_configuration(std::string_view xml) {
        if (xml.size() > wire::max_xml)
            return note(Severity::error, reasons::sync_message_invalid("its configuration is too long"));
        Hash const hash = hash_config(xml);
        peer_has = hash;
        if (ConfigPtr known = at_hand(hash)) return remember(std::move(known));  // whoever knows it now may forget it
        parse(std::string(xml), [this, hash](Result<ConfigPtr> const& parsed) {
            if (parsed && *parsed) return remember(*parsed);
            note(Severity::error, reasons::sync_config_unusable(to_hex(hash).substr(0, 12), parsed ? "it is empty" : parsed.error()));
        });
    }

    ConfigPtr at_hand(Hash const& hash) const {
        if (ConfigPtr const config = callbacks.known(hash)) return config;
        return newest && newest->hash == hash ? newest : nullptr;
    }

    ConfigPtr find(Hash const& hash) {
        if (ConfigPtr const config = at_hand(hash)) return config;
        auto const kept = std::find_if(former.begin(), former.end(), [&](Former const& f) { return f.hash == hash; });
        if (kept == former.end()) return nullptr;
        auto const parsed = callbacks.parse(kept->xml.whole());
        if (!parsed || !*parsed) return nullptr;
        remember(*parsed);  // the next decision will name it, too
        return newest;
    }

    Result<DecodedSync> decode_next(std::string_view payload) const {
        wire::Reader r(payload);
        Term const term = r.u64();
        auto decision = decode_decision_change(r.raw(r.left()), order ? *order : Decision{});
        if (!decision) return Error{decision.error()};
        return DecodedSync{sync::StoreDecision{term, nullptr}, std::move(*decision)};
    }

    void take_message(Result<DecodedSync> decoded) {
        if (!decoded) return note(Severity::error, reasons::sync_message_invalid(decoded.error()));
        if (decoded->decision) {
            DecodedDecision& d = *decoded->decision;
            if (d.config != Hash{}) d.decision.config = find(d.config);
            auto const decision = std::make_shared<Decision const>(std::move(d.decision));
            if (std::holds_alternative<sync::StoreDecision>(decoded->message)) order = decision;
            if (d.config != Hash{}) {
                if (!decision->config)
                    return note(Severity::error, reasons::sync_config_missing(decision->id.term, decision->id.index, to_hex(d.config).substr(0, 12)));
                peer_has = d.config;
            }
            set_decision(decoded->message, decision);
        }
        auto const* forwarded = std::get_if<sync::CommandForward>(&decoded->message);
        if (!forwarded || !forwarded->command.config) return callbacks.message(std::move(decoded->message));
        parse(forwarded->command.config->xml, [this, apply = *forwarded](Result<ConfigPtr> const& config) mutable {
            if (!config) note(Severity::error, reasons::sync_apply_unusable(config.error()));
            apply.command.config = config ? *config : nullptr;  // the core refuses it
            callbacks.message(std::move(apply));
        });
    }
};

Replica::Replica(Loop& loop, Spec const& spec, NodeIndex self, Incarnation incarnation, Key const& cluster_key, Callbacks callbacks)
    : impl_(std::make_unique<Impl>(loop, spec, self, incarnation, cluster_key, std::move(callbacks))) {}
Replica::~Replica() = default;
Replica::Replica(Replica&&) noexcept = default;
Replica& Replica::operator=(Replica&&) noexcept = default;

bool Replica::send(SyncMessage const& message) {
    return impl_->send(message);
}
bool Replica::send_aux(std::string_view frame) {
    return impl_->channel.send(framed(Kind::aux, frame));
}
bool Replica::up() const {
    return impl_->channel.up();
}
void Replica::use_links(LinkSet const& set) {
    impl_->channel.use_links(set);
}
void Replica::use_timing(Timing const& timing) {
    impl_->channel.use_timing(timing);
}
void Replica::heard_peer() {
    impl_->channel.heard_peer();
}
bool Replica::test_link(int link) {
    return impl_->channel.test_link(link);
}
void Replica::use_keys(KeyRing const& cluster_keys) {
    impl_->channel.use_keys(cluster_keys);
}
SyncInfo Replica::info() const {
    return impl_->channel.info();
}

}  // namespace clusterd
