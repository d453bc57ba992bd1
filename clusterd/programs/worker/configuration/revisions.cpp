#include "clusterd/programs/worker/configuration/revisions.hpp"

#include "clusterd/programs/worker/peer/peer_messages.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace clusterd {

namespace {
constexpr std::size_t kept = 100;
constexpr std::uint64_t file_bytes = 16U << 20;
constexpr std::size_t answer_bytes = 1U << 20;  // of the channel that decisions wait for, too: then the other node asks again

bool same(ConfigRevision const& x, ConfigRevision const& y) { return x.revision == y.revision && x.hash == y.hash; }
bool earlier(ConfigRevision const& x, ConfigRevision const& y) { return x.revision != y.revision ? x.revision < y.revision : x.time_ms < y.time_ms; }
std::string name_of(ConfigRevision const& r) { return std::to_string(r.revision) + ":" + r.hash; }
}  // namespace

Revisions::Revisions(std::string const& state_dir, StateStore& store) : store_(store), file_(std::make_shared<Journal>(state_dir + "/configurations.jsonl", file_bytes)) {
    for (auto const& line : file_->tail(kept))
        if (auto parsed = parse_revision(line)) keep(all_.end(), std::move(*parsed));
    std::stable_sort(all_.begin(), all_.end(), earlier);  // what the peer told later stands behind
}

void Revisions::counts(ConfigOrigin const& origin, Config const& config) {
    std::string hash = to_hex(config.hash);
    if (!all_.empty() && all_.back().revision == origin.revision && all_.back().hash == hash) return;
    ConfigRevision revision{origin.revision, origin.wall_ms, origin.user, origin.reason, std::move(hash), config.xml};
    // History for people, as events are: nothing is decided by it, and status tells of a state directory that can't be written.
    write(revision);
    keep(all_.end(), std::move(revision));
}

void Revisions::keep(std::deque<Kept>::iterator place, ConfigRevision revision) {
    SharedText text(std::exchange(revision.xml, {}), all_.empty() ? SharedText() : (place == all_.begin() ? place : place - 1)->text);
    all_.insert(place, {std::move(revision), std::move(text)});
    if (all_.size() > kept) all_.pop_front();
}

std::vector<ConfigRevision> Revisions::all() const { return {all_.begin(), all_.end()}; }

std::optional<std::string> Revisions::xml(std::uint64_t revision) const {
    auto const found = std::find_if(all_.rbegin(), all_.rend(), [revision](Kept const& r) { return r.revision == revision; });
    return found == all_.rend() ? std::nullopt : std::optional(found->text.whole());
}

void Revisions::write(ConfigRevision const& revision) {
    store_.run([file = file_, revision] { (void)file->append(revision_json(revision, true)); });
}

std::string Revisions::known() const {
    std::string line = peer_line(PeerMessage::revisions_known);
    for (auto const& r : all_) line += " " + name_of(r);
    return line;
}

std::string Revisions::ask_again() { return peer_line(PeerMessage::revisions_more); }

std::optional<std::vector<std::string>> Revisions::take(std::string const& line) {
    std::vector<std::string> answers;
    PeerLine const received = read_peer_line(line);
    if (received.type == PeerMessage::revisions_known) {
        auto const words = split_blanks(line);
        std::set<std::string> const had(words.begin(), words.end());
        std::size_t told = 0;
        for (auto const& r : all_) {
            if (had.contains(name_of(r))) continue;
            if (told > answer_bytes) {
                answers.push_back(ask_again());
                break;
            }
            ConfigRevision whole = r;
            whole.xml = r.text.whole();
            answers.push_back(peer_line(PeerMessage::revision, revision_json(whole, true)));
            told += answers.back().size();
        }
        return answers;
    }
    if (received.type == PeerMessage::revisions_more) return std::vector{known()};
    if (received.type != PeerMessage::revision) return std::nullopt;
    auto told = parse_revision(received.payload);
    if (!told || told->xml.empty() || std::any_of(all_.begin(), all_.end(), [&](auto const& r) { return same(r, *told); })) return answers;
    write(*told);
    auto const place = std::upper_bound(all_.begin(), all_.end(), *told, earlier);
    keep(place, std::move(*told));
    return answers;
}

}  // namespace clusterd
