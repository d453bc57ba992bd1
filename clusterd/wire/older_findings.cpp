#include "clusterd/wire/older_findings.hpp"

#include "clusterd/core/model/cause.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace clusterd {
namespace {

constexpr std::size_t longest_read_advice = 4096;

constexpr auto older_faults = std::to_array<std::pair<std::string_view, FaultKind>>({
    {"witness can't be used", FaultKind::vote_unusable},
    {"quorum disk can't be used", FaultKind::vote_unusable},
    {"with a gateway as the third vote, this group does not fail over", FaultKind::manual_failover},
    {"A possible cause for ", FaultKind::logged_error},
    {" is full", FaultKind::full},
    {"read-only filesystem", FaultKind::read_only},
    {"be written", FaultKind::io_error},
    {" completes no I/O", FaultKind::stalled},
});

constexpr auto older_conditions = std::to_array<std::pair<std::string_view, First>>({
    {"quorum force", First::peer_off},
    {"fence confirm", First::peer_off},
    {"accept-loss", First::peer_lost},
    {"clients accept", First::intended},
    {"--acknowledge", First::intended},
});

template <class Value, std::size_t size>
Value meaning_of_words(std::string_view text, std::array<std::pair<std::string_view, Value>, size> const& table, Value otherwise) {
    auto const* const found =
        std::ranges::find_if(table, [text](auto const& row) { return text.find(row.first) != std::string_view::npos; });
    return found == table.end() ? otherwise : found->second;
}

std::size_t length_of_command(std::string_view text) {
    for (std::size_t place = 0; place < text.size(); ++place) {
        bool const ends_word = place + 1 == text.size() || text[place + 1] == ' ';
        bool const is_stop = std::string_view(".,;").find(text[place]) != std::string_view::npos;
        if ((is_stop && ends_word) || std::string_view("'`)\n").find(text[place]) != std::string_view::npos) return place;
    }
    return text.size();
}

// The sentence is "NODE has taken over PATH from its copy, and up to 3 s ...".
void recover_loss(Finding& finding) {
    constexpr std::string_view before = " from its copy, and up to ";
    std::string const& message = finding.message;
    std::size_t const place = message.rfind(before);
    std::int32_t seconds = 0;
    if (place == std::string::npos ||
        std::from_chars(message.data() + place + before.size(), message.data() + message.size(), seconds).ec != std::errc())
        return;
    finding.loss_ms = std::int64_t{1000} * std::max(seconds, 0);
    finding.node = message.substr(0, message.find(' '));
}

}  // namespace

std::vector<NextStep> steps_in_sentences(std::string_view text) {
    constexpr std::string_view program = "clusterctl ";
    text = text.substr(0, longest_read_advice);
    std::vector<NextStep> steps;
    for (std::size_t place = text.find(program); place != std::string_view::npos; place = text.find(program)) {
        text.remove_prefix(place);
        std::string_view const command = text.substr(0, length_of_command(text));
        steps.push_back({std::string(command), meaning_of_words(command, older_conditions, First::choice)});
        text.remove_prefix(command.size());
    }
    return steps;
}

void recover_facts(Finding& finding) {
    bool const may_have_fault = finding.cause == Cause::other || finding.cause == Cause::standby_not_ready ||
                                finding.cause == Cause::storage_failed || finding.cause == Cause::storage_stalled ||
                                finding.cause == Cause::config_advice || finding.cause == Cause::resource_message;
    if (may_have_fault) finding.fault = meaning_of_words(finding.message, older_faults, FaultKind::none);
    if (finding.cause == Cause::data_missing) recover_loss(finding);
    finding.steps = steps_in_sentences(finding.next);
}

}  // namespace clusterd
