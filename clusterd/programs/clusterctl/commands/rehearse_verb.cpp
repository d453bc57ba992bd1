// `clusterctl rehearse F`: the shipped core runs the configuration on two simulated nodes under thousands of schedules of faults, and the shortest that
// leaves a group offline though a healthy node could run it is told. Needs no daemon and no root.
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/programs/clusterctl/commands/config_file.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/simulation/rehearsal.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <mutex>
#include <thread>

namespace clusterd::tool {
namespace {

struct Asked {
    std::string path;
    std::size_t faults = 10'000;
    std::uint64_t seed = 1;
};

struct Rehearsed {
    std::map<std::string, sim::Finding> findings;  // by group, the shortest; of several, that of the first schedule
    std::size_t schedules = 0;
    double hours = 0;  // simulated
    std::string broken;
    sim::Schedule broken_by;
};

// A schedule that isn't shorter than what was found can't add anything.
class Work {
public:
    Work(ConfigPtr config, Asked const& asked) : config_(std::move(config)), asked_(asked), all_(sim::schedules(config_->spec, asked.faults, asked.seed)) {}

    Rehearsed run(std::function<void(std::size_t done, std::size_t of)> const& progress) {
        std::vector<std::thread> others;
        for (unsigned i = 1; i < std::max(1U, std::thread::hardware_concurrency()); ++i) others.emplace_back([this] { go_on({}); });
        go_on(progress);
        for (auto& t : others) t.join();
        for (auto& [group, finding] : result_.findings) finding = sim::shortest(config_, std::move(finding), asked_.seed);
        return std::move(result_);
    }

private:
    void go_on(std::function<void(std::size_t, std::size_t)> const& progress) {
        while (!interrupted) {
            std::set<std::string> settled;
            std::size_t mine = 0;
            {
                std::lock_guard const lock(mutex_);
                if (next_ >= all_.size() || !result_.broken.empty()) return;
                mine = next_++;
                for (auto const& [group, f] : result_.findings)
                    if (f.schedule.size() <= all_[mine].size()) settled.insert(group);
                if (settled.size() == config_->spec.groups.size()) return;
                if (progress) progress(mine, all_.size());
            }
            sim::Verdict verdict = sim::rehearse(config_, all_[mine], asked_.seed + mine, settled);
            std::lock_guard const lock(mutex_);
            ++result_.schedules;
            result_.hours += static_cast<double>(verdict.simulated) / 3.6e12;
            if (!verdict.broken.empty() && result_.broken.empty()) {
                result_.broken = std::move(verdict.broken);
                result_.broken_by = all_[mine];
            }
            for (auto& f : verdict.findings) {
                std::pair const place{f.schedule.size(), mine};  // whichever thread was faster
                auto const [best, first] = places_.try_emplace(f.group, place);
                if (!first && place > best->second) continue;
                best->second = place;
                result_.findings[f.group] = std::move(f);
            }
        }
    }

