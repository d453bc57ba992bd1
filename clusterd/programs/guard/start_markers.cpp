#include "clusterd/programs/guard/start_markers.hpp"

#include "clusterd/programs/guard/cron_jobs.hpp"
#include "clusterd/programs/guard/guard.hpp"

namespace clusterd::guard {
namespace {

Path start_marker_of(char const* resource) {
    Path path;
    path.add("%s/units/%s/started", g.options.run_dir.s, resource);
    return path;
}

void create_marker(Path const& path, char const* text) {
    int const file = open(path.s, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (file < 0) return;
    (void)!write(file, text, std::strlen(text));
    close(file);
}

}  // namespace

StartMarkers read_start_markers(char const* resource, char const* unit) {
    StartMarkers markers;
    markers.allows_unit = read_file(start_marker_of(resource).s, markers.text.s, sizeof markers.text.s) >= 0;
    markers.allows_cron_jobs = access(cron_gate_of(unit).s, F_OK) == 0;
    return markers;
}

void restore_start_markers(char const* resource, char const* unit, StartMarkers const& markers) {
    if (markers.allows_unit) create_marker(start_marker_of(resource), markers.text.s);
    if (markers.allows_cron_jobs) create_marker(cron_gate_of(unit), "");
}

}  // namespace clusterd::guard
