#include "clusterd/features/setup/command/importing/import_verb.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/command/importing/local_files.hpp"
#include "clusterd/features/setup/command/importing/running_pacemaker.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/commands/input_file.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/import/formats.hpp"
#include "config/import/statement.hpp"
#include "config/text/values.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <memory>

namespace clusterd::tool {
namespace {

using importing::Level;

struct ImportArguments {
    std::vector<std::string> files;
    std::vector<std::string> nodes;
    std::vector<std::string> variables;
    std::string secrets_directory;
    importing::ImportOptions options;
};

importing::NodeAddresses parse_node_argument(std::string const& text) {
    std::size_t const sign = text.find('=');
    importing::NodeAddresses node{text.substr(0, sign), {}};
    if (sign != std::string::npos) node.addresses = importing::split_at(text.substr(sign + 1), ",");
    auto const is_address = [](std::string const& address) { return static_cast<bool>(parse_address(address)); };
    if (check_name(node.name) || node.addresses.empty() || !std::all_of(node.addresses.begin(), node.addresses.end(), is_address))
        throw Stop{exit_usage, "--node " + text + ": a host name and a numeric address are expected, such as alpha=10.0.0.11"};
    return node;
}

// An option that can be repeated takes all following words, so a file after the last --node arrives as a node.
ImportArguments with_trailing_files(ImportArguments arguments) {
    auto const is_node = [](std::string const& word) { return word != "-" && access(word.c_str(), F_OK) != 0; };
    auto const files = std::stable_partition(arguments.nodes.begin(), arguments.nodes.end(), is_node);
    arguments.files.insert(arguments.files.begin(), files, arguments.nodes.end());
    arguments.nodes.erase(files, arguments.nodes.end());
    auto const more = std::stable_partition(arguments.variables.begin(), arguments.variables.end(), is_node);
    arguments.files.insert(arguments.files.begin(), more, arguments.variables.end());
    arguments.variables.erase(more, arguments.variables.end());
    return arguments;
}

importing::ImportOptions checked_import_options(ImportArguments const& arguments) {
    importing::ImportOptions options = arguments.options;
    for (std::string const& node : arguments.nodes) options.nodes.push_back(parse_node_argument(node));
    for (std::string const& variable : arguments.variables) {
        std::size_t const sign = variable.find('=');
        if (sign == 0 || sign == std::string::npos)
            throw Stop{exit_usage, "--set " + variable + ": a name and a value are expected, such as VIP=10.0.0.100"};
        options.variables[variable.substr(0, sign)] = variable.substr(sign + 1);
    }
    if (options.nodes.size() > 2)
        throw Stop{exit_usage, "a cluster has two nodes. For several links, write --node NAME=ADDRESS,ADDRESS"};
    if (options.nodes.size() == 2 && options.nodes[0].name == options.nodes[1].name)
        throw Stop{exit_usage,
                   "--node names " + options.nodes[0].name + " twice. For several links, write --node NAME=ADDRESS,ADDRESS"};
    if (!options.gateway.empty() && !parse_address(options.gateway))
        throw Stop{exit_usage, "--gateway " + options.gateway + ": a numeric address is expected"};
    if (!arguments.secrets_directory.empty()) options.secrets_directory = std::filesystem::absolute(arguments.secrets_directory);
    return options;
}

importing::InputFile read_import_input(std::string const& path) {
    std::error_code ignored;
    if (std::filesystem::is_directory(path, ignored))
        throw Stop{exit_failed, path + " is a directory. Name the configuration file"};
    return {input_name(path), read_input(path)};
}

// An existing file is never replaced, because a running cluster could be using the secret in that file.
void write_secret_file(std::string const& path, std::string const& content) {
    struct stat existing{};
    if (lstat(path.c_str(), &existing) == 0) {
        auto const present = os::read_file(path, importing::max_input_bytes);
        if (S_ISREG(existing.st_mode) && (existing.st_mode & 0077) == 0 && present && *present == content) return;
        throw Stop{exit_failed, path + " exists with another content or mode. Rename the file, or use --secrets DIRECTORY"};
    }
    UniqueFd const file{open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
    if (!file || fchmod(file.get(), 0600) != 0 || !os::write_all(file.get(), content) || fsync(file.get()) != 0)
        throw Stop{exit_failed, "the secret file " + path + " cannot be written: " + errno_text() + ". Use --secrets DIRECTORY"};
}

// Returns the paths of the files.
std::vector<std::string> write_secret_files(importing::Imported const& imported, ImportArguments const& arguments) {
    std::string const directory = arguments.secrets_directory.empty() ? "clusterd-secrets" : arguments.secrets_directory;
    std::vector<std::string> paths;
    for (importing::SecretFile const& secret : imported.secrets) {
        if (mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST)
            throw Stop{exit_failed,
                       "the directory " + directory + " cannot be created: " + errno_text() + ". Use --secrets DIRECTORY"};
        write_secret_file(paths.emplace_back(directory + "/" + secret.name), secret.content);
    }
    return paths;
}

void print_import_json(importing::Imported const& imported, std::vector<std::string> const& secret_files) {
    JsonArray findings;
    for (auto const& finding : imported.findings)
        findings.push_back(JsonObject{{"file", finding.place.file},
                                      {"line", finding.place.line},
                                      {"level", level_name(finding.level)},
                                      {"message", finding.message}});
    print_json({{"valid", imported.worst() < Level::error},
                {"equivalent", imported.worst() < Level::differs},
                {"configuration", imported.xml},
                {"findings", findings},
                {"secret_files", secret_files}});
}

// The most important findings come last, so that they are still on the screen.
void print_import_findings(std::vector<importing::Finding> findings) {
    std::stable_sort(findings.begin(), findings.end(), [](auto const& one, auto const& other) { return one.level < other.level; });
    std::string text;
    for (importing::Finding const& finding : findings) {
        std::string const line = finding.place.line > 0 ? ":" + std::to_string(finding.place.line) : "";
        text +=
            escape_controls(finding.place.file + line + ": " + level_name(finding.level) + ": " + finding.message, Escaping::line);
        text += '\n';
    }
    fmt::print(stderr, "{}", text);
}

int finish_import(Result<importing::Imported> const& imported, ImportArguments const& arguments, Options const& options) {
    if (!imported) throw Stop{exit_failed, imported.error()};
    std::vector<std::string> const secret_files = write_secret_files(*imported, arguments);
    int const differs = imported->worst() == Level::differs ? exit_import_differs : exit_done;
    int const code = imported->worst() == Level::error ? exit_failed : differs;
    if (options.json) {
        print_import_json(*imported, secret_files);
        return code;
    }
    print_exactly(imported->xml);
    std::fflush(stdout);
    print_import_findings(imported->findings);
    for (std::string const& path : secret_files) {
        fmt::print(stderr, "Wrote the secret file {}. Install it in {} on both nodes, owned by root with mode 0600.\n", path,
                   checked_import_options(arguments).secrets_directory);
    }
    fmt::print(stderr, "{}\n",
               code == exit_done ? "The import found no difference in behaviour. Next, run 'clusterctl check' on the result."
               : code == exit_failed
                   ? "The result is not usable yet. Correct each 'error' above, and import again."
                   : "The result is valid, but would behave differently. Read each 'differs' above before you use it.");
    return code;
}

enum class Manager : std::uint8_t { any, keepalived, pacemaker };

Manager recognised_manager(importing::InputFile const& file) {
    auto const format = importing::recognise_format(file);
    if (!format) throw Stop{exit_failed, format.error()};
    if (*format == importing::Format::unknown)
        throw Stop{exit_failed, file.path +
                                    ": the format is not recognised. The import reads keepalived.conf, Pacemaker's CIB, pcs and "
                                    "crm commands, and the output of 'pcs config' and 'crm configure show'"};
    return *format == importing::Format::keepalived ? Manager::keepalived : Manager::pacemaker;
}

int import_files(Manager manager, ImportArguments const& arguments, Options const& options) {
    importing::ImportOptions import_options = checked_import_options(arguments);
    if (arguments.files.empty() && manager != Manager::pacemaker)
        throw Stop{exit_usage,
                   "FILE is missing. Usage: clusterctl import FILE. For a running Pacemaker, use 'clusterctl import pacemaker'"};
    if (arguments.files.size() > 2)
        throw Stop{exit_usage, "give one file, or one file for each of the two nodes. Included files are read automatically"};
    std::vector<importing::InputFile> files;
    for (std::string const& path : arguments.files) files.push_back(read_import_input(path));
    if (manager == Manager::any) manager = recognised_manager(files[0]);
    if (manager == Manager::keepalived)
        return finish_import(importing::import_keepalived(files, import_options, local_files()), arguments, options);
    if (files.size() > 1) throw Stop{exit_usage, "give one file, because both nodes have the same CIB"};
    if (files.empty()) files.push_back(query_cib());
    if (arguments.files.empty() && import_options.nodes.empty()) {
        if (auto const nodes = query_corosync_nodes(); nodes.size() == 2) import_options.nodes = nodes;
    }
    return finish_import(importing::import_pacemaker(files[0], import_options), arguments, options);
}

void add_import_options(Syntax const& verb, ImportArguments& arguments) {
    importing::ImportOptions& options = arguments.options;
    verb.add_option("--node", arguments.nodes, "A node's host name and its own address. Separate several addresses with commas")
        .type_name("NAME=ADDRESS");
    Argument const gateway =
        verb.add_option("--gateway", options.gateway, "Use this router as the third vote").type_name("ADDRESS");
    Argument const witness =
        verb.add_option("--witness", options.witness, "Use this witness as the third vote").type_name("URL").excludes(gateway);
    verb.add_option("--quorum-disk", options.quorum_disk, "Use this shared disk as the third vote")
        .type_name("PATH")
        .excludes(gateway)
        .excludes(witness);
    verb.add_option("--cluster", options.cluster_name, "The cluster's name").type_name("NAME");
    verb.add_option("--set", arguments.variables, "The value of a variable in a script of pcs or crm commands")
        .type_name("NAME=VALUE");
    verb.add_option("--secrets", arguments.secrets_directory,
                    "The directory for secret files. By default, the files are written to ./clusterd-secrets, and the "
                    "configuration expects them in /etc/clusterd/secrets")
        .type_name("PATH");
    verb.add_flag("--without-groups", options.without_groups, "Print only the nodes and the third vote, to start a cut-over");
    verb.footer(
        "The configuration goes to standard output. Everything that is not translated is listed on standard error.\n"
        "Exit code: 0 if the behaviour is the same, 6 if it would differ, and 1 if there is no valid result.");
}

}  // namespace

void add_import(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const arguments = std::make_shared<ImportArguments>();
    Syntax const import_verb =
        app.add_subcommand("import", "Translate a keepalived or Pacemaker configuration, and print the result");
    import_verb
        .add_option("FILE", arguments->files,
                    "The configuration, whose format is recognised. For keepalived, give both nodes' files")
        .type_name("FILE");
    add_import_options(import_verb, *arguments);
    import_verb.callback([&options, &chosen, arguments, import_verb] {
        if (import_verb.has_subcommand()) return;
        chosen = [&options, arguments] { return import_files(Manager::any, with_trailing_files(*arguments), options); };
    });

    Syntax const keepalived =
        import_verb.add_subcommand("keepalived", "Translate one node's keepalived.conf, or the files of both nodes");
    keepalived.add_option("FILE", arguments->files, "The files, in the order of the --node options").required().type_name("FILE");
    add_import_options(keepalived, *arguments);
    keepalived.callback([&options, &chosen, arguments] {
        chosen = [&options, arguments] { return import_files(Manager::keepalived, with_trailing_files(*arguments), options); };
    });

    Syntax const pacemaker = import_verb.add_subcommand("pacemaker", "Translate a Pacemaker configuration");
    pacemaker
        .add_option("FILE", arguments->files,
                    "A CIB, pcs commands, or the output of 'pcs config' or 'crm configure show' (default: the running cluster)")
        .expected(0, 1)
        .type_name("FILE");
    add_import_options(pacemaker, *arguments);
    pacemaker.callback([&options, &chosen, arguments] {
        chosen = [&options, arguments] { return import_files(Manager::pacemaker, with_trailing_files(*arguments), options); };
    });
}

}  // namespace clusterd::tool
