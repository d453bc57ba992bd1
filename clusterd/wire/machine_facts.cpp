#include "clusterd/wire/machine_facts.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/wire/json_struct.hpp"

#include <sodium.h>

#include <array>

namespace clusterd::machine {

BOOST_DESCRIBE_ENUM(FactKind, package, program, unit, file, user, group, disk, setting, route, kernel, firewall)
BOOST_DESCRIBE_ENUM(Need, nothing, equal, all_words, not_older)
BOOST_DESCRIBE_STRUCT(Fact, (), (kind, name, value, need, essence, paired, group, resource, installed_ms))
BOOST_DESCRIBE_STRUCT(Acknowledgement, (), (in, values))
BOOST_DESCRIBE_STRUCT(SurveyOrder, (), (xml, node))
BOOST_DESCRIBE_STRUCT(Survey, (), (configuration, facts, unknown, acknowledged, watched, stamp))
BOOST_DESCRIBE_STRUCT(Difference, (),
                      (id, kind, name, group, resource, standby, values, affects_takeover, acknowledged, checksum, next, lines))
BOOST_DESCRIBE_STRUCT(Comparison, (), (nodes, differences, not_compared))
BOOST_DESCRIBE_STRUCT(FileLines, (), (path, shown, lines))
BOOST_DESCRIBE_STRUCT(Contents, (), (files))
BOOST_DESCRIBE_STRUCT(ProposedSet, (), (path, validate, excluded, reloads))
BOOST_DESCRIBE_STRUCT(ListedFile, (), (path, digest, has_own_address))
BOOST_DESCRIBE_STRUCT(ProposalOrder, (), (type, subject, mounts, sets))
BOOST_DESCRIBE_STRUCT(Proposal, (), (sets, files, notes, lacks_samba_include))

std::string kind_word(FactKind kind) {
    return boost::describe::enum_to_string(kind, "");
}

template <class Document>
std::string to_json(Document const& document) {
    return json_fields::write(json_fields::object_of(document));
}

template <class Document>
Result<Document> from_json(std::string_view json) {
    return json_fields::read<Document>(json, "the description of a machine", json_fields::read_struct<Document>);
}

template std::string to_json(SurveyOrder const&);
template Result<SurveyOrder> from_json(std::string_view);
template std::string to_json(Survey const&);
template Result<Survey> from_json(std::string_view);
template std::string to_json(Comparison const&);
template Result<Comparison> from_json(std::string_view);
template std::string to_json(Contents const&);
template Result<Contents> from_json(std::string_view);
template std::string to_json(ProposalOrder const&);
template Result<ProposalOrder> from_json(std::string_view);
template std::string to_json(Proposal const&);
template Result<Proposal> from_json(std::string_view);

std::string digest_of(std::string_view bytes) {
    std::array<std::uint8_t, 16> hash{};
    crypto_generichash(hash.data(), hash.size(), reinterpret_cast<unsigned char const*>(bytes.data()), bytes.size(), nullptr, 0);
    return hex_text(hash);
}

}  // namespace clusterd::machine
