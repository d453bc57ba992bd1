#include "clusterd/features/databases/command/adoption.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/encrypted_places.hpp"
#include "clusterd/features/databases/command/adoption_audit.hpp"
#include "clusterd/features/databases/command/data_offer.hpp"
#include "clusterd/features/databases/command/database_files.hpp"
#include "clusterd/features/databases/machine/steps.hpp"
#include "clusterd/features/databases/model/first_primary.hpp"
#include "clusterd/features/protect/model/unfinished.hpp"
#include "clusterd/features/standby/command/closed_ports.hpp"
#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/features/tunnel/command/encryption_check.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/commands/apply_precautions.hpp"
#include "clusterd/programs/clusterctl/commands/share_credentials.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "clusterd/programs/clusterctl/text/verdict_text.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>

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
void require_complete_description(AdoptionOptions const& desired) {
    if (desired.unit.empty() && (desired.type == "redis" || desired.attributes.contains("password-file"))) return;
    throw Stop{
        exit_refused,
        fmt::format("no packaged server matches the command. Check the name and the options, and that the server is installed. For "
                    "another layout, run 'clusterctl add database {}' with --data and --password-file",
                    desired.type)};
}

void require_startable(Options const& options, CheckedFile const& active, CheckedFile const& proposed, std::string const& name,
                       std::string const& where) {
    for (PreflightOfNode const& node : ask_both_nodes(options, {active.xml, active.spec}, {proposed.xml, proposed.spec}).nodes)
        for (Finding const& problem : node.problems)
            if (node.node == where && problem.resource == name)
                throw Stop{exit_refused, fmt::format("{} could not start {}: {}{}", where, name, problem.message,
                                                     problem.next.empty() ? "" : "; " + problem.next)};
}

class AdoptionCommand {
public:
    AdoptionCommand(Options const& options, DaemonPair& pair, AdoptionOrder& order)
        : options_(options), order_(order), pair_(pair) {
        order_.desired.attributes = {order_.addition.attributes.begin(), order_.addition.attributes.end()};
    }

    std::optional<int> run() {
        std::array const nodes{pair_.nodes[0]->name, pair_.nodes[1]->name};
        if (!manages_packaged_servers(pair_, nodes[0])) return std::nullopt;
        if (!manages_packaged_servers(pair_, nodes[1])) {
            pair_.dialog.say(nodes[1] + " is down, so no running server can be adopted.", "Note: ");
            return std::nullopt;
        }
        AdoptionOptions const& desired = order_.desired;
        if (auto const ended = settle_addition(pair_, order_.dry_run); ended && ended->kind == "add database") {
            auto const adoption = procedures::unpack<procedures::DatabaseAdoption>(ended->plan);
            bool const is_same = adoption.adopted.server.type == desired.type && is_wanted_server(adoption.adopted.server, desired);
            if (is_same && is_configured(pair_, adoption.resource)) return finish(adoption, await_first_primary(pair_, adoption));
        }
        pair_.require_revision(order_.choices.revision);
        std::optional<PlannedAdoption> const planned = prepare();
        if (!planned) return std::nullopt;
        if (!order_.dry_run) return perform(planned->adoption, planned->procedure);
        return pair_.finish_dry_run(planned->procedure, JsonObject{{"xml", planned->proposed}}.add_all(changes_));
    }

    std::optional<PlannedAdoption> prepare() {
        std::array const nodes{pair_.nodes[0]->name, pair_.nodes[1]->name};
        AdoptionOptions& desired = order_.desired;
        AskAboutDatabase const ask = ask_through(pair_);
        std::optional<AdoptionPlan> plan = survey_databases(desired, nodes, ask);
        auto const on_mirror = [this](AdoptionPlan const& refused) {
            return mirror_command_for(refused.server, order_.addition.address);
        };
        if (!plan) {
            refuse_mysql(desired, nodes, ask, on_mirror);
            require_complete_description(desired);
            return std::nullopt;
        }
        Status const status = pair_.nodes[0]->status();
        CheckedFile const active = parsed_configuration(pair_.nodes[0]->configuration());
        std::optional<ResourceSpec> const resource = resource_of_server(active.spec, plan->server);
        if (resource && (order_.dry_run || status.replicated.at(resource->name).last_primary)) {
            accept_adopted(plan->server);
            return std::nullopt;
        }
        if (!resource) refuse_old_server(*plan, on_mirror);
        require_adoptable(*plan, desired, ask, pair_.dialog);
        if (!resource) return add(*plan, active, status.origin.revision);
        audit(*plan, {});
        warn(*plan);
        procedures::DatabaseAdoption const adoption = adoption_of(*plan, *resource, active.spec);
        procedures::Procedure const procedure = adoption_procedure(adoption, {.root_password = desired.root_password});
        pair_.dialog.print("The resource " + resource->name + " exists. The remaining steps are:\n");
        pair_.list(changes_of(procedure));
        if (!order_.is_confirmed) pair_.confirm();
        return PlannedAdoption{adoption, procedure, active.xml};
    }

private:
    // A command without a journal may have ended before it disabled the units.
    void accept_adopted(PackagedDatabase const& server) {
        order_.addition.subject = server.type;
        if (!order_.desired.attributes.contains("port")) order_.addition.attributes.emplace_back("port", server.port);
        if (order_.dry_run) return;
        for (auto const& node : pair_.nodes)
            if (auto const failure = pair_.attempt([&] { node->perform(procedures::RetireDatabase{server}); }))
                pair_.warn(failure->message);
    }

