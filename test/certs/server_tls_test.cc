// Several certificates by name, reload, what outlives it and what does not.
#include "certs/server_tls.h"

#include <gmock/gmock.h>
#include <sys/stat.h>

#include <ctime>
#include <thread>

#include "certs/issue.h"
#include "test/certs/handshake.h"
#include "test/certs/support.h"

namespace causeway::certs {
namespace server_tls_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Change = ServerTls::Change;

class Listener : public testing::Test {
protected:
    void SetUp() override {
        ASSERT_TRUE(init_ca(folder_.path()));
        ASSERT_TRUE(issue_server(folder_.path(), {"a.example"}));
        ASSERT_TRUE(issue_device(folder_.path(), "d"));
        ASSERT_TRUE(write_crl(folder_.path(), 30));
        config_.certificate = folder_ / "server.crt";
        config_.private_key = folder_ / "server.key";
        config_.client_ca = folder_ / "ca.crt";
        config_.crls = {folder_ / "ca.crl"};
        config_.verify = Verify::kRequired;
        client_ = *make_client_context(
            {folder_ / "ca.crt", folder_ / "devices/d.crt", folder_ / "devices/d.key"});
    }
    // Another server certificate, kept beside the first.
    CertificateFiles another(const std::vector<std::string>& names,
                             KeyKind key = KeyKind::kEcP256) {
        IssueOptions options;
        options.force = true;
        options.key = key;
        const std::string stash = folder_ / ("other" + std::to_string(++others_));
        std::filesystem::copy(folder_ / "server.crt", stash + ".first.crt");
        std::filesystem::copy(folder_ / "server.key", stash + ".first.key");
        EXPECT_TRUE(issue_server(folder_.path(), names, options));
        std::filesystem::rename(folder_ / "server.crt", stash + ".crt");
        std::filesystem::rename(folder_ / "server.key", stash + ".key");
        std::filesystem::rename(stash + ".first.crt", folder_ / "server.crt");
        std::filesystem::rename(stash + ".first.key", folder_ / "server.key");
        return {stash + ".crt", stash + ".key"};
    }
    ServerTls open() {
        auto made = ServerTls::open(config_, nullptr, now_);
        EXPECT_TRUE(made) << made.error().message;
        return std::move(*made);
    }
    void share_ticket_secret() {
        config_.ticket_secret = folder_ / "tickets";
        spill(config_.ticket_secret, std::string(64, 's'));
        ASSERT_EQ(::chmod(config_.ticket_secret.c_str(), 0600), 0);
    }
    // The client of `first` comes again, with what it was given then.
    Handshake come_again(const ServerTls& tls, const Handshake& first,
                         int version = TLS1_3_VERSION) {
        SSL_SESSION* session = SSL_get1_session(first.client.get());
        Handshake made = shake_hands(tls.context().get(), client_.get(), {{}, session, version});
        SSL_SESSION_free(session);
        EXPECT_TRUE(made.done);
        return made;
    }
    static bool was_resumed(const Handshake& made) {
        return SSL_session_reused(made.server.get()) == 1;
    }
    // Whether a session of `first` is taken up again by the context of now.
    bool resumes(const ServerTls& tls, const Handshake& first, int version = TLS1_3_VERSION) {
        return was_resumed(come_again(tls, first, version));
    }

