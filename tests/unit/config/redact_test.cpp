// Secrets are removed from configurations and messages, and everything else stays as it is.
#include "config/secrets/redact.hpp"
#include "typed_files.hpp"

namespace clusterd::test {
namespace {

TEST(Redact, SecretsInCommandsAreReplacedAndTheRestIsKept) {
    for (auto const& [command, wanted] : std::vector<std::pair<std::string, std::string>>{
             {"redis-server --requirepass swordfish --port 1", "redis-server --requirepass REDACTED --port 1"},
             {"srv --password 'sword fish' -v", "srv --password 'REDACTED' -v"},
             {"srv '--password=sword fish' -v", "srv '--password=REDACTED' -v"},
             {"srv --password=sword\\ fish -v", "srv --password=REDACTED -v"},
             {"srv --password /wordfish+1 --token $2y$swordfish", "srv --password REDACTED --token REDACTED"},
             {"srv --password sword&amp;fish", "srv --password REDACTED"},
             {"srv --pass&#119;ord swordfish", "srv --password REDACTED"},
             {"srv postgres://u:sword@fish@db/x amqp://v:carp@mq", "srv postgres://u:REDACTED@db/x amqp://v:REDACTED@mq"},
             {"sh -c 'PGPASSWORD=swordfish psql'", "sh -c 'PGPASSWORD=REDACTED psql'"},
             {"sh -c 'redis-cli -a swordfish'", "sh -c 'redis-cli -a REDACTED'"},
             {"sh -c 'redis-cli -a &quot;sword fish&quot; ping'", "sh -c 'redis-cli -a &quot;REDACTED&quot; ping'"},
             {"mysqladmin -pswordfish ping", "mysqladmin -pREDACTED ping"},
             {"curl --user=me:swordfish http://h/?token=carp&amp;a=1", "curl --user=me:REDACTED http://h/?token=REDACTED&amp;a=1"},
             {"curl -H 'Authorization: Bearer swordfish' http://h/", "curl -H 'Authorization: Bearer REDACTED' http://h/"},
             {"curl -H X-Api-Key:swordfish http://h/", "curl -H X-Api-Key:REDACTED http://h/"},
             {"curl -d '{&quot;password&quot;: &quot;swordfish&quot;}'", "curl -d '{&quot;password&quot;: &quot;REDACTED&quot;}'"},
             {"curl https://hooks.slack.com/services/T0/swordfish", "curl https://hooks.slack.com/REDACTED"},
         }) {
        std::string const redacted = Redactor().configuration(with_command(command));
        EXPECT_EQ(redacted, with_command(wanted));
        EXPECT_TRUE(parse_config(redacted, "f.xml").spec) << redacted;
    }
}

TEST(Redact, SecretsInOtherPlacesAreRemoved) {
    for (std::string const& file :
         {cluster("<alert webhook='https://ntfy.example/swordfish'/>"),
          group("<dummy name='d'><health type='tcp' port='1' send='AUTH swordfish\\r\\nPING\\r\\n'/></dummy>"),
          group("<ocf name='o' agent='a:b'><param name='options' value='user=u,password=swordfish'/></ocf>"),
          group("<ocf name='o' agent='a:b'><param value='swordfish' name='passwd'/></ocf>"),
          group("<dummy name='d' password='swordfish'/>"), group("<process name='p' command='x' environment='DB_KEY=swordfish'/>"),
          cluster("<!-- don't use: <process command=\"srv --password swordfish\"/> -->"),
          cluster("<!-- a='b --><alert command='srv --password swordfish'/>"), cluster("<!-- password=swordfish-->")})
        EXPECT_THAT(Redactor().configuration(file), testing::Not(testing::HasSubstr("swordfish")));
}

TEST(Redact, TheExamplesAreUnchanged) {
    for (auto const& path : xml_files("config/examples")) EXPECT_EQ(Redactor().configuration(read(path)), read(path)) << path;
}

TEST(Redact, AMessageLosesASecretThatItRepeatsAlone) {
    Redactor redactor;
    redactor.configuration(with_command("srv --password swordfish --token x"));
    EXPECT_EQ(redactor.text("wrong password 'swordfish', token x: exit 1"), "wrong password 'REDACTED', token REDACTED: exit 1");
    EXPECT_EQ(redactor.text("cannot reach redis://:carp@db"), "cannot reach redis://:REDACTED@db");
}

TEST(Redact, FormattedTextLosesCutAndWrappedSecrets) {
    Redactor redactor;
    redactor.configuration(with_command("srv --password swordfish --token 'golden carp'"));
    EXPECT_EQ(redactor.formatted_text("a sword, bad swordf~\nbad golden\n  carp"),
              "a sword, bad REDACTED~\nbad REDACTED\n  REDACTED");
}

TEST(Redact, JsonKeepsItsNamesAndStaysValid) {
    Redactor redactor;
    redactor.configuration(with_command("srv --password web --token 'a&quot;b\\c'"));
    EXPECT_EQ(redactor.json(R"({"web":1,"group":"web","message":"web","warnings":["bad \"a\"b\\c\"\n"]})"),
              R"({"web":1,"group":"web","message":"REDACTED","warnings":["bad \"REDACTED\"\u000a"]})");
}

TEST(Redact, CheckWarnsAboutARedactedCopy) {
    expect_warning(Redactor().configuration(with_command("srv --password swordfish")), "contains REDACTED");
}

}  // namespace
}  // namespace clusterd::test
