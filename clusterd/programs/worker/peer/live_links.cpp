#include "clusterd/programs/worker/peer/live_links.hpp"

#include "clusterd/adapters/store/renumbering.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/worker/configuration/config_reader.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration link_test_interval = std::chrono::milliseconds(100);
constexpr std::size_t longest_peer_facts = 4096;
// These words are an interface between versions.
constexpr std::string_view no_gate_word = " no-gate ";

std::string word_for_link(LinkEnds const& link) {
    return fmt::format(" {},{},{},{} ", link[0].address, link[0].port, link[1].address, link[1].port);
}

}  // namespace

LiveLinks::LiveLinks(NodeIndex self, std::string const& state_dir, Uses uses)
    : self_(self),
      renumbering_path_(renumbering_file(state_dir)),
      uses_(uses),
      links_at_start_(links_of(uses.node.spec())),
      in_use_{links_at_start_} {
    load_renumbering();
}

void LiveLinks::load_renumbering() {
    if (::access(renumbering_path_.c_str(), F_OK) != 0) return;
    auto const ignore = [this](std::string const& problem) {
        uses_.recorder.record(Severity::warning, EventKind::start_warning, reasons::renumbered_links_unusable(problem));
    };
    auto xml = os::read_file(renumbering_path_, config_max_bytes);
    if (!xml) return ignore(xml.error());
    auto const config = make_config(std::move(*xml), renumbering_path_, Standing::counts);
    if (!config) return ignore(config.error());
    if ((*config)->spec.cluster != uses_.node.spec().cluster) return ignore(renumbering_path_ + " names another cluster");
    renumbered_ = links_of((*config)->spec);
    if (renumbered_ != links_at_start_)
        uses_.recorder.record(Severity::warning, EventKind::start_warning, reasons::renumbered_links_in_use(renumbering_path_));
}

void LiveLinks::end_renumbering_if_applied(Spec const& spec) {
    if (renumbered_.empty() || (links_of(spec) == links_at_start_ && renumbered_ != links_at_start_)) return;
    renumbered_.clear();
    (void)::unlink(renumbering_path_.c_str());  // If that fails, the next worker tries again.
}

// The step may have begun inside a callback of a link, so the links are switched afterwards.
void LiveLinks::after_step() {
    bool const same_gate = reported_.lacks_gate[at(self_)] == uses_.enforcement.relies_on_lifetimes();
    if (same_gate && followed_ == uses_.node.stored() && followed_config_ == uses_.node.config()) return;
    followed_ = uses_.node.stored();
    followed_config_ = uses_.node.config();
    switch_timer_ = uses_.loop.at(uses_.loop.now().mono, [this] { switch_links(); });
}

void LiveLinks::switch_links() {
    Spec const& spec = followed_ ? followed_->config->spec : followed_config_->spec;
    end_renumbering_if_applied(spec);
    std::vector<LinkEnds> others = followed_ ? followed_->transition.other_links : std::vector<LinkEnds>{};
    others.insert(others.end(), renumbered_.begin(), renumbered_.end());
    LinkSet wanted{links_with(spec, others), !others.empty()};
    if (wanted != in_use_) {
        in_use_ = std::move(wanted);
        uses_.heartbeats.use_links(in_use_);
        uses_.replica.use_links(in_use_);
    }
    exchange_facts();
}

void LiveLinks::peer_connected() {
    sent_.reset();
    received_.reset();
    exchange_facts();
}

void LiveLinks::take_peer_facts(std::string_view words) {
    received_ = words.substr(0, longest_peer_facts);
    exchange_facts();
}

// The tests wait until the change is committed. Before that, the peer would report them as connections of a stranger.
std::vector<LinkEnds> LiveLinks::links_working_here() {
    std::vector<LinkEnds> working;
    DecisionPtr const acting = uses_.node.decision();
    if (!in_use_.changing || !acting || acting->transition.other_links.empty()) return working;
    for (std::size_t i = 0; i < in_use_.links.size(); ++i) {
        auto const number = static_cast<int>(i);
        if (uses_.heartbeats.links().up(number) && uses_.replica.test_link(number)) working.push_back(in_use_.links[i]);
    }
    return working;
}

void LiveLinks::exchange_facts() {
    test_timer_.reset();
    if (in_use_.changing) test_timer_ = uses_.loop.at(uses_.loop.now().mono + link_test_interval, [this] { exchange_facts(); });
    auto const peer_says = [this](std::string_view word) { return received_ && received_->find(word) != std::string::npos; };
    event::ChangeFacts facts;
    facts.has_peers_facts = received_.has_value();
    facts.lacks_gate[at(self_)] = uses_.enforcement.relies_on_lifetimes();
    facts.lacks_gate[at(other(self_))] = peer_says(no_gate_word);
    std::string words(facts.lacks_gate[at(self_)] ? no_gate_word : "");
    for (LinkEnds const& link : links_working_here()) {
        words += word_for_link(link);
        if (peer_says(word_for_link(link))) facts.working_links.push_back(link);
    }
    if (std::exchange(sent_, words) != words) uses_.peer.send(PeerMessage::change_facts, words);
    if (std::exchange(reported_, facts) != facts) uses_.queue.dispatch(std::move(facts));
}

}  // namespace clusterd
