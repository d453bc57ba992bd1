// How the notes of the clients' view record what each question usually gets. The worker writes them, and trials read them too.
#pragma once

#include "clusterd/features/standby/model/messages/client_survey.hpp"

namespace clusterd::clients {

// A question with this name only tests whether the server is alive, in place of those that it usually refuses.
inline constexpr char const* sign_of_life = "*";

// The value of a note, or an empty text. `notes` are sorted.
std::string noted(std::vector<Note> const& notes, std::string const& key);

// The note with the dialect of the question's port.
std::string dialect_key(Question const& question);
// Each node that asks as the standby has its own usual answer.
std::string answer_key(Question const& question, std::string const& standby = {});
// The note with all merits that the server's TLS has had, each followed by a blank.
std::string tls_properties_key(Question const& question);

// The owner's questions that have a note, each with its usual answer.
std::vector<Question> usual_questions(std::vector<Note> const& notes, std::string const& resource);
std::string answer_note(Answer const& answer);
Answer noted_answer(std::string_view note);

// Grades that are equally bad for a client have the same rank.
int rank_of(Grade grade);

// For messages, as in "GET https://shop.test/".
std::string request_text(Question const& question);
// The first of the noted `merits` that is missing now, as in "lacks its intermediate certificate", or an empty text.
std::string tls_regression_text(Credentials const& now, std::string const& merits);

}  // namespace clusterd::clients
