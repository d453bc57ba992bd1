// The part of `apply --new-defaults` that asks which mirrors may grow.
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_survey.hpp"
#include "config/edit/xml_text.hpp"

#include <fmt/format.h>

namespace clusterd::tool {
namespace {

// Nothing records who chose a size, but clusterd itself chose only whole gibibytes.
bool may_grow(DaemonPair& pair, MirrorRecord const& record) {
    std::string const fact = fmt::format("The mirror {} has {}", record.name, disk_size_text(record.own_bytes()));
    if (pair.dialog.asks()) return pair.dialog.ask_yes_or_no(fact + ". May it grow by itself? It cannot shrink again.");
    if (record.own_bytes() % (1 << 30) == 0) return true;
    pair.say(fact + ", and keeps that size, because you have chosen it. To change that, give its <mirror> grow=\"yes\".");
    return false;
}

}  // namespace

std::string with_growing_mirrors(Options const& options, std::string const& xml, bool yes) {
    DaemonPair pair(options, yes, Journals::in_memory);
    editing::TextEditor editor(xml);
    editing::ElementText const cluster = editing::outline_of(xml);
    for (editing::ElementText const& group : cluster.children)
        for (editing::ElementText const& each : group.children) {
            if (each.tag != "mirror" || each.attribute("grow") != nullptr) continue;
            auto const record = pair.nodes[0]->perform(procedures::ReadMirror{each.value("drbd")}).record;
            if (record && record->can_be_enlarged()) editor.add(each, "grow", may_grow(pair, *record) ? "yes" : "no");
        }
    return editor.result();
}

}  // namespace clusterd::tool
