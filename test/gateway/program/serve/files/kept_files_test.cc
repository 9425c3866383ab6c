// A hub that ran starts again whatever became of its files meanwhile.
#include "gateway/program/serve/files/kept_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <iterator>

#include "certs/issue.h"
#include "gateway/program/serve/rules/own_rules.h"
#include "gateway/program/serve/tls/served_tls.h"
#include "test/certs/handshake.h"
#include "test/gateway/program/folder.h"

namespace causeway::root {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kRule[] = R"([{"id": "r", "sql": "SELECT * FROM 'a'", "actions": []}])";
constexpr char kOther[] = R"([{"id": "s", "sql": "SELECT * FROM 'b'", "actions": []}])";

class LastGood : public testing::Test {
protected:
    LastGood() {
        std::filesystem::create_directory(folder_ / "data");
        now_s_ = std::time(nullptr);
    }
    // As each start makes one.
    [[nodiscard]] KeptFiles kept(bool enabled = true) const {
        return {folder_ / "data/last-good", enabled};
    }
    [[nodiscard]] std::vector<std::string> names() const {
        std::vector<std::string> all;
        for (const auto& entry : std::filesystem::directory_iterator(folder_ / "data/last-good")) {
            all.push_back(entry.path().filename());
        }
        return all;
    }

