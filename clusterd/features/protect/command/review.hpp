// Shows a plan, and lets the user accept or change it. Failures are thrown as Stop.
#pragma once

#include "clusterd/features/protect/command/survey.hpp"

namespace clusterd::tool::protect {

void show_plan_rows(setup::Dialog const& dialog, Protection const& protection);
void show_protection(setup::Dialog const& dialog, Protection const& protection);

// Marks a failure that a question would replace on a terminal. A caller must not go on as if the answer were no.
Stop for_lack_of_answer(Stop stop);
bool lacks_answer(Stop const& stop);

// The plan has been shown. After each change, it is made and shown again.
void confirm_protection(Site const& site, Protection& protection);

}  // namespace clusterd::tool::protect
