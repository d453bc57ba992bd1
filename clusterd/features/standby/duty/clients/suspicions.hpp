// What the clients' view remembers: the notes that both nodes store, and the problems that it sees at present. Pure.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/features/standby/model/messages/client_survey.hpp"

#include <map>

namespace clusterd::clients {

class Notes {
public:
    std::string get(std::string const& key) const;
    void set(std::string const& key, std::string const& value);
    void merge(std::vector<Note> const& others) { all_ = merged_notes(std::move(all_), others); }
    std::vector<Note> starting_with(std::string const& prefix) const;
    std::vector<Note> const& all() const { return all_; }

    // Whether `is_true` holds now, or has held in an earlier call on either node.
    bool ever(std::string const& key, bool is_true);
    // Whether a problem is present and has not been accepted. An acceptance ends with its problem.
    bool is_open(std::string const& key, bool present);

private:
    std::vector<Note> all_;
};

struct Suspicion {
    std::string key = {};
    Finding finding = {};
    Duration patience = std::chrono::seconds(10);  // It is reported when every round has seen it for this long.
    std::string accepted = "accepted";             // The note that accepting it writes. It is empty if it cannot be accepted.
    std::string topic = {};                        // Of several with the same topic, only the first is shown.
    bool is_shown = true;
    int rounds = 3;  // It must also have been seen in this many.
};

class Suspicions {
public:
    void replace(std::vector<Suspicion> const& seen, Instant now);
    void drop_if(std::function<bool(Finding const&)> const& is_obsolete);
    std::vector<Finding> findings() const;
    bool any_since(Instant since) const;
    // Accepts the findings of a group, or all findings, and returns their messages.
    std::vector<std::string> accept(std::string const& group, Notes& notes);

private:
    struct Entry {
        Suspicion suspicion = {};
        Instant since = {};
        std::size_t place = 0;  // In its round.
        int rounds = 0;
        bool confirmed = false;
    };
    std::map<std::string, Entry> entries_;
};

}  // namespace clusterd::clients