    procedures::DatabaseAdoption adoption_of(AdoptionPlan const& plan, ResourceSpec const& resource, Spec const& spec) const {
        return {.primary = plan.primary,
                .replica = plan.replica,
                .resource = resource.name,
                .adopted = release_of(plan.server, resource, spec, plan.primary),
                .timeout = options_.timeout};
    }

    void audit(AdoptionPlan& plan, machine::FirstCopy const& copy) const {
        audit_adoption(plan, order_.desired, ask_through(pair_),
                       scope_of_adoption(plan, copy, order_.with_files, mirror_command_for(plan.server, order_.addition.address)));
    }

    void warn(AdoptionPlan const& plan) const {
        for (std::string const& warning : plan.warnings) pair_.dialog.say(warning, "Warning: ", Tone::warn);
    }

    bool joins_application(AdoptionPlan const& plan, CheckedFile const& file) const {
        auto const edit = editing::with_addition(file.xml, file.spec, completed_addition(order_.addition, plan, {}));
        GroupSpec const* const group = edit ? find_group(file.spec, edit->group) : nullptr;
        return group != nullptr && has_application(*group);
    }

    void check_privacy(AdoptionPlan& plan, Spec const& present, Spec const& planned, GroupSpec const& group) const {
        DataPassages passages = new_passages(present, planned, group);
        passages.push_back({plan.server.data, {}, {plan.server.data}});
        require_encrypted_places(pair_, plan.primary, passages);
        plan.warnings.append_range(require_closed_ports(pair_, plan.primary, new_ports(present, planned)));
    }

    PlannedAdoption add(AdoptionPlan& plan, CheckedFile const& active, std::uint64_t revision) {
        CheckedFile const original = parsed_configuration(procedures::without_staging_group(active.xml));
        machine::FirstCopy const copy = order_.with_files ? plan_database_files(pair_, plan, original.spec) : machine::FirstCopy();
        if (order_.addition.address.empty() && joins_application(plan, original)) order_.desired.publishes = false;
        audit(plan, copy);
        editing::Edit const edit = procedures::value_or_stop(
            editing::with_addition(original.xml, original.spec, completed_addition(order_.addition, plan, copy)), exit_refused);
        CheckedFile const proposed = checked_text(edit.xml, "the new configuration", MachineChecks::skipped);
        std::optional<ResourceSpec> const resource = resource_of_server(proposed.spec, plan.server);
        if (!resource) throw Stop{exit_refused, "a resource with another port already has this server. Use 'clusterctl edit'"};
        require_encryption(pair_, proposed.spec,
                           {.link = static_cast<std::uint16_t>(Attributes(resource->attributes).number("link", 1) - 1)});
        if (!order_.is_confirmed)
            check_privacy(plan, original.spec, proposed.spec, *find_by_name(proposed.spec, resource->name).group);
        // Another host's address is refused before the server is touched.
        if (!order_.addition.address.empty())
            ask_both_nodes(pair_.options, {active.xml, active.spec}, {proposed.xml, proposed.spec});

        procedures::DatabaseAdoption adoption = adoption_of(plan, *resource, proposed.spec);
        adoption.revision = revision;
        adoption.proposed = procedures::configuration_digest(proposed.xml);
        adoption.copies_files = !copy.replaced.empty() || !copy.added.empty() || !copy.removed.empty();
        procedures::AdoptionMeans means = means_of(plan, copy, machine::name_for_old_data(plan.server.data));
        means.root_password = order_.desired.root_password;
        means.active = active.xml;
        means.proposed = proposed.xml;
        if (adoption.copies_files) {
            CheckedFile const staged = with_staged_files(original, proposed.spec, plan.primary);
            means.staged = staged.xml;
            means.staged_sets = std::ranges::find(staged.spec.groups, procedures::staging_group, &GroupSpec::name)->files;
        }
        means.require_startable = [&options = pair_.options, adoption, active, proposed,
                                   needs_secret = !order_.desired.attributes.contains("password-file")](std::string const& node) {
            if (needs_secret) create_database_secret(adoption.adopted.password_file);
            share_credentials(options, credential_files(proposed.spec, proposed.telling),
                              credential_files(active.spec, active.telling));
            require_startable(options, active, proposed, adoption.resource, node);
        };
        procedures::Procedure const procedure = adoption_procedure(adoption, means);
        if (!order_.is_confirmed)
            present(edit, copy, plan, procedure, changed_verdicts_text(active.spec, proposed.spec, {}, stdout_paint()));
        if (order_.dry_run) changes_ = with_preflight(change_json(active, proposed), {});
        return {adoption, procedure, proposed.xml};
    }

