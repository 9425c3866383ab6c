// The warnings of settings that are taken and cannot work.
#include <gmock/gmock.h>

#include <ctime>

#include "certs/issue.h"
#include "certs/peer_tls.h"
#include "certs/server_tls.h"
#include "test/certs/support.h"

namespace causeway::certs {
namespace doubts_test {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class Doubts : public testing::Test {
protected:
    void SetUp() override {
        ASSERT_TRUE(init_ca(folder_.path()));
        ASSERT_TRUE(issue_server(folder_.path(), {"a.example"}));
        ASSERT_TRUE(issue_device(folder_.path(), "d"));
        config_.certificate = folder_ / "server.crt";
        config_.private_key = folder_ / "server.key";
        config_.client_ca = folder_ / "ca.crt";
        config_.verify = Verify::kRequired;
    }
    [[nodiscard]] std::vector<std::string> warnings() const {
        const auto tls = ServerTls::open(config_, nullptr, std::time(nullptr));
        return tls ? tls->warnings(std::time(nullptr), 1) : std::vector{tls.error().message};
    }
    std::vector<std::string> warnings_of(const std::string& ciphers) {
        config_.ciphers = ciphers;
        return warnings();
    }

    Folder folder_;
    ServerTlsConfig config_;
};

TEST_F(Doubts, ThereAreNoneOfWhatWorks) {
    for (const char* ciphers : {"", "DEFAULT", "HIGH:!aNULL:-RSA:+SHA1:@STRENGTH",
                                "ECDHE+AESGCM, ECDHE-ECDSA-AES128-CCM8", "DEFAULT@SECLEVEL=1"}) {
        EXPECT_THAT(warnings_of(ciphers), IsEmpty()) << ciphers;
    }
    config_.psk = true;
    EXPECT_THAT(warnings_of(""), IsEmpty());
    EXPECT_THAT(warnings_of("PSK-AES128-CBC-SHA256:ECDHE+AESGCM"), IsEmpty());
}

TEST_F(Doubts, EachWordOfCiphersCounts) {
    const std::pair<std::string, std::string> cases[] = {
        {"ECDHE-ECDSA-AES128-GMC-SHA256", "no such suite"},
        {"TLS_AES_128_GCM_SHA256", "no such suite"},
        {"ECDHE-RSA-AES128-GCM-SHA256", "no certificate has an RSA key"},
        {"AES128-SHA", "no certificate has an RSA key"},
        {"PSK-AES128-CCM8", "there are no pre-shared keys"},
        {"SRP-AES-128-CBC-SHA", "no SRP"},
        {"ECDHE-ECDSA-NULL-SHA", "security level"},
        {"AECDH-AES128-SHA", "security level"}};
    for (const auto& [word, why] : cases) {
        EXPECT_THAT(warnings_of("ECDHE+AESGCM:" + word + ":@SECLEVEL=2"),
                    ElementsAre(AllOf(HasSubstr("names " + word + " in vain"), HasSubstr(why))));
    }
    EXPECT_THAT(warnings_of("aRSA"), Contains(HasSubstr("no TLS 1.2 handshake can succeed")));
    config_.min_version = TlsVersion::kTls13;
    EXPECT_THAT(warnings_of("HIGH"), ElementsAre(HasSubstr("`ciphers` has no effect")));
    config_.ciphersuites = "TLS_AES_128_CCM_SHA256:ECDHE-ECDSA-AES128-CCM";
    EXPECT_THAT(warnings_of(""), ElementsAre(HasSubstr("names ECDHE-ECDSA-AES128-CCM,")));
}

TEST_F(Doubts, SuitesMustServeEveryKindOfKey) {
    config_.psk = true;
    EXPECT_THAT(warnings_of("ECDHE+AESGCM"), ElementsAre(HasSubstr("for a pre-shared key alone")));
    EXPECT_THAT(warnings_of("ECDHE+AESGCM:kPSK"), ElementsAre(HasSubstr("PSK suites first")));
    EXPECT_THAT(warnings_of("kPSK"), ElementsAre(HasSubstr("is not shown under TLS 1.2")));
    config_.ciphersuites = "TLS_AES_256_GCM_SHA384";
    EXPECT_THAT(warnings_of(""), ElementsAre(HasSubstr("no pre-shared key works under TLS 1.3")));
}

TEST_F(Doubts, CertificatesMustBeOfUse) {
    config_.more = {{config_.certificate, config_.private_key},
                    {folder_ / "devices/d.crt", folder_ / "devices/d.key"}};
    EXPECT_THAT(warnings(), ElementsAre(HasSubstr("server.crt is not shown"),
                                        HasSubstr("d.crt is not for a server")));
}

TEST_F(Doubts, RulesForClientsMustAdmitSomebodyAndCheckSomebody) {
    config_.crl_required = true;
    EXPECT_THAT(warnings(), ElementsAre(HasSubstr("no client's certificate is taken")));
    config_.crl_required = false;
    config_.verify = Verify::kNone;
    EXPECT_THAT(warnings(), ElementsAre(HasSubstr("`client_ca` has no effect")));
}

TEST_F(Doubts, AListBesideTheCaMustBeNamed) {
    const auto unnamed = [&](const std::string& name) {
        return ElementsAre(HasSubstr(folder_ / name + " lies beside " + config_.client_ca));
    };
    const Folder other;  // Its CA has the same name.
    ASSERT_TRUE(init_ca(other.path()) && write_crl(other.path(), 30));
    spill(folder_ / "other.crl", slurp(other / "ca.crl"));
    spill(folder_ / "torn.crl", "torn");
    EXPECT_THAT(warnings(), IsEmpty());
    spill(folder_ / "ca.crl", "no PEM");
    EXPECT_THAT(warnings(), unnamed("ca.crl"));
    std::filesystem::remove(folder_ / "ca.crl");
    ASSERT_TRUE(write_crl(folder_.path(), 30));
    EXPECT_THAT(warnings(), unnamed("ca.crl"));
    std::filesystem::rename(folder_ / "ca.crl", folder_ / "crl.pem");
    EXPECT_THAT(warnings(), unnamed("crl.pem"));
    config_.crls = {folder_ / "./crl.pem"};
    EXPECT_THAT(warnings(), IsEmpty());
    // A copy is named, and then falls behind.
    spill(folder_ / "ca.crl", slurp(folder_ / "crl.pem"));
    EXPECT_THAT(warnings(), IsEmpty());
    ASSERT_TRUE(revoke(folder_.path(), {{}, "d", {}}));
    EXPECT_THAT(warnings(), unnamed("ca.crl"));
    config_.crls = {folder_ / "ca.crl"};
    EXPECT_THAT(warnings(), IsEmpty());
    config_.crls = {folder_ / "missing.crl"};
    EXPECT_THAT(warnings(), ElementsAre(HasSubstr("make one with: causeway cert crl")));
}

TEST_F(Doubts, NodesAreWarnedToo) {
    const Folder other;
    ASSERT_TRUE(init_ca(other.path()) && issue_node(other.path(), "n1", {}));
    ASSERT_TRUE(issue_node(folder_.path(), "n1", {}));
    const auto warnings_with = [&](const std::string& own) {
        return PeerTls::open({own + ".crt", own + ".key", folder_ / "ca.crt"})
            ->warnings(std::time(nullptr), 1);
    };
    EXPECT_THAT(warnings_with(folder_ / "nodes/n1"), IsEmpty());
    EXPECT_THAT(warnings_with(other / "nodes/n1"), ElementsAre(HasSubstr("refuse certificate")));
    EXPECT_THAT(warnings_with(folder_ / "devices/d"), ElementsAre(HasSubstr("purpose")));
    ASSERT_TRUE(write_crl(folder_.path(), 30));
    EXPECT_THAT(warnings_with(folder_ / "nodes/n1"), ElementsAre(HasSubstr("ca.crl lies beside")));
}

}  // namespace doubts_test
}  // namespace causeway::certs