    Folder folder_;
    ServerTlsConfig config_;
    std::shared_ptr<SslContext> client_;
    std::int64_t now_ = ::time(nullptr);
    int others_ = 0;
};

TEST_F(Listener, ShowsTheCertificateOfTheNameAskedFor) {
    config_.more.push_back(another({"b.example", "c.example"}));
    config_.more.push_back(another({"*.wild.example"}));
    const ServerTls tls = open();
    const auto shown = [&](const std::string& name) {
        return shown_name(shake_hands(tls.context().get(), client_.get(), {name}));
    };
    EXPECT_EQ(shown("a.example"), "a.example");
    EXPECT_EQ(shown("b.example"), "b.example");
    EXPECT_EQ(shown("C.Example"), "b.example");
    EXPECT_EQ(shown("x.wild.example"), "*.wild.example");
    EXPECT_EQ(shown("x.y.wild.example"), "a.example");
    EXPECT_EQ(shown("unknown.example"), "a.example");
    EXPECT_EQ(shown(""), "a.example");
    // Clients are checked whatever they asked for.
    const auto stranger = make_client_context({folder_ / "ca.crt"});
    EXPECT_FALSE(shake_hands(tls.context().get(), stranger->get(), {"b.example"}).done);
}

TEST_F(Listener, OneNameMayHaveTwoKindsOfKey) {
    config_.more.push_back(another({"b.example"}));
    config_.more.push_back(another({"b.example"}, KeyKind::kRsa));
    const ServerTls tls = open();
    SSL_CTX_set1_sigalgs_list(client_.get(), "rsa_pss_rsae_sha256:ECDSA+SHA256");
    const Handshake any = shake_hands(tls.context().get(), client_.get(), {"b.example"});
    ASSERT_TRUE(any.done);
    const auto kind = [](const Handshake& made) {
        return EVP_PKEY_get_base_id(X509_get0_pubkey(SSL_get0_peer_certificate(made.client.get())));
    };
    SSL_CTX_set_cipher_list(client_.get(), "ECDHE-RSA-AES128-GCM-SHA256");
    const Handshake rsa =
        shake_hands(tls.context().get(), client_.get(), {"b.example", nullptr, TLS1_2_VERSION});
    ASSERT_TRUE(rsa.done);
    EXPECT_EQ(kind(rsa), EVP_PKEY_RSA);
    SSL_CTX_set_cipher_list(client_.get(), "ECDHE-ECDSA-AES128-GCM-SHA256");
    const Handshake ec =
        shake_hands(tls.context().get(), client_.get(), {"b.example", nullptr, TLS1_2_VERSION});
    ASSERT_TRUE(ec.done);
    EXPECT_EQ(kind(ec), EVP_PKEY_EC);
}

TEST_F(Listener, WhoCannotUseAKeyIsShownAnother) {
    config_.more.push_back(another({"b.example"}, KeyKind::kEd25519));
    config_.more.push_back(another({"c.example", "a.example"}, KeyKind::kEd25519));
    config_.more.push_back(another({"d.example"}));
    config_.more.push_back(another({"*.example"}, KeyKind::kEd25519));
    config_.more.push_back(another({"e.other"}));
    for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
        SCOPED_TRACE(version);
        const auto shown = [&](const ServerTlsConfig& config, const char* signatures,
                               const std::string& name) {
            const auto client = *make_client_context({folder_ / "ca.crt"});
            SSL_CTX_set1_sigalgs_list(client.get(), signatures);
            return shown_name(shake_hands(make_server_context(config)->get(), client.get(),
                                          {name, nullptr, version}));
        };
        config_.verify = Verify::kNone;
        EXPECT_EQ(shown(config_, "ed25519:ECDSA+SHA256", ""), "a.example");
        EXPECT_EQ(shown(config_, "ed25519", ""), "c.example") << "it has the first one's name";
        EXPECT_EQ(shown(config_, "ed25519", "unknown"), "c.example");
        EXPECT_EQ(shown(config_, "ed25519:ECDSA+SHA256", "d.example"), "d.example");
        EXPECT_EQ(shown(config_, "ed25519", "d.example"), "*.example");
        EXPECT_EQ(shown(config_, "ed25519", "e.other"), "") << "none of another name";
        // OpenSSL by itself prefers ECDSA.
        ServerTlsConfig turned = config_;
        std::swap(turned.certificate, turned.more[0].certificate);
        std::swap(turned.private_key, turned.more[0].private_key);
        EXPECT_EQ(shown(turned, "ECDSA+SHA256:ed25519", ""), "b.example");
        EXPECT_EQ(shown(turned, "ECDSA+SHA256", ""), "a.example");
    }
}