    void present(editing::Edit const& edit, machine::FirstCopy const& copy, AdoptionPlan const& plan,
                 procedures::Procedure const& procedure, std::string const& verdict) const {
        setup::Dialog const& dialog = pair_.dialog;
        dialog.print("New lines in the configuration:\n\n");
        for (std::string const& line : edit.added)
            dialog.print(fmt::format("  {}{}\n", line.starts_with('\t') ? "  " : "", trim(line)));
        dialog.print("\n");
        for (auto const* const notes : {&edit.notes, &copy.notes})
            for (std::string const& note : *notes) dialog.say(note, "Note: ");
        warn(plan);
        dialog.print(verdict + "The steps are:\n");
        pair_.list(changes_of(procedure));
        if (!order_.dry_run) pair_.confirm();
    }

    int perform(procedures::DatabaseAdoption const& adoption, procedures::Procedure const& procedure) {
        run_procedure(pair_, procedure);
        pair_.unlock();
        if (await_first_primary(pair_, adoption) != adoption.primary)
            throw Stop{exit_failed, "the cluster has chosen the copy on " + adoption.replica + " instead. See 'clusterctl status'"};
        return finish(adoption, adoption.primary);
    }

    int finish(procedures::DatabaseAdoption const& adoption, std::string const& primary) {
        pair_.unlock();
        if (!options_.no_wait) await_first_replica(pair_, adoption);
        if (options_.silent) return exit_done;
        Spec const spec = parsed_configuration(pair_.nodes[0]->configuration()).spec;
        ResourceSpec const* const database = find_by_name(spec, adoption.resource).resource;
        std::string const& address = order_.addition.address;
        std::string const to_clients = database == nullptr || is_reached_at_group(*database)
                                           ? " Point the clients to " + address.substr(0, address.find('/')) + "."
                                           : " " + reach_in_words(Attributes(database->attributes).text("reach"));
        return pair_.finish(fmt::format("{} has its primary on {}, and the replica on {} is {}.{}", adoption.resource, primary,
                                        primary == adoption.primary ? adoption.replica : adoption.primary,
                                        options_.no_wait ? "being built" : "current", address.empty() ? "" : to_clients));
    }

    Options const& options_;
    AdoptionOrder& order_;
    DaemonPair& pair_;
    JsonObject changes_;  // For a dry run.
};

}  // namespace

std::optional<int> adopt_database(Options const& options, AdoptionOrder& order) {
    // A rollback could not take back the steps that prepare the other node.
    if (order.desired.type.empty() || !is_root_on_a_node(options) || !order.choices.confirm.empty()) return std::nullopt;
    DaemonPair pair(options, order.choices.yes);
    return AdoptionCommand(options, pair, order).run();
}

std::optional<PlannedAdoption> plan_confirmed_adoption(DaemonPair& pair, AdoptionOrder order) {
    order.is_confirmed = true;
    return AdoptionCommand(pair.options, pair, order).prepare();
}

void add_regular_comparison(Options const& options, std::string const& xml, Spec const& spec, editing::Addition& addition) {
    auto const is_given = [](auto const& attribute) { return attribute.first == "compare-every"; };
    auto const edit = editing::with_addition(xml, spec, addition);
    if (!edit || edit->xml == xml || std::ranges::any_of(addition.attributes, is_given)) return;
    // The audit and the attribute came with the same version.
    Daemon daemon(options.socket);
    for (NodeSpec const& node : spec.nodes)
        if (!try_duty(daemon, "audit/exists", "{}", node.name).ok()) return;
    addition.attributes.emplace_back("compare-every", "1d");
}

}  // namespace clusterd::tool
