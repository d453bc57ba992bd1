// clusterd-worker: loads what may refuse the start, makes the Worker and runs its loop. Started by the guard (clusterd) only.
// Exit: 0 clean leave, 1 start refused, 2 usage; anything else is a crash that the guard answers with a new worker.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/platform/os/key_file.hpp"
#include "clusterd/platform/os/relocation_tables.hpp"
#include "clusterd/platform/os/user_namespace.hpp"
#include "clusterd/programs/worker/farewell/run.hpp"
#include "clusterd/programs/worker/history/log.hpp"
#include "clusterd/programs/worker/permit/memory.hpp"
#include "clusterd/programs/worker/votes/vote_memory_file.hpp"
#include "clusterd/programs/worker/worker.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/node_name.hpp"
#include "config/defaults_marker.hpp"
#include "config/parse.hpp"
#include "config/text/standard_text.hpp"
#include "config/types.hpp"

#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <malloc.h>
#include <sched.h>
#include <sodium.h>
#include <sys/resource.h>
#include <unistd.h>

namespace clusterd {
namespace {

std::string log_format;  // as --log-format says

[[noreturn]] void refuse(std::string const& why) {
    Log(log_format).start_refused(why);
    std::exit(1);
}

int inherited_fd(char const* variable) {
    char const* const text = getenv(variable);
    if (!text || *text == '\0') refuse(std::string("clusterd-worker cannot be run directly (") + variable + " is not set). Start clusterd instead");
    return std::atoi(text);
}

// Hardly more than is allowed, whatever it is (a device, a fifo).
Result<std::string> read_file(std::string const& path) {
    UniqueFd const file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) return Error{path + " can't be read. Check that the file exists and is readable"};
    auto text = os::read_up_to(file.get(), config_max_bytes + 1);
    if (!text) return Error{path + " can't be read: " + text.error()};
    if (text->size() <= config_max_bytes) return text;
    std::error_code no_size;  // a device or a FIFO
    auto const size = std::filesystem::file_size(path, no_size);
    return Error{path + " has " + (no_size ? "too many" : std::to_string(size)) + " bytes, but a configuration may have at most " + std::to_string(config_max_bytes) + " (4 MiB)"};
}

bool resumes() {
    char const* const wanted = getenv("CLUSTERD_RESUME");
    return wanted && std::string_view(wanted) == "1";
}

// The file seeds the first start; once a decision is stored, its configuration counts and a bad file is only worth a warning.
ConfigPtr load_seed(WorkerOptions const& options, DecisionPtr const& stored, std::vector<Reason>& warnings) {
    auto const problem = [&](std::string const& text) {
        if (!stored) refuse(text);
        warnings.push_back(reasons::config_file_ignored(text));
        return stored->config;
    };
    auto xml = read_file(options.config);
    if (!xml) return problem(xml.error());
    bool const committed = stored && without_added_marker(stored->config->xml) == without_added_marker(*xml);  // perhaps by a release that stored files as they were
    ParseResult parsed;
    if (!stored || !resumes() || xml->size() < long_xml) {  // else the permit would run out meanwhile, for warnings only
        *xml = committed ? users_text(stored->config->xml) : standard_text(*xml);
        parsed = parse_config(*xml, options.config);
        for (auto const& p : parsed.problems)
            if (p.warning) warnings.push_back(reasons::config_file_warning(format(p, options.config)));
        if (!parsed.spec) return problem("the configuration is not valid:\n" + make_config(*xml, options.config, Standing::proposed).error());
    }
    if (parsed.spec) *xml = stored_text(parsed.rewritten.empty() ? *xml : parsed.rewritten, !stored || stored->config->spec.has_marker);
    if (!stored) return std::make_shared<Config const>(Config{hash_config(*xml), *xml, std::move(*parsed.spec)});
    if (!committed && stored->config->xml != *xml) warnings.push_back(reasons::config_file_differs(options.config));
    return stored->config;
}

// Never fatal: each thing that isn't granted is a warning. First of all: one that follows a dead worker has until the permit's end, also
// on a busy machine.
void claim_promptness(std::vector<Reason>& warnings, bool quiet) {
    mallopt(M_ARENA_MAX, 1);
    os::release_relocation_tables();
    if (!lock_memory() && !quiet) warnings.push_back(reasons::memory_not_locked());
    sched_param const priority{.sched_priority = 10};
    if (sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &priority) != 0 && !quiet)
        warnings.push_back(reasons::realtime_not_granted());
}

// The disk's and the store's threads as well: a cycle must not wait for others' work, and a killed worker is gone only when each of
// its threads has run once more.
void claim_promptness_of_threads() {
    rlimit const limit{200'000, 200'000};  // us of real-time CPU without a pause: a bug must not take the machine along. Not before all is read: that may take as long
    (void)setrlimit(RLIMIT_RTTIME, &limit);
    if ((sched_getscheduler(0) & ~SCHED_RESET_ON_FORK) != SCHED_RR) return;
    sched_param const priority{.sched_priority = 10};
    for (auto const& task : std::filesystem::directory_iterator("/proc/self/task"))
        (void)sched_setscheduler(std::atoi(task.path().filename().c_str()), SCHED_RR | SCHED_RESET_ON_FORK, &priority);
}

