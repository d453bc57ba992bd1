// Encodings, invisible and typographic characters, and XML as people type it.
#include "typed_files.hpp"

namespace clusterd::test {
namespace {

// Only for ASCII, with `@` standing for U+7F51.
std::string in_wide_units(std::string const& text, std::size_t width, bool big_endian, bool mark) {
    std::u32string codes = mark ? U"\ufeff" : U"";
    for (char const c : text) codes += c == '@' ? U'\u7f51' : static_cast<char32_t>(c);
    std::string bytes;
    for (char32_t const code : codes)
        for (std::size_t i = 0; i < width; ++i) bytes += static_cast<char>(code >> (8 * (big_endian ? width - 1 - i : i)));
    return bytes;
}

std::string declared_file(std::string const& encoding, std::string const& path) {
    return "<?xml version=\"1.0\" encoding=\"" + encoding + "\"?>\n" + group("<dummy name='d' state-file='/" + path + "'/>");
}

TEST(Encodings, Utf16AndUtf32AreReadInBothByteOrdersWithOrWithoutAMark) {
    for (std::size_t const width : {2U, 4U})
        for (bool const big_endian : {false, true})
            for (bool const mark : {false, true})
                expect_same_as(in_wide_units(declared_file("utf-16", "@"), width, big_endian, mark), declared_file("UTF-8", "网"));
    expect_same_as(in_wide_units(cluster("") + "\r\n", 2, false, true), cluster("") + "\r\n");
}

TEST(Encodings, ADeclaredEncodingIsConverted) {
    expect_same_as(declared_file("ISO-8859-1", "b\xfcro"), declared_file("UTF-8", "büro"));
    expect_same_as(declared_file("windows-1251", "\xf1\xe0\xe9\xf2"), declared_file("UTF-8", "сайт"));
    expect_same_as(declared_file("GBK", "\xcd\xf8\xd5\xbe"), declared_file("UTF-8", "网站"));
    expect_same_as(declared_file("Shift_JIS", "\x95\x5c\\~"), declared_file("UTF-8", "表\\~"));
}

TEST(Encodings, AWrongDeclarationIsCorrectedIfTheBytesLeaveNoDoubt) {
    for (char const* encoding : {"utf-16", "UTF8", "GBK", "ISO-8859-1", "no-such-encoding"})
        expect_same_as(declared_file(encoding, "plain"), declared_file("UTF-8", "plain"));
    for (char const* encoding : {"utf-16", "ISO-8859-1"})
        expect_same_as(declared_file(encoding, "büro"), declared_file("UTF-8", "büro"));
    expect_error(declared_file("GBK", "网站"), "are also valid UTF-8", 1);
}

TEST(Encodings, BytesThatCannotBeDecodedAreReportedWithTheirLine) {
    expect_error(declared_file("GBK", "\xff\xff"), "not valid GBK", 6);
    expect_error(declared_file("no-such-encoding", "\xfc"), "\"no-such-encoding\" is not known", 1);
    expect_error(in_wide_units(cluster(""), 2, false, true) + "x", "not valid UTF-16LE", 7);
    expect_error(declared_file("UTF-8", "\xfc"), "save the file as UTF-8", 6);
    expect_error(declared_file("GBK//IGNORE", "\xff"), "save the file as UTF-8", 6);
}

TEST(Encodings, AFileThatWasValidUtf8IsStoredByteForByte) {
    for (std::string const& file : {"\xef\xbb\xbf" + declared_file("utf-8", "ü"), declared_file("US-ASCII", "x"),
                                    cluster("<!-- “5m”\u00a0<dummy isolate='true'/> -->\r")})
        EXPECT_EQ(standard_text(file), file);
}

TEST(TypedXml, BlankLinesBeforeTheDeclarationKeepTheLineNumbers) {
    expect_same_as("\n  <?xml version='1.0'?>\n" + cluster(""), "<?xml version='1.0'?>\n  \n" + cluster(""));
    expect_error("\n\n<?xml version='1.0'?>\n" + cluster("<bad/>"), "unknown element", 8);
}

TEST(TypedXml, ADefaultNamespaceIsIgnored) {
    expect_same_as("<cluster xmlns='urn:x'" + cluster("").substr(8), cluster(""));
}

TEST(TypedXml, CommentsOfOtherLanguagesAreNamed) {
    expect_error(group("\n  # <dummy name='d'/>\n"), "# does not start a comment in XML; use <!-- and -->", 6);
    expect_error(group("<dummy name='d'/> // if a < b"), "// does not start a comment");
    expect_error("# managed by Ansible\n" + cluster(""), "# does not start a comment", 1);
}

TEST(TypedXml, AQuoteInsideAValueIsNamed) {
    for (char const* command :
         {R"(srv -g "daemon off;")", R"(srv --name="x")", R"(sh -c "A=1 srv")", R"(srv " a")", R"(srv "/a b" -v)"})
        expect_error(with_command(command), "a \" inside the value ends the value too early; inside the value, write ' or &quot;");
    expect_error(with_command(R"(srv \"a\")"), "a backslash does not escape a quote");
    expect_error(group("<dummy name='d' description='Bob's server'/>"), "a ' inside the value ends the value");
}

TEST(OddCharacters, AreIgnoredBetweenTags) {
    expect_same_as(cluster("\u00a0\u3000\u200b\ufeff<timing/>"), cluster("  <timing/>"));
}

TEST(OddCharacters, AreNamedInsideATag) {
    expect_error(group("<dummy name='d'\u00a0isolate='no'/>"), "a non-breaking space (U+00A0)");
    expect_error(group("<dummy\u00a0name='d'/>"), "a non-breaking space (U+00A0)");
    expect_error(group("<dummy name='d' \u200bisolate='no'/>"), "zero-width space (U+200B)");
    expect_error(group("<dummy name=“d”/>"), "a typographic quote (U+201C); type straight quotes");
    expect_error(group("<dummy name=\"d”/>"), "a typographic quote (U+201D)");
    expect_error(group("<dummy name=\"d” isolate=\"no\"/>"), "a typographic quote (U+201D)");
    expect_error(group("<dummy name＝'d'/>"), "full-width character (U+FF1D)");
    expect_error(group("<dummy name='d' start–delay='1s'/>"), "en dash (U+2013)");
    expect_error(group("<dummy n\u0430me='d'/>"), "not ASCII (U+0430)");
    expect_error(cluster("<!– note –>"), "en dash (U+2013)");
}

TEST(OddCharacters, AreNamedInAnInvalidValue) {
    expect_error(group("<dummy name='d' start-delay='5\u00a0s'/>"), "\"5<U+00A0>s\" contains a non-breaking space");
    expect_error(group("<dummy name='a–b'/>"), "en dash (U+2013)");
    expect_error(group("<ip-address name='i' address='10。0.0.1/24' interface='eth0'/>"), "full-width punctuation mark (U+3002)");
    expect_error(cluster("<group name='网站'><dummy name='d'/></group>"), "only a-z and A-Z count as letters");
}

TEST(OddCharacters, AreAWarningInAValidValue) {
    expect_warning(with_command("srv\u00a0--port 80"), "a non-breaking space (U+00A0)");
    expect_warning(with_command("srv -g ‘daemon off;’"), "a typographic quote (U+2018)");
    expect_warning(with_command("srv –port 80"), "en dash (U+2013)");
    expect_warning(group("<dummy name='d' state-file='/run/d\u200e'/>"), "text direction mark (U+200E)");
    expect_no_problem(with_command("srv --root /srv/网站/büro"));
}

TEST(Descriptions, TakeAnyTextAndHaveNoEffect) {
    ParseResult const result =
        checked(cluster("<group name='g' description='网站，“主”'><dummy name='d' description='a – b'/></group>"));
    EXPECT_EQ(told(result), "");
    EXPECT_TRUE(result.spec == checked(group("<dummy name='d'/>")).spec);
}

}  // namespace
}  // namespace clusterd::test
