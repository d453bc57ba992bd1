// Reads a profile with the attribute rules of the configuration. See profile.hpp.
#include "config/builder/reader.hpp"
#include "config/profiles/profile.hpp"
#include "config/profiles/protocols.hpp"
#include "config/text/scan.hpp"
#include "config/text/values.hpp"
#include "config/validation.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd {
namespace {

Attribute profile_row(std::string_view name, AttributeKind kind, bool required = false) {
    return {.name = name, .kind = kind, .description = {}, .required = required};
}

// An attribute of the configuration, under the name that it has in a profile.
Attribute renamed_row(std::vector<Attribute> const& rows, std::string_view name, std::string_view new_name) {
    Attribute row = *std::ranges::find(rows, name, &Attribute::name);
    row.name = new_name;
    row.default_value = {};
    return row;
}

std::string with_sample_address(std::string text) {
    for (std::size_t place = 0; (place = text.find(address_placeholder, place)) != std::string::npos;)
        text.replace(place, address_placeholder.size(), "192.0.2.1");
    return text;
}

std::vector<std::string> items_of_profile_list(std::string text) {
    std::ranges::replace_if(text, [](char each) { return each == ',' || each == ';'; }, ' ');
    return split_blanks(text);
}

int port_of_check(std::string_view type, ElementAttributes const& given) {
    if (type == "dns") return 0;  // It uses UDP.
    if (type != "http") return static_cast<int>(given.integer("port"));
    auto const url = parse_url(given.text("url"));
    return url ? url->port : 0;
}

class ProfileReader {
public:
    Result<Profile> read(tinyxml2::XMLElement& root) {
        read_root(root);
        for (tinyxml2::XMLNode* node = root.FirstChild(); node != nullptr; node = node->NextSibling()) {
            if (node->ToText() != nullptr) problems_.error(node->GetLineNum(), "text belongs in an attribute or in a comment");
            if (node->ToElement() != nullptr) read_element(*node->ToElement());
        }
        for (Problem const& problem : problems_.take())
            if (!problem.warning) return Error{fmt::format("line {}: {}", problem.line, problem.message)};
        return profile_;
    }

private:
    using Kind = AttributeKind;
    using Element = tinyxml2::XMLElement;

    // The result refers to the rows, so it is valid until the next call.
    ElementAttributes attributes_of(Element const& element, std::vector<Attribute> rows) {
        rows_ = std::move(rows);
        return {element, {&rows_}, problems_};
    }

    void refuse(Element const& element, std::string const& why) {
        problems_.error(element.GetLineNum(), fmt::format("<{}>: {}", element.Name(), why));
    }

    void read_root(Element const& root) {
        auto const given = attributes_of(root, {profile_row("units", Kind::text, true),
                                                profile_row("stateless", Kind::yes_no),
                                                profile_row("warm", Kind::yes_no),
                                                profile_row("trial", Kind::yes_no),
                                                profile_row("starts-instances", Kind::yes_no),
                                                profile_row("in-kernel", Kind::yes_no),
                                                {.name = "owners", .kind = Kind::choice, .description = {}, .choices = {"numbers"}},
                                                profile_row("sync", Kind::yes_no),
                                                {.name = "address", .kind = Kind::choice, .description = {}, .choices = {"last"}}});
        profile_.units = items_of_profile_list(given.text("units"));
        if (profile_.units.empty()) refuse(root, "the attribute 'units' names no unit");
        for (std::string const& unit : profile_.units)
            if (!unit.ends_with(".service") && !unit.ends_with(".socket") && !unit.ends_with(".timer") && !unit.ends_with('*'))
                refuse(root, fmt::format("write the unit {} with its type, as in {}", quoted(unit), quoted(unit + ".service")));
        profile_.is_stateless = given.yes("stateless");
        if (given.given("warm")) profile_.may_run_warm = given.yes("warm");
        if (given.given("trial")) profile_.safe_for_trial = given.yes("trial");
        profile_.needs_sync = given.yes("sync");
        profile_.has_numeric_owners = given.given("owners");
        profile_.runs_in_kernel = given.yes("in-kernel");
        profile_.precedes_address = given.given("address");
        profile_.starts_instances = given.yes("starts-instances");
    }