void refuse_what_needs_root(Spec const& spec) {
    if (geteuid() == 0) return;
    for (auto const& g : spec.groups)
        for (auto const& r : g.resources) {
            TypeInfo const* type = find_type(r.type);
            if (type && type->needs_root) refuse("resource " + r.name + " is of type " + r.type + ", which needs root. Start clusterd as root, or remove the resource from the configuration");
        }
}

std::uint64_t random_number() {
    std::uint64_t n = 0;
    while (n == 0) randombytes_buf(&n, sizeof n);
    return n;
}

std::optional<ResumeState> resume_of(guard::Shared const* shared, NodeIndex self) {
    ResumeState state;
    if (!resumes() || !shared) return std::nullopt;
    if (shared->read_resume(&state, sizeof state) < least_resume_size) return std::nullopt;
    if (state.version != ResumeState::current_version || state.self != self || state.incarnation == 0) return std::nullopt;
    return state;
}

int run(int argc, char** argv) {
    auto const options = parse_worker_options(argc, argv);
    if (!options) {
        std::fprintf(stderr, "clusterd: %s\n", options.error().c_str());
        return 2;
    }
    log_format = options->log_format;
    WorkerStart start;
    StartWarnings warnings;
    claim_promptness(warnings.of_node, resumes() || os::is_unprivileged_container());  // Setup reports a container's limits.
    if (geteuid() != 0 && !resumes()) warnings.of_node.push_back(reasons::not_running_as_root());
    if (sodium_init() < 0) refuse("libsodium can't be initialised");
    if (getenv("CLUSTERD_GUARD_FAREWELL")) run_farewell(*options, inherited_fd("CLUSTERD_GUARD_FAREWELL"));
    start.options = *options;
    start.guard_fd = inherited_fd("CLUSTERD_GUARD_FD");
    start.shared = guard::map_shared_memory(inherited_fd("CLUSTERD_SHARED_FD"));
    auto const keys = load_keys(options->key);
    if (!keys) refuse(keys.error());
    start.keys = *keys;

    auto const loop = make_loop();
    Worker* worker = nullptr;
    auto store = StateStore::open({.dir = options->state_dir,
                                   .parse_config = [&start](std::string xml) {  // while it is opened only
                                       auto config = make_config(std::move(xml), "the stored configuration", Standing::counts, &start.read.second);
                                       if (config) start.read.first = (*config)->hash;
                                       return config;
                                   },
                                   .on_persisted = [&worker](event::Persisted const& e) { if (worker) worker->persisted(e); }},
                                  *loop);
    if (!store) refuse(store.error());
    auto const& loaded = (*store)->loaded();
    for (auto const& w : loaded.warnings) warnings.of_node.push_back(reasons::state_directory_problem(w));

    StartState& node = start.node;
    node.seed = load_seed(*options, loaded.decision, warnings.of_file);
    Spec const& spec = (loaded.decision ? loaded.decision->config : node.seed)->spec;
    auto const found = node_for_host_name(spec, options->node);
    if (found) node.self = *found;
    if (!found) refuse("--node " + options->node + ": there is no such <node> in " + (loaded.decision ? "the committed configuration" : options->config) + "; the nodes are " + spec.nodes[0].name + " and " + spec.nodes[1].name);
    refuse_what_needs_root(spec);
    node.resume = resume_of(start.shared, node.self);
    if (start.shared) {
        node.permit_before = Instant{start.shared->permit_end_ns.load()};
        node.stop_under_way = start.shared->emergency_done_ns.load() < start.shared->emergency_begun_ns.load();
    }
    node.incarnation = node.resume ? node.resume->incarnation : random_number();
    node.terms = loaded.terms;
    node.stored = loaded.decision;
    node.vote_memory = load_vote_memory(options->state_dir);
    node.store = loaded.id;
    node.cluster = loaded.cluster;
    randombytes_buf(node.fresh_cluster.data(), node.fresh_cluster.size());
    start.store = std::move(*store);

    Worker made(*loop, std::move(start));
    worker = &made;
    if (auto const opened = made.open(warnings); !opened) refuse(opened.error());
    claim_promptness_of_threads();
    made.start();
    loop->run();
    worker = nullptr;
    return 0;
}

}  // namespace
}  // namespace clusterd

int main(int argc, char** argv) {
    try {
        return clusterd::run(argc, argv);
    } catch (std::exception const& e) {
        std::fprintf(stderr, "clusterd-worker: %s\n", e.what());
        return 70;
    }
}