TEST_F(Listener, NothingChangesWhileTheFilesDoNot) {
    ServerTls tls = open();
    const auto before = tls.context();
    EXPECT_EQ(*tls.refresh(now_, false), Change::kNone);
    EXPECT_EQ(tls.context(), before);
    EXPECT_EQ(*tls.refresh(now_, true), Change::kContext);
    EXPECT_NE(tls.context(), before);
}

TEST_F(Listener, ANewCertificateKeepsSessions) {
    ServerTls tls = open();
    const Handshake first = shake_hands(tls.context().get(), client_.get());
    ASSERT_TRUE(first.done);
    EXPECT_TRUE(resumes(tls, first));
    ASSERT_TRUE(renew(folder_.path(), folder_ / "server.crt", {10, true}));
    EXPECT_EQ(*tls.refresh(now_, false), Change::kContext);
    EXPECT_TRUE(resumes(tls, first));
    EXPECT_TRUE(still_trusted(tls.context().get(), first));
    // After 12 hours the tickets' keys are new.
    EXPECT_EQ(*tls.refresh(now_ + 12 * 3600, false), Change::kContext);
    EXPECT_FALSE(resumes(tls, first));
}

TEST_F(Listener, NodesWithOneSecretResumeEachOthersSessions) {
    share_ticket_secret();
    constexpr std::int64_t kPeriodS = 12L * 3600;
    now_ = now_ / kPeriodS * kPeriodS + 100;
    ServerTls one = open();
    ServerTls other = open();
    for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
        for (const ServerTls* at : {&one, &other}) {  // under 1.2 a session is resumed once here
            const Handshake made =
                shake_hands(one.context().get(), client_.get(), {{}, nullptr, version});
            ASSERT_TRUE(made.done);
            EXPECT_TRUE(resumes(*at, made, version)) << version;
        }
    }
    const Handshake first = shake_hands(one.context().get(), client_.get());
    // In the next period, too, which begins earlier where the clock is ahead; not in the one after.
    EXPECT_EQ(*other.refresh(now_ + kPeriodS - 101, false), Change::kNone);
    EXPECT_EQ(*other.refresh(now_ + kPeriodS - 100, false), Change::kContext);
    EXPECT_TRUE(resumes(other, first));
    EXPECT_TRUE(resumes(one, shake_hands(other.context().get(), client_.get())));
    EXPECT_EQ(*other.refresh(now_ + 2 * kPeriodS, false), Change::kContext);
    EXPECT_FALSE(resumes(other, first));
    // Who asks for something else of its clients has other keys.
    config_.verify = Verify::kOptional;
    EXPECT_FALSE(resumes(open(), first));
    config_.verify = Verify::kRequired;
    EXPECT_TRUE(resumes(open(), first));
    // Nor do they outlive whom we trust, or the secret.
    ASSERT_TRUE(issue_device(folder_.path(), "neighbour"));
    const std::string lists = slurp(folder_ / "ca.crl");
    ASSERT_TRUE(revoke(folder_.path(), {{}, "neighbour", {}}));
    EXPECT_EQ(*one.refresh(now_, false), Change::kTrust);
    EXPECT_FALSE(resumes(one, first));
    spill(folder_ / "ca.crl", lists);
    EXPECT_EQ(*one.refresh(now_, false), Change::kTrust);
    EXPECT_TRUE(resumes(one, first));
    spill(config_.ticket_secret, std::string(65, 's'));
    EXPECT_EQ(*one.refresh(now_, false), Change::kContext);
    EXPECT_FALSE(resumes(one, first));
}

