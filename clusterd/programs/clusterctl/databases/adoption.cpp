#include "clusterd/programs/clusterctl/databases/adoption.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/commands/apply_precautions.hpp"
#include "clusterd/programs/clusterctl/commands/share_credentials.hpp"
#include "clusterd/programs/clusterctl/compare/compare_verb.hpp"
#include "clusterd/programs/clusterctl/databases/adoption_survey.hpp"
#include "clusterd/programs/clusterctl/databases/database_files.hpp"
#include "clusterd/programs/clusterctl/databases/first_primary.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "clusterd/wire/api.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <utility>

namespace clusterd::tool {
namespace {

std::optional<ResourceSpec> resource_of_server(Spec const& spec, PackagedDatabase const& server) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.type == server.type && Attributes(resource.attributes).text("port") == server.port) return resource;
    return std::nullopt;
}

void create_database_secret(std::string const& path) {
    if (::access(path.c_str(), F_OK) == 0) return;
    std::array<std::uint8_t, 20> bytes{};
    randombytes_buf(bytes.data(), bytes.size());
    ::mkdir(path.substr(0, path.rfind('/')).c_str(), 0700);
    // The prefix satisfies a server's rules for passwords.
    setup::value_or_stop(os::replace_file(path, "Db-" + hex_text(bytes) + "\n"));
}

// A server that is not a packaged one is added with the user's attributes alone.
void require_complete_description(AdoptionWish const& wish) {
    if (wish.unit.empty() && (wish.type == "redis" || wish.attributes.contains("password-file"))) return;
    throw Stop{
        exit_refused,
        fmt::format("no packaged server matches the command. Check the name and the options, and that the server is installed. For "
                    "another layout, run 'clusterctl add database {}' with --data and --password-file",
                    wish.type)};
}

// The resource exists, but no copy has been chosen.
void resume_adoption(DatabasePair const& pair, AdoptionPlan const& plan, ResourceSpec const& resource, AdoptionWish const& wish) {
    pair.confirm(
        {fmt::format("Restart the server on {} as the primary of the existing resource {}.", plan.primary, resource.name)});
    if (plan.server.root_is_denied)
        pair.perform(plan.primary, {DatabaseStep::admit, plan.server, wish.root_password, resource.attributes.at("password-file")});
    make_first_primary(pair, plan, resource.name);
}

class DatabaseAdoption {
public:
    DatabaseAdoption(DatabasePair const& pair, AdoptionOrder order, AdoptionPlan plan)
        : pair_(pair),
          order_(std::move(order)),
          plan_(std::move(plan)),
          active_(pair.configuration()),
          original_(without_staged_files(active_)) {}

    // Returns the resource, or nothing after a dry run.
    std::optional<ResourceSpec> add() {
        if (order_.with_files) copy_ = plan_database_files(pair_, plan_, original_.spec);
        order_.addition = completed_addition(order_.addition, plan_, copy_);
        editing::Edit const edit =
            setup::value_or_stop(editing::with_addition(original_.xml, original_.spec, order_.addition), exit_refused);
        CheckedFile const proposed = checked_text(edit.xml, "the new configuration", MachineChecks::skipped);
        std::optional<ResourceSpec> resource = resource_of_server(proposed.spec, plan_.server);
        if (!resource) throw Stop{exit_refused, "a resource with another port already has this server. Use 'clusterctl edit'"};
        if (!order_.is_confirmed) present(edit, proposed);
        if (order_.dry_run) return std::nullopt;
        catch_interrupts();
        try {
            prepare(proposed, *resource);
            require_startable(proposed, resource->name, plan_.replica);
            pair_.activate(active_.xml, proposed.xml);
            make_first_primary(pair_, plan_, resource->name);
        } catch (Stop& stop) {
            interrupted = false;
            stop.result.clear();
            stop.message = fmt::format("{}.\n{}", trim_end(stop.message, ". "), undo(*resource, proposed.xml));
            throw;
        }
        return resource;
    }

private:
    void present(editing::Edit const& edit, CheckedFile const& proposed) const {
        setup::Dialog const& dialog = pair_.dialog;
        dialog.print("New lines in the configuration:\n\n");
        for (std::string const& line : edit.added)
            dialog.print(fmt::format("  {}{}\n", line.starts_with('\t') ? "  " : "", trim(line)));
        dialog.print("\n");
        for (auto const* const notes : {&edit.notes, &copy_.notes})
            for (std::string const& note : *notes) dialog.say(note, "Note: ");
        for (std::string const& warning : plan_.server.warnings) dialog.say(warning, "Warning: ", Tone::warn);
        std::vector<std::string> const steps = describe_adoption(plan_, copy_);
        if (!order_.dry_run) return pair_.confirm(steps);
        pair_.list(steps);
        dialog.say("This was a dry run. Nothing was changed.");
        if (pair_.options.json)
            fmt::print("{{\"xml\":{},{}\n", json_text(proposed.xml), with_preflight(change_json(active_, proposed), {}).substr(1));
    }

    void require_startable(CheckedFile const& proposed, std::string const& name, std::string const& where) const {
        Preflight const preflight = ask_both_nodes(pair_.options, {active_.xml, active_.spec}, {proposed.xml, proposed.spec});
        for (PreflightOfNode const& node : preflight.nodes) {
            auto const problem = std::ranges::find(node.problems, name, &Finding::resource);
            if (node.node != where || problem == node.problems.end()) continue;
            throw Stop{exit_refused, fmt::format("{} could not start {}: {}{}", node.node, name, problem->message,
                                                 problem->next.empty() ? "" : "; " + problem->next)};
        }
    }

