#include "resources/common/readiness.hpp"

#include "config/attributes.hpp"
#include "config/types.hpp"
#include "config/text/words.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/common/readiness_parts.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <fmt/format.h>

#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <cstring>
#include <fstream>
#include <sstream>

namespace clusterd {
namespace {

Result<std::string> check_key_file(std::string const& path) {
    struct stat status {};
    if (stat(path.c_str(), &status) != 0) return Error{path + " can't be opened: " + std::strerror(errno)};
    if (status.st_uid != 0 || (status.st_mode & 077) != 0) return Error{path + " can be read or changed by other users"};
    return std::string();
}

class Look {
public:
    Look(ResourceSpec const& r, InspectionRequest const& request, DriverContext const* context) : r_(r), request_(request), check_{r, request, context, found_} {}

    Inspection all() {
        attributes(descriptor_of(r_), r_.attributes, "");
        for (auto const& check : r_.health) attributes(descriptor_of(check), check.attributes, "check " + check.type + ": ");
        check_readiness_of_type(check_);
        if (descriptor_of(r_).runs_program) inspect_ports(r_, request_, found_);
        inspect_space(r_, request_, found_);
        for (auto const& name : request_.users) add_user_setting(name, found_);
        for (auto const& name : request_.groups) add_group_setting(name, found_);
        return std::move(found_);
    }

    // The resource runs here, so nothing is tried that could disturb it.
    Inspection settings() {
        if (std::string const user = Attributes(r_.attributes).text("user"); !user.empty()) add_user_setting(user, found_);
        if (descriptor_of(r_).has_settings) check_readiness_of_type(check_);
        return {.settings = std::move(found_.settings)};
    }

private:
    void lack(std::string what, std::string todo) { check_.fail(std::move(what), std::move(todo)); }
    bool comes_with_it(std::string const& path) const { return comes_with_group(path, request_); }

    // What every type has: the table says which attribute is a command, an interface, a file with a secret.
    void attributes(TypeInfo const& type, std::map<std::string, std::string> const& given, std::string const& where) {
        for (auto const& a : type.attributes) {
            std::string const value = Attributes(given).text(std::string(a.name));
            if (value.empty() || comes_with_it(value)) continue;
            bool const runs_in_container = &type == find_type("container");
            if (a.kind == AttributeKind::command && !runs_in_container) command(value, where);
            if (a.kind == AttributeKind::interface) interface(value);
            if (a.secret_file) {
                // A LUKS key is not text.
                if (auto const read = r_.type == "luks" ? check_key_file(value) : read_secret_file(value); !read) lack(where + read.error(), "the file must exist on both nodes, owned by root with mode 0600");
            }
            if (a.name == "working-directory") check_.require_directory(value, where + "the working directory");
            if (a.name == "ca-file" && access(value.c_str(), R_OK) != 0) lack(fmt::format("{}{} can't be read: {}", where, value, std::strerror(errno)), "let a <files> element copy the file");
            if (a.name == "user" && a.needs_root && !add_user_setting(value, found_)) lack(fmt::format("{}there is no user {}", where, value), "create the user as on the other node");
        }
    }

    void command(std::string const& line, std::string const& where) {
        auto const words = split_words(line);
        if (!words || words->empty()) return;  // config/ refuses that
        std::string const& program = words->front();
        if (comes_with_it(program)) return;
        if (std::string const path = find_program(program); !path.empty()) return script(path, *words, where);
        bool const there = access(program.c_str(), F_OK) == 0;
        lack(fmt::format("{}{} {}", where, program, there ? "isn't executable" : "does not exist"), there ? "chmod +x " + program : "install the program, or correct the name");
    }

    // A script needs its interpreter, and an interpreter needs its script.
    void script(std::string const& path, std::vector<std::string> const& words, std::string const& where) {
        std::string head(256, '\0'), interpreter, argument;
        std::ifstream(path, std::ios::binary).read(head.data(), static_cast<std::streamsize>(head.size() - 1));
        if (head.starts_with("#!")) std::istringstream(head.substr(2, head.find_first_of(std::string_view("\n\0", 2)) - 2)) >> interpreter >> argument;
        if (interpreter.ends_with("/env") && !argument.empty() && !argument.starts_with('-')) interpreter = argument;
        if (!interpreter.empty() && !comes_with_it(interpreter) && find_program(interpreter).empty())
            lack(fmt::format("{}{} needs the interpreter {}, which is not installed", where, path, interpreter), "install the interpreter as on the other node");
        if (std::string const file = interpreted_script(words); !file.empty() && !comes_with_it(file) && access(file.c_str(), F_OK) != 0)
            lack(fmt::format("{}{} does not exist", where, file), "let a <files> element copy the file");
    }

    void interface(std::string const& name) {
        ifreq request{};
        name.copy(request.ifr_name, IFNAMSIZ - 1);
        UniqueFd const fd(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
        bool const there = fd && ioctl(fd.get(), SIOCGIFFLAGS, &request) == 0;
        auto const flags = static_cast<unsigned>(request.ifr_flags);
        if (!there) lack("there is no interface " + name, "interfaces need the same names on both nodes (systemd.link(5))");
        else if ((flags & IFF_UP) == 0) lack("interface " + name + " is down", "ip link set " + name + " up");
        else if ((flags & IFF_RUNNING) == 0) lack("interface " + name + " has no carrier", "check the cable and switch port");
    }

    ResourceSpec const& r_;
    InspectionRequest const& request_;
    Inspection found_;
    ReadinessCheck check_;
};

}  // namespace

Inspection inspect_resource(ResourceSpec const& resource, InspectionRequest const& request, DriverContext const* context) {
    return request.runs_here ? Look(resource, request, context).settings() : Look(resource, request, context).all();
}

}  // namespace clusterd
