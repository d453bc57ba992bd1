// keepalived runs with a file that has mistakes: it logs them, and skips or reinterprets the lines. This file does the same to
// the tree. tests/migration/seeded compares the result with keepalived's own dump of its configuration.
#include "config/import/keepalived_syntax.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

class KeepalivedMistakes {
public:
    explicit KeepalivedMistakes(Draft& draft) : draft_(draft) {}

    void correct(Statement& block) {
        if (is_one_of(block.keyword, "vrrp_instance vrrp_sync_group")) return correct_instance(block);
        if (!is_one_of(block.keyword, "vrrp_script vrrp_track_process vrrp_track_file track_file")) return;
        defined_.insert("track" + block.keyword.substr(block.keyword.rfind('_')) + " " + block.word());
        for (Statement& line : block.children) {
            if (line.keyword == "weight") read_number(line, 0, std::nullopt);
            bool const is_fraction = line.word().find('.') != std::string::npos;  // Newer versions accept such a time.
            if (is_one_of(line.keyword, "fall rise") || (is_one_of(line.keyword, "interval timeout") && !is_fraction))
                read_number(line, 0, 1);
        }
    }

private:
    void skip(Statement& line, std::string const& reason) {
        draft_.list(line, Level::note, reason + ", so keepalived ignores this line. It is left out");
    }

    static void erase_skipped(Statement& block) {
        std::erase_if(block.children, [](Statement const& line) { return line.fate == Fate::listed; });
    }

    static bool is_template(std::string const& word) { return word.find_first_of("${<%") != std::string::npos; }

    // keepalived uses the digits at the start of the word.
    void read_number(Statement& line, std::size_t index, std::optional<std::int64_t> least) {
        std::string const word = line.word(index);
        if (is_template(word)) return draft_.remark(line, Level::error, "the value is not a number. Fill in the template");
        std::int64_t value = whole_number(word.substr(0, word.find_first_not_of("0123456789", 1))).value_or(0);
        value = std::max(value, least.value_or(value));
        if (word.empty() || whole_number(word) == value) return;
        line.words[index] = std::to_string(value);
        draft_.remark(line, Level::note,
                      "the value is not valid. keepalived reads it as " + line.words[index] + ", and so does the import");
    }

    void correct_instance(Statement& instance) {
        seen_.clear();
        for (Statement& line : instance.children) {
            if (line.keyword == "group" && !seen_.insert(line.keyword).second) skip(line, "the first such statement counts");
            if (line.keyword == "state" && line.word() == "MASTER") seen_.insert("MASTER");
            if (line.keyword == "state" && line.word() == "BACKUP" && seen_.contains("MASTER"))
                skip(line, "the state is already MASTER");
            if (line.keyword == "priority") correct_priority(line);
            for (Statement& entry : line.children) correct_entry(line.keyword, entry);
            erase_skipped(line);
        }
        erase_skipped(instance);
    }

    void correct_priority(Statement& line) {
        std::int64_t const value = whole_number(line.word()).value_or(0);
        if ((value >= 1 && value <= 255) || !whole_number(line.word().substr(0, 1))) return;
        line.words = {"100"};
        draft_.remark(line, Level::note, "the value is not a number from 1 to 255, so keepalived uses 100, and so does the import");
    }

    void correct_entry(std::string const& block, Statement& entry) {
        if (block == "virtual_ipaddress") {
            bool const ipv6 = entry.keyword.find(':') != std::string::npos;
            if (seen_.contains(ipv6 ? "IPv4" : "IPv6"))
                return skip(entry, "the instance's first address is of the other IP version");
            seen_.insert(ipv6 ? "IPv6" : "IPv4");
        }
        if (!is_one_of(block, "track_script track_process track_file track_interface")) return;
        std::string const key = block + " " + entry.keyword;
        if (block != "track_interface" && !defined_.contains(key))
            return skip(entry, "no check of this name is defined above this line");
        if (!entry.words.empty() && (entry.word() != "weight" || entry.words.size() == 1))
            return skip(entry, "only 'weight NUMBER' may follow the name");
        if (!seen_.insert(key).second) return skip(entry, "an earlier line tracks the same");
        read_number(entry, 1, std::nullopt);
        if (std::int64_t const weight = whole_number(entry.word(1)).value_or(0); weight < -254 || weight > 254) {
            entry.words[1].clear();
            draft_.remark(entry, Level::note, "the weight is out of range, so keepalived ignores it, and so does the import");
        }
    }

    Draft& draft_;
    std::set<std::string> defined_;  // Each entry is a track_... keyword, a space and the name of a check.
    std::set<std::string> seen_;     // This is what the current instance has had so far.
};

}  // namespace

void follow_keepalived_on_mistakes(Statement& root, Draft& draft) {
    KeepalivedMistakes mistakes(draft);
    for (Statement& block : root.children) mistakes.correct(block);
}

}  // namespace clusterd::importing
