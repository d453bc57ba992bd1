// See key_change.hpp. Level-triggered: whatever was lost, the next line or the next turn of the timer leads to the same step again.
#include "clusterd/programs/worker/peer/key_change.hpp"

#include "clusterd/platform/os/key_file.hpp"

#include "clusterd/core/model/catalogue.hpp"

#include <utility>

namespace clusterd {

namespace {
constexpr Duration pace = std::chrono::seconds(2);        // a step that failed, or whose message was lost, is tried again
constexpr Duration short_while = std::chrono::seconds(3); // a session that is just being renewed is nothing to tell of
}  // namespace

KeyStep next_key_step(KeyNews const& own, KeyNews const& peer) {
    switch (own.stage) {
    case KeyStage::one: return KeyStep::wait;
    case KeyStage::prepared:
        if (peer.accepts(own.other)) return KeyStep::change;
        return peer.accepts(own.key) ? KeyStep::offer : KeyStep::wait;
    case KeyStage::changed: return own.disk_sealed && peer.key == own.key && peer.disk_sealed ? KeyStep::forget : KeyStep::wait;
    }
    return KeyStep::wait;
}

bool takes_new_key(KeyRing const& own, Key const& offered, NodeIndex self) {
    if (own.key == offered || (own.two() && own.other == offered)) return false;
    return own.stage == KeyStage::one || (own.stage == KeyStage::prepared && self == NodeIndex::b);
}

KeyRing after(KeyRing const& ring, KeyStep step) {
    switch (step) {
    case KeyStep::wait:
    case KeyStep::offer: return ring;
    case KeyStep::change: return {ring.other, KeyStage::changed, ring.key};
    case KeyStep::forget: return {ring.key, KeyStage::one, {}};
    }
    return ring;
}

KeyChange::KeyChange(Loop& loop, NodeIndex self, std::string peer_name, std::string path, KeyRing const& ring, Callbacks callbacks)
    : loop_(loop), self_(self), peer_name_(std::move(peer_name)), path_(std::move(path)), ring_(ring), callbacks_(std::move(callbacks)), box_(new_key_box()), silent_since_(loop.now().mono) {
    use();  // a change that was under way goes on
    tick();
}

Result<Done> KeyChange::begin() {
    if (ring_.two() || storing_) return Error{"a key rotation is already in progress. 'clusterctl status' shows what the rotation is waiting for"};
    if (!peer_) return Error{peer_name_ + " is unreachable, so a new key would exclude that node from the cluster. Reconnect " + peer_name_ + " first"};
    if (peer_->stage != KeyStage::one || peer_->key != name_of(ring_.key)) return Error{peer_name_ + " has not finished the previous key rotation yet. Try again in a moment"};
    problem_.clear();  // the last one's: another failure is told again
    store({ring_.key, KeyStage::prepared, random_key()});
    return Done{};
}

// That it is reached says little: one with an old key file can be heard and doesn't hear. What it tells counts.
void KeyChange::peer_up() { tell(); }

void KeyChange::peer_down() {
    if (peer_) silent_since_ = loop_.now().mono;
    peer_.reset();
}

bool KeyChange::take(std::string const& line) {
    KeyLine const said = parse_key_line(line, box_);
    // What is told again leads to nothing new here, or two nodes could answer each other without end; the timer sees to what was lost.
    if (said.news && std::exchange(peer_, said.news) != said.news) step();
    if (said.fresh && !storing_) takes_new_key(ring_, *said.fresh, self_) ? store({ring_.key, KeyStage::prepared, *said.fresh}) : tell();
    return said.about_keys;
}

void KeyChange::tick() {
    if (ring_.two() && !pace_)
        pace_ = loop_.at(loop_.now().mono + pace, [this] {
            pace_.reset();
            if (!disk_sealed_ && !sealing_) use();
            tell();
            step();
        });
}

void KeyChange::step() {
    tick();
    if (!peer_ || storing_) return;
    KeyStep const next = next_key_step(news(), *peer_);
    if (next == KeyStep::offer) return callbacks_.tell(new_key_line(ring_.other, peer_->box));
    if (next != KeyStep::wait) store(after(ring_, next));
}

void KeyChange::store(KeyRing const& next) {
    storing_ = true;
    if (!thread_) thread_ = std::make_unique<IoThread>("key", loop_);
    thread_->run([this, back = thread_->back(), path = path_, next] {
        auto const done = replace_keys(path, next);
        back->post([this, next, done] { stored(next, done); });
    });
}

void KeyChange::stored(KeyRing const& next, Result<Done> const& done) {
    storing_ = false;
    if (!done) {
        if (problem_.empty()) callbacks_.note(Severity::error, reasons::key_rotation_blocked(done.error()));
        problem_ = done.error();
        return tick();  // not at once: a full disk stays full
    }
    problem_.clear();
    ring_ = next;
    switch (ring_.stage) {
    case KeyStage::prepared: callbacks_.note(Severity::info, reasons::key_rotation_stored()); break;
    case KeyStage::changed: callbacks_.note(Severity::info, reasons::key_rotation_switched(peer_name_)); break;
    case KeyStage::one: callbacks_.note(Severity::info, reasons::key_rotation_complete()); break;
    }
    use();
    tell();
    step();
}

void KeyChange::use() {
    callbacks_.use(ring_);
    disk_sealed_ = ring_.stage != KeyStage::changed;
    sealing_ = !disk_sealed_;
    callbacks_.use_on_disk(ring_, [this, with = ring_](Result<Done> const& done) {
        if (ring_ != with || disk_sealed_) return;
        sealing_ = false;
        if (!done) {
            problem_ = done.error();
            return;
        }
        problem_.clear();
        disk_sealed_ = true;
        tell();
        step();
    });
}

KeyNews KeyChange::news() const { return {ring_.stage, name_of(ring_.key), ring_.two() ? name_of(ring_.other) : KeyName{}, disk_sealed_, box_.open}; }

void KeyChange::tell() { callbacks_.tell(key_news_line(news())); }

std::string KeyChange::waits_for(Instant other_key_heard) const {
    Instant const now = loop_.now().mono;
    if (!problem_.empty()) return problem_;
    if (peer_ && ring_.stage == KeyStage::changed && peer_->stage == KeyStage::changed && !peer_->disk_sealed) return peer_name_ + " has not yet rewritten its record on the third vote with the new key. Run 'clusterctl status' on " + peer_name_;
    if (peer_ || now - silent_since_ < short_while) return {};
    bool const old_key = ring_.stage == KeyStage::changed && other_key_heard != long_ago && now - other_key_heard < short_while;
    if (old_key)
        return peer_name_ + " uses the old key and rejects the new key, perhaps because that node's key file was restored from a backup. If this node has quorum, stop clusterd on " + peer_name_ + ", move " + path_ + " and the contents of the state directory elsewhere on that node, and run 'clusterctl replace-node " + peer_name_ + "' here";
    return peer_name_ + " is unreachable. The rotation continues automatically when " + peer_name_ + " is back";
}

KeyInfo KeyChange::info(Instant other_key_heard) const { return {to_hex(name_of(ring_.key)), ring_.two() || storing_, ring_.two() ? waits_for(other_key_heard) : std::string()}; }

std::string KeyChange::warning(Instant other_key_heard) const {
    std::string const why = ring_.two() ? waits_for(other_key_heard) : std::string();
    return why.empty() ? why : "a key rotation is in progress, and the old key is still accepted: " + why;
}

}  // namespace clusterd