// Else a device whose certificate is replaced could go on with the old one for ever.
TEST_F(Listener, WhoOftenComesBackShowsItsCertificateEvery12Hours) {
    share_ticket_secret();
    ServerTls tls = open();
    for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
        ASSERT_TRUE(tls.refresh(now_, true));
        std::vector<Handshake> made;  // under 1.2 a session ends with its connection here
        made.push_back(shake_hands(tls.context().get(), client_.get(), {{}, nullptr, version}));
        for (const int hours : {5, 10, 15, 20}) {
            ASSERT_TRUE(tls.refresh(now_ + hours * 3600, true));
            made.push_back(come_again(tls, made.back(), version));
            EXPECT_EQ(was_resumed(made.back()), hours != 15) << version << ", " << hours;
        }
    }
}

TEST_F(Listener, ACertificateThatHasEndedIsAskedForAnew) {
    ServerTls tls = open();
    const auto end = static_cast<std::int64_t>(
        client_certificate(shake_hands(tls.context().get(), client_.get())).end_s());
    ASSERT_TRUE(tls.refresh(end - 3600, true));
    const Handshake first = shake_hands(tls.context().get(), client_.get());
    EXPECT_TRUE(resumes(tls, first));
    ASSERT_TRUE(tls.refresh(end + 3600, true));
    EXPECT_FALSE(resumes(tls, first));
}

TEST_F(Listener, ACertificateThatWasRefusedIsAskedForAnew) {
    ASSERT_TRUE(issue_device(folder_.path(), "neighbour"));
    const auto neighbour = *make_client_context(
        {folder_ / "ca.crt", folder_ / "devices/neighbour.crt", folder_ / "devices/neighbour.key"});
    const ServerTls tls = open();
    const Handshake other = shake_hands(tls.context().get(), neighbour.get());
    const Handshake first = shake_hands(tls.context().get(), client_.get());
    const Handshake second = come_again(tls, first);
    ASSERT_TRUE(was_resumed(second));
    client_certificate(second).stop_resuming(tls.context().get());
    EXPECT_FALSE(resumes(tls, first));
    EXPECT_FALSE(resumes(tls, second)) << "its ticket is newer, its certificate is not";
    EXPECT_TRUE(resumes(tls, other));
}

TEST_F(Listener, ATicketSecretIsLongAndForItsOwnerOnly) {
    config_.ticket_secret = folder_ / "tickets";
    spill(config_.ticket_secret, std::string(31, 's') + "\n\n");
    ASSERT_EQ(::chmod(config_.ticket_secret.c_str(), 0600), 0);
    EXPECT_THAT(ServerTls::open(config_, nullptr, now_).error().message,
                HasSubstr("shorter than 32 bytes"));
    spill(config_.ticket_secret, std::string(32, 's'));
    ServerTls tls = open();
    const auto before = tls.context();
    ASSERT_EQ(::chmod(config_.ticket_secret.c_str(), 0644), 0);
    EXPECT_FALSE(tls.refresh(now_, false)) << "others may read it";
    EXPECT_EQ(tls.context(), before);
}

TEST_F(Listener, RevocationEndsSessionsAndTheirTickets) {
    ServerTls tls = open();
    ASSERT_TRUE(issue_device(folder_.path(), "neighbour"));
    const auto neighbour = *make_client_context(
        {folder_ / "ca.crt", folder_ / "devices/neighbour.crt", folder_ / "devices/neighbour.key"});
    const Handshake first = shake_hands(tls.context().get(), client_.get());
    const Handshake other = shake_hands(tls.context().get(), neighbour.get());
    SSL_SESSION* session = SSL_get1_session(first.client.get());
    const Handshake resumed = shake_hands(tls.context().get(), client_.get(), {{}, session});
    ASSERT_TRUE(first.done && other.done && resumed.done);
    ASSERT_EQ(SSL_session_reused(resumed.server.get()), 1);
    ASSERT_TRUE(revoke(folder_.path(), {{}, "d", {}}));
    EXPECT_EQ(*tls.refresh(now_, false), Change::kTrust);
    EXPECT_FALSE(still_trusted(tls.context().get(), first));
    EXPECT_FALSE(still_trusted(tls.context().get(), resumed));
    EXPECT_TRUE(still_trusted(tls.context().get(), other));
    const Handshake again = shake_hands(tls.context().get(), client_.get(), {{}, session});
    EXPECT_FALSE(again.done);
    SSL_SESSION_free(session);
}

