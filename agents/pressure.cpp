// See pressure.hpp.
#include "agents/pressure.hpp"

#include "clusterd/platform/os/files.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <cstdlib>
#include <cstring>

namespace clusterd {
namespace {

struct Limits {
    int degraded, failed;  // 0: never
    Health of(double value) const {
        if (failed > 0 && value >= failed) return Health::failed;
        return degraded > 0 && value >= degraded ? Health::degraded : Health::ok;
    }
};

class Pressure final : public Agent {
public:
    explicit Pressure(HealthSpec const& health) {
        Attributes const attributes(health.attributes);
        of_ = attributes.text("of");
        limits_ = {attributes.number("degraded", 60), attributes.number("failed", 0)};
    }

    // /proc/pressure/cpu starts with: some avg10=0.12 avg60=0.08 avg300=0.02 total=12345 (Documentation/accounting/psi.rst)
    CheckOutcome check(Instant) override {
        std::string const path = "/proc/pressure/" + of_;
        auto const text = os::read_file(path, 4096);
        if (!text) return {Health::unknown, text.error() + "; the kernel must provide pressure stall information (boot option psi=1)"};
        char const* const avg = std::strstr(text->c_str(), "some avg10=");
        if (!avg) return {Health::unknown, path + ": the file has no avg10 value"};
        double const percent = std::strtod(avg + std::strlen("some avg10="), nullptr);
        return {limits_.of(percent), fmt::format("during {:.0f} % of the last 10 s, at least one process was waiting for {}", percent, of_ == "cpu" ? "a CPU" : of_ == "io" ? "a disk" : "memory")};
    }

private:
    std::string of_;
    Limits limits_{};
};

class Load final : public Agent {
public:
    explicit Load(HealthSpec const& health) {
        Attributes const attributes(health.attributes);
        limits_ = {attributes.number("degraded", 400), attributes.number("failed", 0)};
    }

    CheckOutcome check(Instant) override {
        double load = 0;
        long const cpus = sysconf(_SC_NPROCESSORS_ONLN);
        if (getloadavg(&load, 1) != 1 || cpus < 1) return {Health::unknown, "cannot read the load average"};
        double const percent = 100 * load / static_cast<double>(cpus);
        return {limits_.of(percent), fmt::format("load {:.2f} on {} CPUs, {:.0f} %", load, cpus, percent)};
    }

private:
    Limits limits_{};
};

}  // namespace

AgentPtr make_pressure_agent(HealthSpec const& health, ResourceSpec const&, GuardClient&, GuardEvents&) {
    return std::make_unique<Pressure>(health);
}
AgentPtr make_load_agent(HealthSpec const& health, ResourceSpec const&, GuardClient&, GuardEvents&) {
    return std::make_unique<Load>(health);
}

}  // namespace clusterd