    void read_element(Element& element) {
        static std::map<std::string_view, std::vector<std::string> Profile::*> const paths{
            {"data", &Profile::data},        {"files", &Profile::files},
            {"local", &Profile::local},      {"unprotected", &Profile::unprotected},
            {"program", &Profile::programs}, {"configuration", &Profile::configuration},
            {"log", &Profile::logs}};
        static std::map<std::string_view, void (ProfileReader::*)(Element&)> const others{
            {"accounts", &ProfileReader::read_accounts}, {"advice", &ProfileReader::read_advice},
            {"client", &ProfileReader::read_client},     {"health", &ProfileReader::read_health},
            {"reload", &ProfileReader::read_reload},     {"site", &ProfileReader::read_site},
            {"start", &ProfileReader::read_start},       {"stop", &ProfileReader::read_stop},
            {"test", &ProfileReader::read_test},         {"prepare", &ProfileReader::read_prepare},
            {"names", &ProfileReader::read_words},       {"back-end", &ProfileReader::read_words},
            {"question", &ProfileReader::read_question}, {"pam", &ProfileReader::read_pam}};
        std::string_view const name = element.Name();
        if (paths.contains(name)) {
            (profile_.*paths.at(name)).push_back(attributes_of(element, {profile_row("path", Kind::path, true)}).text("path"));
        } else if (others.contains(name)) {
            (this->*others.at(name))(element);
        } else {
            std::vector<std::string_view> names;
            for (auto const& entry : paths) names.push_back(entry.first);
            for (auto const& entry : others) names.push_back(entry.first);
            return refuse(element, fmt::format("unknown element; use one of {}", fmt::join(names, ", ")));
        }
        if (element.FirstChildElement() != nullptr || element.GetText() != nullptr) refuse(element, "it takes only attributes");
    }

    void allow_once(Element const& element) {
        if (element.PreviousSiblingElement(element.Name()) != nullptr) refuse(element, "a profile has only one. Remove the other");
    }

    void read_accounts(Element& element) {
        allow_once(element);
        auto const given = attributes_of(
            element, {renamed_row(find_type("accounts")->attributes, "ids", "ids"), profile_row("unused-pam", Kind::text)});
        profile_.accounts = {given.text("ids"), given.text("unused-pam")};
    }

    void read_advice(Element& element) {
        auto const given =
            attributes_of(element, {profile_row("text", Kind::text, true),
                                    {.name = "storage", .kind = Kind::choice, .description = {}, .choices = {"copy"}}});
        (given.text("storage").empty() ? profile_.advice : profile_.losses).push_back(given.text("text"));
    }

    void read_client(Element& element) {
        profile_.clients.push_back(attributes_of(element, {profile_row("library", Kind::text, true)}).text("library"));
    }

    void read_pam(Element& element) {
        allow_once(element);
        profile_.pam_listing = attributes_of(element, {profile_row("listing", Kind::command, true)}).text("listing");
        if (!profile_.pam_listing.empty() && !profile_.pam_listing.starts_with('/'))
            refuse(element, "the command must begin with the absolute path of its program");
    }

    void read_prepare(Element& element) {
        profile_.preparers.push_back(attributes_of(element, {profile_row("command", Kind::path, true)}).text("command"));
    }

    void read_words(Element& element) {
        bool const is_name = std::string_view(element.Name()) == "names";
        std::vector<std::string_view> protocols{"http", "dns"};
        if (!is_name) protocols.emplace_back("smtp");
        auto const given = attributes_of(
            element, {profile_row("after", Kind::text, true),
                      {.name = "protocol", .kind = Kind::choice, .description = {}, .required = is_name, .choices = protocols}});
        (is_name ? profile_.names : profile_.back_ends)
            .push_back({items_of_profile_list(given.text("after")), given.text("protocol")});
    }

    void read_question(Element& element) {
        auto const given = attributes_of(
            element, {renamed_row(find_agent("tcp")->attributes, "port", "port"), profile_row("protocol", Kind::text, true)});
        if (given.given("protocol") && !parse_dialect(given.text("protocol"))) {
            std::vector<std::string_view> names;
            for (Protocol const& protocol : known_protocols()) names.push_back(protocol.name);
            refuse(element,
                   fmt::format("unknown protocol; use one of {}, if need be after proxy+ and tls+", fmt::join(names, ", ")));
        }
        profile_.questions.push_back({static_cast<int>(given.integer("port")), given.text("protocol")});
    }

    void read_start(Element& start) {
        allow_once(start);
        profile_.start_timeout =
            attributes_of(start, {renamed_row(element("resource").attributes, "online-timeout", "timeout")}).text("timeout");
    }