    ConfigPtr config_;
    Asked const& asked_;
    std::vector<sim::Schedule> all_;
    std::mutex mutex_;
    std::size_t next_ = 0;
    std::map<std::string, std::pair<std::size_t, std::size_t>> places_;  // of each group's finding: how many faults, which schedule
    Rehearsed result_;
};

std::string steps_text(sim::Schedule const& schedule, Spec const& spec) {
    std::string text;
    for (std::size_t i = 0; i < schedule.size(); ++i) {
        auto const after = schedule[i].after / sim::ms;
        text += fmt::format("  {}. {}{}\n", i + 1, sim::describe(schedule[i], spec), i == 0 ? "" : after == 0 ? ", at the same time" : ", " + for_people(after) + " later");
    }
    return text;
}

std::string finding_text(sim::Finding const& f, Spec const& spec, Paint const& paint) {
    std::string const when = f.schedule.empty() ? "even without any fault" : f.schedule.size() == 1 ? "after one fault" : fmt::format("after {} faults", f.schedule.size());
    std::string text = paint(Tone::bad, fmt::format("{} stays offline {}, though {} could run it:", f.group, when, spec.nodes[at(f.healthy)].name)) + "\n" + steps_text(f.schedule, spec);
    return text + "  > " + wrapped(f.because, paint.width - 4, 4) + "\n";
}

JsonObject json(Rehearsed const& r, Spec const& spec) {
    JsonArray findings;
    for (auto const& [group, f] : r.findings) {
        JsonArray schedule;
        for (auto const& t : f.schedule) schedule.push_back(JsonObject{{"after_ms", t.after / sim::ms}, {"what", sim::describe(t, spec)}});
        findings.push_back(JsonObject{{"group", group}, {"healthy", spec.nodes[at(f.healthy)].name}, {"schedule", schedule}, {"because", f.because}});
    }
    return {{"schedules", r.schedules}, {"simulated_hours", JsonValue::encoded(fmt::format("{:.1f}", r.hours))}, {"findings", findings},
            {"third_vote", third_vote_word(third_vote_of(spec))}, {"promise", promise_of(third_vote_of(spec))}};
}

int rehearse(Options const& options, Asked const& asked) {
    auto config = std::make_shared<Config>();
    CheckedFile file = checked_file(asked.path);
    config->xml = std::move(file.xml);
    config->spec = std::move(file.spec);
    config->hash[0] = 1;
    Spec const& spec = config->spec;
    if (spec.groups.empty()) throw Stop{exit_refused, fmt::format("{} has no group: there is nothing to rehearse", asked.path)};
    Paint paint = stdout_paint();
    if (!paint.terminal) paint.width = 1000;
    catch_interrupts();
    auto const began = std::chrono::steady_clock::now();
    auto shown = began;
    bool const tell = paint.terminal && !options.json;
    Rehearsed const r = Work(config, asked).run([&](std::size_t done, std::size_t of) {
        auto const now = std::chrono::steady_clock::now();
        if (!tell || now - shown < std::chrono::milliseconds(200)) return;
        shown = now;
        std::printf("\r%zu of %zu fault scenarios ", done, of);
        std::fflush(stdout);
    });
    if (tell) std::fputs("\r\033[K", stdout);
    if (!r.broken.empty()) {
        throw Stop{exit_failed, fmt::format("the simulation found a violation of clusterd's own safety rules: {}\n{}This is a bug in clusterd, not an error in {}. Please report the bug, and include the file and --seed {}", r.broken,
                                            steps_text(r.broken_by, spec), asked.path, asked.seed)};
    }
    if (options.json) {
        print_json(json(r, spec));
    } else {
        ThirdVote const vote = third_vote_of(spec);
        fmt::print("{}\n", wrapped(fmt::format("Third vote: {}. {}", third_vote_name(vote), promise_of(vote)), paint.width, 0));
        for (auto const& [group, f] : r.findings) std::fputs((finding_text(f, spec, paint) + "\n").c_str(), stdout);
        auto const took = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began).count();
        std::string const looked = fmt::format("{} fault scenario{}, {:.1f} simulated hours in {}", r.schedules, r.schedules == 1 ? "" : "s", r.hours, for_people(took));
        if (!r.findings.empty()) std::printf("%s\n", looked.c_str());
        else std::printf("%s: %s\n", looked.c_str(), paint(Tone::good, "every group was online again within " + for_people(sim::patience(spec) / sim::ms) + " whenever a healthy node remained").c_str());
    }
    if (interrupted) throw Stop{exit_interrupted, fmt::format("interrupted: {} of {} fault scenarios were tested", r.schedules, asked.faults)};
    return r.findings.empty() ? exit_done : exit_failed;
}

}  // namespace

void add_rehearse(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const verb = app.add_subcommand("rehearse", "Test a configuration against thousands of simulated faults; works without a running clusterd and without root privileges");
    verb.footer("The simulation makes nodes, links, the quorum disk, networks and resources fail, alone and in combination. The report shows the shortest\nsequence of faults that leaves a group offline although a healthy node could run the group. The exit code is 1 if there is such a sequence.");
    auto const asked = std::make_shared<Asked>();
    verb.add_option("FILE", asked->path, "The XML file").required();
    verb.add_option("--faults", asked->faults, "The number of fault scenarios to test").capture_default_str().range(1, 10'000'000).type_name("N");
    verb.add_option("--seed", asked->seed, "The random seed. The same seed repeats the same scenarios").capture_default_str().type_name("N");
    verb.callback([&options, &chosen, asked] { chosen = [&options, asked] { return rehearse(options, *asked); }; });
}

}  // namespace clusterd::tool