TEST_F(Listener, ACaThatIsNotTrustedAnyMoreEndsItsSessions) {
    ServerTls tls = open();
    const Handshake first = shake_hands(tls.context().get(), client_.get());
    ASSERT_TRUE(first.done);
    Folder other;
    ASSERT_TRUE(init_ca(other.path()));
    // Both for a while, then the new one alone.
    const std::string old_ca = slurp(folder_ / "ca.crt");
    spill(folder_ / "ca.crt", old_ca + slurp(other / "ca.crt"));
    EXPECT_EQ(*tls.refresh(now_, false), Change::kTrust);
    EXPECT_TRUE(still_trusted(tls.context().get(), first));
    spill(folder_ / "ca.crt", slurp(other / "ca.crt"));
    EXPECT_EQ(*tls.refresh(now_, false), Change::kTrust);
    EXPECT_FALSE(still_trusted(tls.context().get(), first));
}

TEST_F(Listener, ABrokenFileLeavesWhatThereIs) {
    ServerTls tls = open();
    const auto before = tls.context();
    const std::string good = slurp(folder_ / "server.crt");
    spill(folder_ / "server.crt", good.substr(0, good.size() / 2));
    EXPECT_THAT(tls.refresh(now_, false).error().message, HasSubstr("PEM block is cut off"));
    EXPECT_EQ(tls.context(), before);
    // It is tried again, until it is whole.
    EXPECT_FALSE(tls.refresh(now_, false));
    spill(folder_ / "server.crt", good);
    EXPECT_TRUE(tls.refresh(now_, false));
    EXPECT_TRUE(shake_hands(tls.context().get(), client_.get()).done);
}

// One forgotten certificate must not keep a stolen device in, nor the others from being renewed.
TEST_F(Listener, OurOwnCertificatesDoNotHoldUpARevocation) {
    config_.more.push_back(another({"b.example"}));
    config_.more.push_back(another({"c.example"}));
    ServerTls tls = open();
    ASSERT_TRUE(issue_device(folder_.path(), "neighbour"));
    const auto neighbour = *make_client_context(
        {folder_ / "ca.crt", folder_ / "devices/neighbour.crt", folder_ / "devices/neighbour.key"});
    const std::string good = slurp(config_.more[0].certificate);
    const auto serial_shown = [&](const std::string& name) {
        const Handshake made = shake_hands(tls.context().get(), neighbour.get(), {name});
        EXPECT_TRUE(made.done) << name;
        const ASN1_INTEGER* serial =
            X509_get0_serialNumber(SSL_get0_peer_certificate(made.client.get()));
        return std::string(reinterpret_cast<const char*>(ASN1_STRING_get0_data(serial)),
                           static_cast<std::size_t>(ASN1_STRING_length(serial)));
    };
    const auto before = serial_shown("b.example");

    IssueOptions ended;
    ended.force = true;
    ended.days = 1;
    ended.backdate_s = 10 * 86'400;
    Folder elsewhere;
    ASSERT_TRUE(init_ca(elsewhere.path()));
    ASSERT_TRUE(issue_server(elsewhere.path(), {"b.example"}, ended));
    spill(config_.more[0].certificate, slurp(elsewhere / "server.crt"));
    ASSERT_TRUE(revoke(folder_.path(), {{}, "d", {}}));
    ASSERT_EQ(*tls.refresh(now_, false), Change::kTrust);
    EXPECT_THAT(tls.fault(), HasSubstr("expired on"));
    EXPECT_FALSE(shake_hands(tls.context().get(), client_.get()).done);
    EXPECT_EQ(serial_shown("b.example"), before);
    const auto context = tls.context();
    EXPECT_THAT(tls.refresh(now_, false).error().message, HasSubstr("expired on")) << "tried again";
    EXPECT_EQ(tls.context(), context);

    const auto old = serial_shown("c.example");
    ASSERT_TRUE(renew(folder_.path(), config_.more[1].certificate));
    EXPECT_EQ(*tls.refresh(now_, false), Change::kContext);
    EXPECT_NE(serial_shown("c.example"), old);
    spill(config_.more[0].certificate, good);
    EXPECT_EQ(*tls.refresh(now_, false), Change::kContext);
    EXPECT_THAT(tls.fault(), IsEmpty());
}