    TestFolder folder_;
    std::int64_t now_s_ = 0;
};

TEST_F(LastGood, RulesAreUsedWhileTheirFilesAreBroken) {
    folder_.write("rules/a.json", kRule);
    std::uint64_t good = 0;
    {
        KeptFiles files = kept();
        OwnRules rules(folder_ / "rules", files);
        good = (*rules.open())->version();
        EXPECT_THAT(rules.standing().fault, IsEmpty());
        folder_.write("rules/a.json", "[{");
        EXPECT_EQ(rules.read_again(false), nullptr);
        EXPECT_THAT(rules.standing().fault, HasSubstr("a.json:1:"));
    }
    KeptFiles files = kept();
    OwnRules rules(folder_ / "rules", files);
    const auto set = rules.open();
    ASSERT_TRUE(set) << set.error().message;
    EXPECT_EQ((*set)->version(), good);
    EXPECT_THAT(rules.standing().fault, HasSubstr("a.json:1:"));
    EXPECT_EQ(rules.read_again(false), nullptr) << "nothing has changed";

    folder_.write("rules/a.json", kOther);
    const auto mended = rules.read_again(false);
    ASSERT_NE(mended, nullptr);
    EXPECT_EQ(mended->rules()[0].id, "s");
    EXPECT_THAT(rules.standing().fault, IsEmpty());
}

TEST_F(LastGood, RulesThatCouldNotBeReadAreTriedAgain) {
    if (::geteuid() != 0) {
        GTEST_SKIP() << "only root can be somebody else for a moment";
    }
    folder_.write("rules/a.json", kRule);
    KeptFiles files = kept();
    OwnRules rules(folder_ / "rules", files);
    ASSERT_TRUE(rules.open());
    ASSERT_EQ(::chmod(folder_.write("rules/a.json", kOther).c_str(), 0600), 0);
    ASSERT_EQ(::chmod((folder_ / "").c_str(), 0755), 0);
    constexpr uid_t kNobody = 65'534;
    ASSERT_EQ(::seteuid(kNobody), 0);
    const auto failed = rules.read_again(false);
    ASSERT_EQ(::seteuid(0), 0);
    EXPECT_EQ(failed, nullptr);
    EXPECT_THAT(rules.standing().fault, HasSubstr("a.json"));
    EXPECT_NE(rules.read_again(false), nullptr);
    EXPECT_THAT(rules.standing().fault, IsEmpty());
}

// `chmod -R 640 rules`: the names are there, the files cannot be reached.
TEST_F(LastGood, RulesOfAFolderThatIsClosedStay) {
    folder_.write("rules/a.json", kRule);
    folder_.write("rules/site/b.json", kOther);
    KeptFiles files = kept();
    OwnRules rules(folder_ / "rules", files);
    ASSERT_TRUE(rules.open());
    for (const char* closed : {"rules/site", "rules"}) {
        ASSERT_EQ(::chmod((folder_ / closed).c_str(), 0644), 0);
        {
            const AsNobody nobody;
            EXPECT_EQ(rules.read_again(false), nullptr);
        }
        EXPECT_THAT(rules.standing().fault, HasSubstr("Permission denied")) << closed;
    }
    const auto kept_rules = files.rules_of(folder_ / "rules");
    ASSERT_TRUE(kept_rules);
    EXPECT_EQ(kept_rules->size(), 2U);
    for (const char* closed : {"rules", "rules/site"}) {
        ASSERT_EQ(::chmod((folder_ / closed).c_str(), 0755), 0);
    }
}

TEST_F(LastGood, RulesOfADiskThatIsNotMountedStay) {
    folder_.write("disk/rules/b.json", kOther);
    folder_.write("rules/a.json", kRule);
    std::filesystem::create_symlink(folder_ / "nowhere", folder_ / "rules/old");
    std::filesystem::create_symlink(folder_ / "disk/rules", folder_ / "rules/site");
    std::uint64_t good = 0;
    {
        KeptFiles files = kept();
        OwnRules rules(folder_ / "rules", files);
        const auto set = rules.open();
        ASSERT_TRUE(set) << set.error().message;
        good = (*set)->version();
        std::filesystem::rename(folder_ / "disk", folder_ / "away");
        EXPECT_EQ(rules.read_again(false), nullptr);
        EXPECT_THAT(rules.standing().fault, HasSubstr("rules/site leads nowhere"));
    }
    KeptFiles files = kept();
    OwnRules rules(folder_ / "rules", files);
    EXPECT_EQ((*rules.open())->version(), good);
    std::filesystem::rename(folder_ / "away", folder_ / "disk");
    EXPECT_EQ(rules.read_again(false), nullptr) << "the same as before";
    EXPECT_THAT(rules.standing().fault, IsEmpty());
    std::filesystem::remove(folder_ / "rules/site");
    EXPECT_NE(rules.read_again(false), nullptr) << "who removes the link means it";
}

// A hub ran whose folder of rules has a link to old ones, and there are no copies yet.
TEST_F(LastGood, AHubThatRanStartsWithoutALinkedFolderThatIsNotGood) {
    folder_.write("rules/a.json", kRule);
    folder_.write("old/a.json", kRule);
    std::filesystem::create_symlink(folder_ / "old", folder_ / "rules/previous");
    for (int start = 0; start < 2; ++start) {
        KeptFiles files = kept();
        OwnRules rules(folder_ / "rules", files);
        if (start == 0) {
            EXPECT_FALSE(rules.open()) << "a new hub is told";
        }
        const auto set = rules.open(true);
        ASSERT_TRUE(set) << set.error().message;
        EXPECT_EQ((*set)->rules().size(), 1U);
        EXPECT_THAT(rules.standing().fault, HasSubstr("previous/a.json"));
    }
    folder_.write("others/b.json", "[{");
    std::filesystem::create_symlink(folder_ / "others", folder_ / "old/site");
    std::filesystem::remove(folder_ / "old/a.json");
    KeptFiles files = kept();
    EXPECT_FALSE(OwnRules(folder_ / "old", files).open(true)) << "no rule at all is no set";
}

TEST_F(LastGood, RulesThatAreBeingWrittenAreNotStill) {
    folder_.write("rules/a.json", kRule);
    KeptFiles files = kept();
    OwnRules rules(folder_ / "rules", files);
    ASSERT_TRUE(rules.open());
    EXPECT_FALSE(rules.are_still()) << "nothing to compare with";
    EXPECT_TRUE(rules.are_still());
    folder_.write("rules/b.json", kOther);
    EXPECT_FALSE(rules.are_still());
    folder_.write("rules/c.json", "[]");
    EXPECT_FALSE(rules.are_still());
    EXPECT_TRUE(rules.are_still());
}

TEST_F(LastGood, IsOfTheFolderThatIsConfigured) {
    folder_.write("rules/a.json", kRule);
    folder_.write("others/a.json", "[{");
    KeptFiles files = kept();
    ASSERT_TRUE(OwnRules(folder_ / "rules", files).open());
    const auto wrong = OwnRules(folder_ / "others", files).open();
    ASSERT_FALSE(wrong);
    EXPECT_THAT(wrong.error().message, HasSubstr("causeway rules check"));
}

TEST_F(LastGood, IsForItsOwnerAndOnlyWhatIsUsed) {
    KeptFiles files = kept();
    ASSERT_TRUE(files.keep({folder_.write("a", "1"), folder_.write("b", "2")}));
    ASSERT_TRUE(files.keep({folder_ / "a"}));
    EXPECT_EQ(names().size(), 3U);
    struct stat status{};
    for (const std::string& name : names()) {
        ASSERT_EQ(::stat((folder_ / ("data/last-good/" + name)).c_str(), &status), 0);
        EXPECT_EQ(status.st_mode & 0777, 0600U);
    }
    ASSERT_EQ(::stat((folder_ / "data/last-good").c_str(), &status), 0);
    EXPECT_EQ(status.st_mode & 0777, 0700U);

    KeptFiles later = kept();
    EXPECT_TRUE(later.copies_of({folder_ / "a"}));
    EXPECT_FALSE(later.copies_of({folder_ / "b"}));
    later.forget_others();
    EXPECT_EQ(names().size(), 1U);

    KeptFiles none = kept(false);
    EXPECT_TRUE(none.keep({folder_ / "b"}));
    EXPECT_FALSE(none.copies_of({folder_ / "a"}));
    folder_.write("data/last-good/letter", "not the hub's");
    none.forget_others();
    EXPECT_THAT(names(), testing::ElementsAre("letter"));
}

TEST_F(LastGood, CertificatesAreUsedWhileTheirFilesAreBroken) {
    const std::string dir = folder_ / "certs";
    ASSERT_TRUE(certs::init_ca(dir));
    ASSERT_TRUE(certs::issue_server(dir, {"localhost"}, {}));
    certs::ServerTlsConfig config{dir + "/server.crt", dir + "/server.key"};
    KeptFiles files = kept();
    {
        auto tls = ServedTls::open(config, nullptr, now_s_, files);
        ASSERT_TRUE(tls) << tls.error().message;
        EXPECT_THAT(tls->fault(), IsEmpty());
        tls->refresh(now_s_ + 1000LL * 86'400, false);
        EXPECT_THAT(tls->fault(), HasSubstr("has expired"));
    }
    certs::IssueOptions ended;
    ended.force = true;
    ended.days = 1;
    ended.backdate_s = std::int64_t{10} * 86'400;
    ASSERT_TRUE(certs::issue_server(dir, {"localhost"}, ended));
    auto tls = ServedTls::open(config, nullptr, now_s_, files);
    ASSERT_TRUE(tls) << tls.error().message;
    EXPECT_THAT(tls->fault(), HasSubstr("expired on"));
    EXPECT_EQ(tls->refresh(now_s_, false), ServedTls::Change::kNone);
    EXPECT_THAT(tls->fault(), HasSubstr("expired on")) << "it is tried again";

    ended.days = 30;
    ASSERT_TRUE(certs::issue_server(dir, {"localhost"}, ended));
    EXPECT_NE(tls->refresh(now_s_, false), ServedTls::Change::kNone);
    EXPECT_THAT(tls->fault(), IsEmpty());

    std::filesystem::remove(dir + "/server.key");
    EXPECT_TRUE(ServedTls::open(config, nullptr, now_s_, files));
    config.certificate = dir + "/ca.crt";
    EXPECT_FALSE(ServedTls::open(config, nullptr, now_s_, files)) << "other files never worked";
}

// Who has it can come as any device, and it is never past a date.
TEST_F(LastGood, HasNoTicketSecret) {
    const std::string dir = folder_ / "certs";
    ASSERT_TRUE(certs::init_ca(dir));
    ASSERT_TRUE(certs::issue_server(dir, {"localhost"}, {}));
    certs::ServerTlsConfig config{dir + "/server.crt", dir + "/server.key"};
    const std::string secret(64, 'a');
    config.ticket_secret = folder_.write("tickets", secret);
    ASSERT_EQ(::chmod(config.ticket_secret.c_str(), 0600), 0);
    KeptFiles files = kept();
    ASSERT_TRUE(ServedTls::open(config, nullptr, now_s_, files));
    EXPECT_EQ(names().size(), 2U);
    for (const std::string& name : names()) {
        std::ifstream in(folder_ / ("data/last-good/" + name));
        const std::string text(std::istreambuf_iterator<char>(in), {});
        EXPECT_EQ(text.find(secret), std::string::npos);
    }
    std::filesystem::remove(config.ticket_secret);
    const auto tls = ServedTls::open(config, nullptr, now_s_, files);
    ASSERT_TRUE(tls) << tls.error().message;
    EXPECT_THAT(tls->fault(), HasSubstr("ticket"));
}

// A start finds a certificate past its date, and a device that was revoked while the hub was down.
TEST_F(LastGood, ARevocationCountsAtAStartThatTakesCopies) {
    const std::string dir = folder_ / "certs";
    ASSERT_TRUE(certs::init_ca(dir));
    ASSERT_TRUE(certs::issue_server(dir, {"localhost"}, {}));
    ASSERT_TRUE(certs::issue_device(dir, "stolen"));
    ASSERT_TRUE(certs::write_crl(dir, 30));
    certs::ServerTlsConfig config{dir + "/server.crt", dir + "/server.key", dir + "/ca.crt",
                                  certs::Verify::kRequired};
    config.crls = {dir + "/ca.crl"};
    const auto device = certs::make_client_context(
        {dir + "/ca.crt", dir + "/devices/stolen.crt", dir + "/devices/stolen.key"});
    ASSERT_TRUE(device) << device.error().message;
    KeptFiles files = kept();
    {
        const auto tls = ServedTls::open(config, nullptr, now_s_, files);
        ASSERT_TRUE(tls) << tls.error().message;
        EXPECT_TRUE(certs::shake_hands(tls->context().get(), device->get()).done);
    }
    certs::IssueOptions ended;
    ended.force = true;
    ended.days = 1;
    ended.backdate_s = std::int64_t{10} * 86'400;
    ASSERT_TRUE(certs::issue_server(dir, {"localhost"}, ended));
    ASSERT_TRUE(certs::revoke(dir, {{}, "stolen", {}}));
    const auto tls = ServedTls::open(config, nullptr, now_s_, files);
    ASSERT_TRUE(tls) << tls.error().message;
    EXPECT_THAT(tls->fault(), HasSubstr("expired on"));
    EXPECT_FALSE(certs::shake_hands(tls->context().get(), device->get()).done);
}

}  // namespace
}  // namespace causeway::root
