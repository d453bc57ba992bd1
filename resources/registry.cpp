// The driver and the readiness check of each resource type, as config/registry.inc lists them.
#include "config/types.hpp"
#include "resources/commands/fence_device.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/driver.hpp"

namespace clusterd {

#define RESOURCE_TYPE(descriptor, factory, readiness)      \
    DriverPtr factory(ResourceSpec const&, DriverContext); \
    void readiness(ReadinessCheck&);
#define HEALTH_CHECK(descriptor, factory)
#include "config/registry.inc"
#undef RESOURCE_TYPE

namespace {

// Where worker and host are of different versions: nothing of the type can be found out or done here.
class Unknown final : public Driver {
public:
    explicit Unknown(ResourceSpec const& r)
        : outcome_{ResourceState::unknown,
                   "resource " + r.name + ": this cluster-agent doesn't know type " + r.type +
                       "; install the same version of cluster-agent and clusterd",
                   false} {}
    DriverOutcome probe(Instant) override { return outcome_; }
    DriverOutcome start(Instant) override { return {ResourceState::failed, outcome_.message, false}; }
    DriverOutcome stop(Instant) override { return outcome_; }

private:
    DriverOutcome const outcome_;
};

struct Type {
    DriverPtr (*make)(ResourceSpec const&, DriverContext);
    void (*check_readiness)(ReadinessCheck&);
};
// In the same order as resource_types().
constexpr Type types[] = {
#define RESOURCE_TYPE(descriptor, factory, readiness) {factory, readiness},
#include "config/registry.inc"
#undef RESOURCE_TYPE
#undef HEALTH_CHECK
};

Type const* registered_type(ResourceSpec const& resource) {
    TypeInfo const* const info = find_type(resource.type);
    return info == nullptr ? nullptr : &types[info - resource_types().data()];
}

}  // namespace

void no_readiness_check(ReadinessCheck&) {}

void check_readiness_of_type(ReadinessCheck& check) {
    if (Type const* const type = registered_type(check.resource)) type->check_readiness(check);
}

DriverPtr make_driver(ResourceSpec const& resource, DriverContext context) {
    if (Type const* const type = registered_type(resource)) return type->make(resource, std::move(context));
    if (resource.type == "fence-device") return make_fence_device_driver(resource, std::move(context));  // <fence> is no resource type.
    return std::make_unique<Unknown>(resource);
}

}  // namespace clusterd