    void read_stop(Element& stop) {
        allow_once(stop);
        auto const given = attributes_of(stop, {renamed_row(find_type("service")->attributes, "stop-signal", "signal"),
                                                renamed_row(element("resource").attributes, "offline-timeout", "timeout")});
        profile_.stop_signal = given.text("signal");
        profile_.stop_timeout = given.text("timeout");
    }

    void read_reload(Element& element) {
        allow_once(element);
        auto const given =
            attributes_of(element, {profile_row("closes-connections", Kind::yes_no),
                                    {.name = "signal", .kind = Kind::choice, .description = {}, .choices = {"HUP"}}});
        profile_.reload = ProfileReload{given.yes("closes-connections"), given.given("signal")};
    }

    void read_site(Element& element) {
        allow_once(element);
        auto const given =
            attributes_of(element, {profile_row("directive", Kind::text, true), profile_row("placeholder", Kind::text)});
        profile_.site = ProfileSite{given.text("directive"), given.text("placeholder")};
    }

    void read_test(Element& element) {
        auto const given =
            attributes_of(element, {profile_row("command", Kind::command, true), profile_row("file-option", Kind::text),
                                    profile_row("option", Kind::text), profile_row("needs-root", Kind::yes_no)});
        if (given.given("command") && !given.text("command").starts_with('/'))
            refuse(element, "the command must begin with the absolute path of its program");
        profile_.tests.push_back(
            {given.text("command"), given.text("file-option"), given.text("option"), given.text("needs-root") != "no"});
    }

    // Completes the element, and takes its attributes as they are written. The element is left with a sample address.
    static ProfileCheck take_check(Element& health, TypeInfo const& type) {
        auto const address = std::ranges::find(type.attributes, "address", &Attribute::name);
        ProfileCheck check{.attributes = {{"type", std::string(type.name)}}};
        if (address != type.attributes.end() && address->required && health.Attribute("address") == nullptr)
            check.attributes.emplace_back("address", address_placeholder);
        for (tinyxml2::XMLAttribute const* each = health.FirstAttribute(); each != nullptr; each = each->Next())
            if (std::string_view const name = each->Name(); name != "type" && name != "note" && name != "selects-port")
                check.attributes.emplace_back(name, each->Value());
        for (auto const& [name, value] : check.attributes) health.SetAttribute(name.c_str(), with_sample_address(value).c_str());
        return check;
    }

    void read_health(Element& health) {
        allow_once(health);
        std::vector<Attribute> rows = element("health").attributes;
        TypeInfo const* const type = find_agent(health.Attribute("type") != nullptr ? health.Attribute("type") : "tcp");
        if (type == nullptr) return refuse(health, fmt::format("unknown type; use one of {}", fmt::join(rows[0].choices, ", ")));
        ProfileCheck check = take_check(health, *type);
        rows.insert(rows.end(), type->attributes.begin(), type->attributes.end());
        rows.insert(rows.end(), {profile_row("note", Kind::text), profile_row("selects-port", Kind::yes_no)});
        auto const given = attributes_of(health, std::move(rows));
        Validation validation("the profile", problems_);
        if (type->validate != nullptr) type->validate({given, ResourceSpec{}, given.what(), validation});
        check.port = uses_address(check) ? port_of_check(type->name, given) : 0;
        check.selects_port = given.text("selects-port") != "no";
        check.note = given.text("note");
        if (check.note.find("--") != std::string::npos) refuse(health, "the note becomes an XML comment, so it cannot contain --");
        profile_.port = check.selects_port ? check.port : 0;
        profile_.check = std::move(check);
    }

    Profile profile_;
    ProblemList problems_;
    std::vector<Attribute> rows_;
};

}  // namespace

Result<Profile> parse_profile(std::string_view xml) {
    if (xml.size() > longest_profile) return Error{"line 1: a profile has at most 16 KiB"};
    if (auto const problem = scan_xml(xml)) return Error{fmt::format("line {}: {}", problem->line, problem->message)};
    tinyxml2::XMLDocument document;
    if (document.Parse(xml.data(), xml.size()) != tinyxml2::XML_SUCCESS)
        return Error{fmt::format("line {}: this is not well-formed XML", document.ErrorLineNum())};
    tinyxml2::XMLElement* const root = document.RootElement();
    if (root == nullptr || std::string_view(root->Name()) != "application" || root->NextSiblingElement() != nullptr)
        return Error{"line 1: a profile is one element <application units=\"...\">"};
    return ProfileReader().read(*root);
}

}  // namespace clusterd