TEST_F(Listener, ALargeListIsReadInTheBackground) {
    ServerTls tls = open();
    ASSERT_TRUE(revoke(folder_.path(), {{}, "d", {}}));
    EXPECT_FALSE(tls.is_reading()) << "a small one is left to refresh()";
    spill(folder_ / "ca.crl", slurp(folder_ / "ca.crl") + std::string(1 << 20, '\n'));
    EXPECT_TRUE(tls.is_reading());
    while (tls.is_reading()) {
        std::this_thread::yield();
    }
    EXPECT_EQ(*tls.refresh(now_, false), Change::kTrust);
    EXPECT_FALSE(shake_hands(tls.context().get(), client_.get()).done);
}

TEST_F(Listener, ACertificateThatHasNotBegunWaitsBehindAValidOne) {
    ServerTls tls = open();
    IssueOptions early;
    early.force = true;
    early.backdate_s = -86'400;
    ASSERT_TRUE(issue_server(folder_.path(), {"a.example"}, early));
    EXPECT_THAT(tls.refresh(now_, false).error().message, HasSubstr("is valid only from"));
    EXPECT_TRUE(shake_hands(tls.context().get(), client_.get()).done);
    EXPECT_TRUE(open().is_early());
}

TEST_F(Listener, WarnsOfWhatIsDue) {
    EXPECT_THAT(open().warnings(now_, 30), IsEmpty());
    EXPECT_THAT(open().warnings(now_ + 31 * 86'400, 30),
                ElementsAre(HasSubstr("should have been made anew")));
    EXPECT_THAT(open().warnings(now_ + 31 * 86'400, 800),
                testing::Contains(HasSubstr("a.example in ")));
    Folder other;
    CaOptions named;
    named.common_name = "Another CA";
    ASSERT_TRUE(init_ca(other.path(), named));
    spill(folder_ / "ca.crt", slurp(folder_ / "ca.crt") + slurp(other / "ca.crt"));
    EXPECT_THAT(open().warnings(now_, 30), ElementsAre("CA Another CA has no revocation list"));
}

TEST_F(Listener, CiphersAreChecked) {
    config_.ciphers = "ECDHE-ECDSA-AES128-GCM-SHA256";
    config_.ciphersuites = "TLS_CHACHA20_POLY1305_SHA256";
    const ServerTls tls = open();
    const Handshake made = shake_hands(tls.context().get(), client_.get());
    ASSERT_TRUE(made.done);
    EXPECT_STREQ(SSL_get_cipher_name(made.server.get()), "TLS_CHACHA20_POLY1305_SHA256");
    config_.ciphersuites = "TLS_NONSENSE";
    EXPECT_THAT(make_server_context(config_).error().message, HasSubstr("TLS_NONSENSE"));
    config_.ciphersuites.clear();
    config_.ciphers = "NONSENSE";
    EXPECT_THAT(make_server_context(config_).error().message, HasSubstr("NONSENSE"));
}

}  // namespace server_tls_test
}  // namespace causeway::certs