    void prepare(CheckedFile const& proposed, ResourceSpec const& resource) {
        std::string const password_file = Attributes(resource.attributes).text("password-file");
        if (!order_.wish.attributes.contains("password-file")) create_database_secret(password_file);
        share_credentials(pair_.options, credential_files(proposed.spec, proposed.telling),
                          credential_files(active_.spec, active_.telling));
        require_startable(proposed, resource.name, plan_.primary);
        if (plan_.server.root_is_denied)
            pair_.perform(plan_.primary, {DatabaseStep::admit, plan_.server, order_.wish.root_password, password_file});
        pair_.dialog.say("Preparing " + plan_.replica);
        touched_replica_ = true;
        if (plan_.displaced) pair_.perform(plan_.replica, {DatabaseStep::stop, *plan_.displaced});
        if (plan_.sets_data_aside()) pair_.perform(plan_.replica, {DatabaseStep::set_aside, *plan_.displaced});
        pair_.perform(plan_.replica, {DatabaseStep::make_room, plan_.server});
        if (copy_.replaced.empty() && copy_.added.empty() && copy_.removed.empty()) return;
        CheckedFile staged = with_staged_files(original_, proposed.spec, plan_.primary);
        std::string const base = std::exchange(active_, std::move(staged)).xml;
        pair_.activate(base, active_.xml);
        push_staged_files(pair_, active_.spec, plan_);
    }

    // Returns sentences about the state in which the database is left.
    std::string undo(ResourceSpec const& resource, std::string const& proposed) const {
        try {
            Status const status = pair_.status();
            NodeIndex const node = find_node(original_.spec, plan_.primary).value();
            auto const found = status.replicated.find(resource.name);
            bool const chosen = found != status.replicated.end() && found->second.last_primary;
            std::string const active = pair_.configuration().xml;
            if (chosen &&
                (found->second.last_primary != node || !found->second.copies[at(node)].state.cannot_start || active != proposed))
                return "The database belongs to the cluster. 'clusterctl status' shows its state.";
            if (active != original_.xml && (active == proposed || active == active_.xml)) pair_.activate(active, original_.xml);
            if (chosen) pair_.perform(plan_.primary, pair_.release_request(node, plan_.server, resource));
            return fmt::format("The database was not adopted, and {} on {} {}.{}", plan_.server.unit, plan_.primary,
                               chosen ? "runs again" : "was not interrupted",
                               touched_replica_ ? " The server on " + plan_.replica + " is stopped." : "");
        } catch (Stop const& stop) {
            return "The adoption could not be undone: " + stop.message;
        }
    }

    DatabasePair const& pair_;
    AdoptionOrder order_;
    AdoptionPlan const plan_;
    CheckedFile active_;
    CheckedFile const original_;
    machine::FirstCopy copy_;
    bool touched_replica_ = false;
};

}  // namespace

std::optional<int> adopt_database(Options const& options, AdoptionOrder& order) {
    // A rollback after --confirm would leave the adopted server stopped.
    if (order.wish.type.empty() || !is_root_on_a_node(options) || !order.choices.confirm.empty()) return std::nullopt;
    DatabasePair const pair(options, order.choices);
    if (!pair.manages_packaged_servers("")) return std::nullopt;
    Status const status = pair.status();
    std::array const nodes{status.nodes[at(status.self)].name, status.nodes[at(other(status.self))].name};
    if (!pair.manages_packaged_servers(nodes[1])) {
        pair.dialog.say(nodes[1] + " is down or has an older clusterd, so no running server can be adopted.", "Note: ");
        return std::nullopt;
    }
    order.wish.attributes = {order.addition.attributes.begin(), order.addition.attributes.end()};
    auto const ask = [&pair](std::string const& node, DatabaseRequest const& request) { return pair.perform(node, request); };
    std::optional<AdoptionPlan> const plan = survey_databases(order.wish, nodes, ask);
    if (!plan) {
        require_complete_description(order.wish);
        return std::nullopt;
    }
    std::optional<ResourceSpec> resource = resource_of_server(pair.configuration().spec, plan->server);
    if (resource && (order.dry_run || status.replicated.at(resource->name).last_primary)) {
        order.addition.subject = resource->type;
        if (!order.wish.attributes.contains("port")) order.addition.attributes.emplace_back("port", plan->server.port);
        return std::nullopt;
    }
    require_adoptable(*plan, order.wish, ask, pair.dialog);
    if (resource) {
        resume_adoption(pair, *plan, *resource, order.wish);
    } else {
        resource = DatabaseAdoption(pair, order, *plan).add();
    }
    if (!resource) return exit_done;
    // The units are blocked only while the resource exists. Without it, each node would boot with a server of its own.
    for (std::string const& node : nodes) pair.perform(node, {DatabaseStep::retire, plan->server});
    if (!options.no_wait) await_first_replica(pair, resource->name);
    if (options.silent) return exit_done;
    std::string const& address = order.addition.address;
    return pair.finish(fmt::format("{} has its primary on {}, and the replica on {} is {}.{}", resource->name, plan->primary,
                                   plan->replica, options.no_wait ? "being built" : "current",
                                   address.empty() ? "" : " Point the clients to " + address.substr(0, address.find('/')) + "."));
}

}  // namespace clusterd::tool
