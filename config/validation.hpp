// What the validation hooks of a descriptor (types.hpp) work with. When a hook runs, the kind and range of each attribute have
// been checked already. An attribute with an invalid value has been reported, and counts as not given.
#pragma once

#include "config/builder/reader.hpp"

#include <map>
#include <string>
#include <utility>

namespace clusterd {

// The start tag by which messages name a resource: <disk name="data">.
std::string tag_of(ResourceSpec const& resource);

// The state of validating one file: its problems, and the values that only one resource may use.
class Validation {
public:
    // An element that uses a value.
    struct User {
        std::string tag;
        int line = 0;
    };

    Validation(std::string file_name, ProblemList& problems) : file_name_(std::move(file_name)), problems_(problems) {}

    ProblemList& problems() { return problems_; }
    // These report a problem at the resource's line, after its tag.
    void error(ResourceSpec const& resource, std::string const& text);
    void warning(ResourceSpec const& resource, std::string const& text);
    // "cluster.xml:12"
    std::string place(int line) const { return file_name_ + ":" + std::to_string(line); }

    // Reports an error if an earlier call had the same `key`. The key starts with a word that keeps it apart from those of other
    // rules, as in "mount /srv". `subject` names the value in the message, as in `the mount point "/srv"`.
    void require_unique(std::string const& key, std::string const& subject, User const& user);

    // A hook can leave a note for a hook that runs later.
    void note(std::string const& key) { users_.emplace(key, User{}); }
    bool noted(std::string const& key) const { return users_.contains(key); }

private:
    std::string file_name_;
    ProblemList& problems_;
    std::map<std::string, User> users_;
};

// One resource element or <health> element that is being validated.
struct ElementValidation {
    ElementAttributes const& given;
    ResourceSpec const& resource;  // For a <health>, this is the resource that it checks.
    std::string tag;               // Messages about the element start with this.
    Validation& file;

    void error(std::string const& text) const;
    // Reports "TAG: attribute 'NAME': TEXT" at the attribute's line.
    void attribute_error(std::string const& attribute, std::string const& text) const;
    // Reports an error if `attribute` is given and `needed` is not.
    void require_with(std::string const& attribute, std::string const& needed) const;
    // Validation::require_unique(), reported at the attribute's line.
    void require_unique(std::string const& attribute, std::string const& key, std::string const& subject) const;
};

// Two rules that several health checks share.
void validate_user_with_password(ElementValidation const& element);
void validate_database_login(ElementValidation const& element);

}  // namespace clusterd
