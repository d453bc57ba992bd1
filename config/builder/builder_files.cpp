// See builder.hpp: the <files> elements of a group.
#include "config/builder/builder.hpp"
#include "config/file_sets.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

constexpr std::size_t most_file_sets = 64;

void refuse_files(ProblemList& problems, FilesSpec const& files, std::string_view attribute, std::string const& why) {
    problems.error(files.line, fmt::format("<files name={}>: attribute '{}': {}", quoted(files.name), attribute, why));
}

void check_files_reload(ProblemList& problems, FilesSpec const& files, GroupSpec const& group) {
    if (files.reload.empty()) return;
    auto const found = std::ranges::find(group.resources, files.reload, &ResourceSpec::name);
    if (found == group.resources.end())
        refuse_files(problems, files, "reload", fmt::format("the group {} has no resource {}", group.name, quoted(files.reload)));
    else if (found->type != "service" && found->type != "process" && found->type != "postgres" && found->type != "mariadb" &&
             found->type != "redis" && found->type != "file-share")
        refuse_files(problems, files, "reload",
                     fmt::format("<{}> cannot be reloaded; name a <service>, a <process> or a database", found->type));
}

void check_files_beside(ProblemList& problems, FilesSpec const& files, ResourceSpec const& resource) {
    bool const is_database = resource.traits.replicated;
    auto const attribute = resource.attributes.find(is_database ? "data" : "mount");
    if (attribute == resource.attributes.end()) return;
    std::string const directory = plain_path(attribute->second);
    bool const is_setting = is_database && !files.path.ends_with(".auto.conf") &&
                            (files.path.ends_with(".conf") || files.path.ends_with(".crt") || files.path.ends_with(".key"));
    if (!covers(files, directory) && (is_setting || !lies_within(files.path, directory))) return;
    refuse_files(problems, files, "path",
                 fmt::format("{} holds the data of {}, which {}; choose another path, or use 'exclude'", quoted(directory),
                             resource.name, is_database ? "the database replicates itself" : "moves with its group"));
}

}  // namespace

void SpecBuilder::files(Element const& source, GroupSpec& group) {
    ElementAttributes const given(source, {&element("files").attributes}, problems_);
    children(source, {});
    FilesSpec made{.name = given.text("name"),
                   .path = plain_path(given.text("path")),
                   .validate = given.text("validate"),
                   .reload = given.text("reload"),
                   .line = Line(source.GetLineNum())};
    claim(made.name, "set of files", given.line("name"), source.Name());
    if (auto const patterns = split_words(given.text("exclude")))
        made.exclude = *patterns;
    else
        refuse_files(problems_, made, "exclude", patterns.error());
    for (std::string& pattern : made.exclude) {
        pattern = plain_path(pattern);
        if (pattern.starts_with('/') || lies_within(pattern, ".."))
            refuse_files(problems_, made, "exclude", quoted(pattern) + " must be relative to 'path', such as local/* or *.bak");
    }
    if (made.path.empty()) return;
    if (made.path.find('*') != std::string::npos)
        refuse_files(problems_, made, "path", "patterns are not expanded; name the directory, and use 'exclude'");
    if (auto const objection = objection_to_path(made.path, made.exclude))
        refuse_files(problems_, made, "path", *objection + "; name only the service's own files, or use 'exclude'");
    group.files.push_back(std::move(made));
}

void SpecBuilder::check_files() {
    std::vector<FileSet> const sets = file_sets(spec_);
    if (sets.size() > most_file_sets)
        return problems_.error(sets[most_file_sets].files.line, fmt::format("too many <files>; the limit is {}", most_file_sets));
    for (GroupSpec const& group : spec_.groups) {
        for (FilesSpec const& own : group.files) check_files_reload(problems_, own, group);
        for (FileSet const& set : sets)
            for (ResourceSpec const& each : group.resources) check_files_beside(problems_, set.files, each);
    }
    for (std::size_t second = 0; second < sets.size(); ++second) {
        for (std::size_t first = 0; first < second; ++first) {
            FilesSpec const &earlier = sets[first].files, &later = sets[second].files;
            if (covers(earlier, later.path) || covers(later, earlier.path))
                refuse_files(problems_, later, "path",
                             fmt::format("it overlaps {} at {}; remove one of them, or use 'exclude'", quoted(earlier.name),
                                         at(earlier.line)));
        }
    }
}

}  // namespace clusterd
