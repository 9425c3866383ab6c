// What the control group says about issuers and single certificates, in handshakes of each kind of
// context.
#include "certs/cluster_trust.h"

#include <gmock/gmock.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <sys/stat.h>

#include <ctime>
#include <functional>

#include "certs/issue.h"
#include "certs/issuer.h"
#include "certs/lean_library.h"
#include "certs/openssl.h"
#include "certs/peer_tls.h"
#include "certs/server_tls.h"
#include "core/base/digits.h"
#include "test/certs/handshake.h"
#include "test/certs/support.h"

namespace causeway::certs {
namespace cluster_trust_test {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using Change = ServerTls::Change;
using Edit = std::function<void(X509*)>;

constexpr long kDayS = 86'400;
constexpr int kVersions[] = {TLS1_2_VERSION, TLS1_3_VERSION};

struct Signer {
    std::string certificate;  // the file
    std::string key;
    [[nodiscard]] std::string pem() const { return slurp(certificate); }
};

struct Client {
    std::shared_ptr<SslContext> context;
    std::string pem;  // of its own certificate
};

std::string digits_of(const std::string& pem) {
    const Fingerprint fingerprint = fingerprint_of(parse_certificate(pem).get());
    return to_hex(std::string(fingerprint.begin(), fingerprint.end()));
}

Edit extension(int nid, const std::string& text) {
    return [=](X509* certificate) {
        X509_EXTENSION_free(
            X509_delete_ext(certificate, X509_get_ext_by_NID(certificate, nid, -1)));
        X509_EXTENSION* made = X509V3_EXT_nconf_nid(nullptr, nullptr, nid, text.c_str());
        EXPECT_EQ(X509_add_ext(certificate, made, -1), 1) << text;
        X509_EXTENSION_free(made);
    };
}

Edit uri(std::string_view prefix) {
    return extension(NID_subject_alt_name, "DNS:localhost,URI:" + std::string(prefix) + "plant");
}

Edit no_uri() { return extension(NID_subject_alt_name, "DNS:localhost"); }

Edit dates(long from_days, long until_days) {
    return [=](X509* certificate) {
        X509_gmtime_adj(X509_getm_notBefore(certificate), from_days * kDayS);
        X509_gmtime_adj(X509_getm_notAfter(certificate), until_days * kDayS);
    };
}

// The first certificate of `pem` after the edits, signed anew.
std::string signed_by(const Signer& signer, const std::string& pem,
                      const std::vector<Edit>& edits) {
    const CertificatePtr certificate = parse_certificate(pem);
    for (const Edit& edit : edits) {
        edit(certificate.get());
    }
    EXPECT_GT(X509_sign(certificate.get(), read_key(signer.key, "key")->get(), EVP_sha256()), 0);
    return to_pem(certificate.get());
}

// With (r, -s) for the signature (r, s) on P-256.
std::string twin_of(const std::string& pem) {
    const CertificatePtr certificate = parse_certificate(pem);
    const ASN1_BIT_STRING* signature = nullptr;
    X509_get0_signature(&signature, nullptr, certificate.get());
    const unsigned char* at = ASN1_STRING_get0_data(signature);
    const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(
        d2i_ECDSA_SIG(nullptr, &at, ASN1_STRING_length(signature)));
    const Owned<EC_GROUP, EC_GROUP_free> curve(EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1));
    BIGNUM* negated = BN_new();
    BN_sub(negated, EC_GROUP_get0_order(curve.get()), ECDSA_SIG_get0_s(pair.get()));
    ECDSA_SIG_set0(pair.get(), BN_dup(ECDSA_SIG_get0_r(pair.get())), negated);
    unsigned char* der = nullptr;
    const int size = i2d_ECDSA_SIG(pair.get(), &der);
    ASN1_STRING_set0(const_cast<ASN1_BIT_STRING*>(signature), der, size);
    return to_pem(certificate.get());
}

class Cluster : public testing::Test {
protected:
    void SetUp() override {
        CaOptions two_levels;
        two_levels.path_length = 2;
        ASSERT_TRUE(init_ca(root_dir_, two_levels));
        ASSERT_TRUE(issue_server(root_dir_, {"localhost"}));
        ASSERT_TRUE(write_crl(root_dir_, 30));
        const auto made = make_issuer(folder_ / "issuers", root_dir_, {});
        ASSERT_TRUE(made) << made.error().message;
        issuer_ = {made->certificate, made->private_key};
        devices_ = {root_dir_ + "/server.crt", root_dir_ + "/server.key", root_.certificate,
                    Verify::kRequired};
        api_ = devices_;
        devices_.for_devices = true;
    }

    // An intermediate CA without any mark of an issuer, as an operator brings one.
    Signer intermediate(const std::string& name, const std::string& parent) {
        CaOptions options;
        options.common_name = name;
        const std::string dir = folder_ / ("ca" + std::to_string(++files_));
        EXPECT_TRUE(init_intermediate(dir, parent, options));
        return {dir + "/ca.crt", dir + "/ca.key"};
    }
    static std::string dir_of(const Signer& ca) {
        return std::filesystem::path(ca.key).parent_path();
    }
    std::string file_with(const std::string& bytes) {
        std::string path = folder_ / ("file" + std::to_string(++files_));
        spill(path, bytes);
        EXPECT_EQ(::chmod(path.c_str(), 0600), 0);
        return path;
    }
    Client client_showing(const std::string& pem, const std::string& chain = {}) {
        const std::shared_ptr<SslContext> context = *make_client_context({root_.certificate});
        EXPECT_EQ(SSL_CTX_use_certificate_chain_file(context.get(), file_with(pem + chain).c_str()),
                  1);
        EXPECT_EQ(SSL_CTX_use_PrivateKey(context.get(), key_.get()), 1);
        SSL_CTX_set_mode(context.get(), SSL_MODE_NO_AUTO_CHAIN);
        return {context, pem};
    }
    // It sends `chain` behind its own certificate, which is an enrolled one if `issuer_` signs it.
    Client client_of(const Signer& signer, std::vector<Edit> edits = {},
                     const std::string& chain = {}) {
        const CertificatePtr above = parse_certificate(signer.pem());
        edits.insert(edits.begin(), signer.key == issuer_.key ? uri(kEnrolledUri) : no_uri());
        edits.insert(edits.begin(), [&](X509* certificate) {
            X509_set_issuer_name(certificate, X509_get_subject_name(above.get()));
            X509_set_pubkey(certificate, key_.get());
            ASN1_INTEGER_set(X509_get_serialNumber(certificate), ++files_);
            const Owned<AUTHORITY_KEYID, AUTHORITY_KEYID_free> id(AUTHORITY_KEYID_new());
            id->keyid = ASN1_OCTET_STRING_dup(X509_get0_subject_key_id(above.get()));
            X509_add1_ext_i2d(certificate, NID_authority_key_identifier, id.get(), 0,
                              X509V3_ADD_REPLACE);
        });
        return client_showing(signed_by(signer, slurp(root_dir_ + "/server.crt"), edits), chain);
    }

    void announce(const Signer& issuer, bool retired = false) {
        revocations_->set_cluster_trust({{{issuer.pem(), retired}}, {}});
    }
    ServerTls open(const ServerTlsConfig& config) {
        return ServerTls::open(config, nullptr, now_, revocations_).value();
    }
    PeerTls open_links(const std::string& ca_dir, const std::string& name) {
        const IssuedFiles node = issue_node(ca_dir, name, {}).value();
        return PeerTls::open({node.certificate, node.private_key, root_.certificate}, revocations_)
            .value();
    }
    static Handshake visit(const ServerTls& tls, const Client& client,
                           int version = TLS1_3_VERSION) {
        return shake_hands(tls.context().get(), client.context.get(), {{}, nullptr, version});
    }
    static long verdict(const ServerTls& tls, const Client& client) {
        const Handshake made = visit(tls, client);
        const long result = SSL_get_verify_result(made.server.get());
        EXPECT_EQ(made.done, result == X509_V_OK);
        return result;
    }
    static Handshake come_again(const ServerTls& tls, const Handshake& first) {
        SSL* client = first.client.get();
        const Owned<SSL_SESSION, SSL_SESSION_free> session(
            SSL_SESSION_dup(SSL_get0_session(client)));
        return shake_hands(tls.context().get(), SSL_get_SSL_CTX(client),
                           {{}, session.get(), SSL_version(client)});
    }
    static bool was_resumed(const Handshake& made) {
        return made.done && SSL_session_reused(made.server.get()) == 1;
    }
    static bool has_ticket(const Handshake& made) {
        return SSL_SESSION_has_ticket(SSL_get0_session(made.client.get())) == 1;
    }
    static bool link(const PeerTls& from, const PeerTls& to) {
        return shake_hands(to.contexts().server.get(), from.contexts().client.get()).done;
    }

    Folder folder_;
    std::string root_dir_ = folder_ / "root";
    Signer root_{root_dir_ + "/ca.crt", root_dir_ + "/ca.key"};
    Signer issuer_;
    KeyPtr key_{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};  // of all clients
    ServerTlsConfig devices_;
    ServerTlsConfig api_;
    std::shared_ptr<Revocations> revocations_ = std::make_shared<Revocations>();
    std::int64_t now_ = std::time(nullptr);
    int files_ = 0;
};

TEST_F(Cluster, OnlyAnotherValueIsAChange) {
    ServerTls tls = open(devices_);
    revocations_->set_cluster_trust({});
    EXPECT_FALSE(revocations_->take_activity());
    announce(issuer_);
    EXPECT_TRUE(revocations_->take_activity());
    EXPECT_EQ(*tls.refresh(now_, false), Change::kTrust);
    announce(issuer_);
    EXPECT_FALSE(revocations_->take_activity());
    EXPECT_EQ(*tls.refresh(now_, false), Change::kNone);
}

TEST_F(Cluster, WhatTheIssuerSignsEntersWithoutAChain) {
    const DeviceKey key = make_device_key().value();
    key_ = read_key(file_with(key.private_key_pem), "key").value();
    const auto made =
        read_issuers(folder_ / "issuers")
            ->front()
            .sign(key.request, {"plant/d", {std::string(kEnrolledUri) + "plant"}, 30});
    const Client device = client_showing(certificate_pem(made.value().der));
    EXPECT_EQ(verdict(open(devices_), device), X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY);
    announce(issuer_);
    const Handshake first = visit(open(devices_), device);
    ASSERT_TRUE(first.done);
    EXPECT_EQ(sk_X509_NAME_num(SSL_get0_peer_CA_list(first.client.get())), 2) << "both are named";
    devices_.client_ca = file_with(to_pem(parse_certificate(issuer_.pem()).get()));
    EXPECT_EQ(verdict(open(devices_), device), X509_V_OK);
}

TEST_F(Cluster, AnIssuerIsNotTrustedForItself) {
    announce(issuer_);
    ASSERT_TRUE(init_ca(folder_ / "other"));
    devices_.client_ca = folder_ / "other/ca.crt";
    const ServerTls tls = open(devices_);
    EXPECT_NE(verdict(tls, client_of(issuer_)), X509_V_OK);
    EXPECT_NE(verdict(tls, client_of(issuer_, {}, issuer_.pem())), X509_V_OK);
    EXPECT_EQ(sk_X509_NAME_num(SSL_CTX_get_client_CA_list(tls.context().get())), 1);
}

TEST_F(Cluster, ASessionIsResumedAtANodeThatHasNotSeenItsChain) {
    announce(issuer_);
    devices_.ticket_secret = file_with(std::string(64, 's'));
    for (const int version : kVersions) {
        const Handshake first = visit(open(devices_), client_of(issuer_), version);
        const Handshake second = come_again(open(devices_), first);
        ASSERT_TRUE(was_resumed(second));
        for (const Handshake* made : {&first, &second}) {
            EXPECT_THAT(*client_certificate(*made).authorities(),
                        ElementsAre(digits_of(issuer_.pem()), digits_of(root_.pem())));
        }
    }
}

TEST_F(Cluster, CertificatesOfOneChainShareTheirAuthorities) {
    announce(issuer_);
    const ServerTls tls = open(devices_);
    const auto one = client_certificate(visit(tls, client_of(issuer_))).authorities();
    EXPECT_EQ(client_certificate(visit(tls, client_of(issuer_))).authorities(), one);
}

TEST_F(Cluster, ARetiredIssuerEndsSessionsAndTickets) {
    const std::string both = file_with(root_.pem() + issuer_.pem());
    for (const std::string& trusted : {root_.certificate, both}) {
        devices_.client_ca = trusted;
        announce(issuer_);
        ServerTls tls = open(devices_);
        const Handshake first = visit(tls, client_of(issuer_));
        const Handshake resumed = come_again(tls, first);
        const Handshake other = visit(tls, client_of(root_));
        ASSERT_TRUE(was_resumed(resumed));
        announce(issuer_, true);
        ASSERT_EQ(*tls.refresh(now_, false), Change::kTrust);
        EXPECT_FALSE(still_trusted(tls.context().get(), first));
        EXPECT_FALSE(still_trusted(tls.context().get(), resumed));
        EXPECT_FALSE(come_again(tls, first).done);
        EXPECT_EQ(verdict(tls, client_of(issuer_)), X509_V_ERR_CERT_REVOKED);
        EXPECT_EQ(verdict(tls, client_of(issuer_, {}, issuer_.pem())), X509_V_ERR_CERT_REVOKED);
        EXPECT_TRUE(still_trusted(tls.context().get(), other));
        EXPECT_TRUE(was_resumed(come_again(tls, other)));
    }
}

TEST_F(Cluster, OnlyAnEnrolledCertificateNeedsNoListOfItsIssuer) {
    const Signer stranger = intermediate("Stranger", root_dir_);
    announce(issuer_);
    devices_.crls = {root_dir_ + "/ca.crl"};
    devices_.crl_required = true;
    ServerTls tls = open(devices_);
    const Client enrolled = client_of(issuer_, {uri(kEnrolledUri)});
    EXPECT_TRUE(was_resumed(come_again(tls, visit(tls, enrolled))));
    EXPECT_EQ(verdict(tls, client_of(stranger, {uri(kEnrolledUri)}, stranger.pem())),
              X509_V_ERR_UNABLE_TO_GET_CRL);
    revocations_->set_cluster_trust({{{issuer_.pem()}, {stranger.pem()}}, {}});
    ASSERT_EQ(*tls.refresh(now_, false), Change::kTrust);
    EXPECT_EQ(verdict(tls, client_of(stranger, {uri(kEnrolledUri)})), X509_V_OK);
    EXPECT_EQ(verdict(tls, client_of(stranger)), X509_V_ERR_UNABLE_TO_GET_CRL);
    ASSERT_TRUE(revoke(root_dir_, {{}, {}, issuer_.certificate}));
    ASSERT_EQ(*tls.refresh(now_, false), Change::kTrust);
    EXPECT_EQ(verdict(tls, enrolled), X509_V_ERR_CERT_REVOKED) << "the root's list still counts";
    devices_.crls.clear();
    revocations_ = std::make_shared<Revocations>();
    announce(issuer_);
    EXPECT_EQ(verdict(open(devices_), enrolled), X509_V_ERR_UNABLE_TO_GET_CRL) << "and is needed";
}

TEST_F(Cluster, TheApiAndLinksRefuseWhatIsForDevicesBeforeTheClusterHasSpoken) {
    const ServerTls api = open(api_);
    const PeerTls links = open_links(root_dir_, "n1");
    const auto enters_link = [&](const Client& client) {
        return shake_hands(links.contexts().server.get(), client.context.get()).done;
    };
    EXPECT_EQ(verdict(api, client_of(root_)), X509_V_OK);
    EXPECT_TRUE(enters_link(client_of(root_)));
    for (const Client& client :
         {client_of(issuer_, {}, issuer_.pem()), client_of(root_, {uri(kEnrolledUri)}),
          client_of(root_, {uri(kClaimUri)})}) {
        EXPECT_EQ(verdict(api, client), X509_V_ERR_CERT_REJECTED);
        EXPECT_FALSE(enters_link(client));
        EXPECT_EQ(verdict(open(devices_), client), X509_V_OK);
    }
    const Client unmarked = client_of(issuer_, {no_uri()}, issuer_.pem());
    EXPECT_EQ(verdict(api, unmarked), X509_V_ERR_CERT_REJECTED);
    EXPECT_FALSE(enters_link(unmarked));
    EXPECT_EQ(verdict(open(devices_), unmarked), X509_V_ERR_CERT_REJECTED) << "no hub issued it";
}

TEST_F(Cluster, TheApiAndLinksRefuseAnIssuerThatTheOperatorBrought) {
    const Signer brought = intermediate("Brought", root_dir_);
    const Signer below = intermediate("Below", dir_of(brought));
    const PeerTls of_issuer = open_links(dir_of(brought), "n2");
    for (const bool retired : {false, true}) {
        revocations_->set_cluster_trust({});
        ServerTls api = open(api_);
        PeerTls links = open_links(root_dir_, retired ? "n3" : "n1");
        const Client client = client_of(brought, {}, brought.pem());
        const Handshake first = visit(api, client);
        ASSERT_TRUE(first.done && link(of_issuer, links) && link(links, of_issuer));
        announce(brought, retired);
        ASSERT_EQ(*api.refresh(now_, false), Change::kTrust);
        ASSERT_EQ(*links.refresh(false), PeerTls::Change::kTrust);
        EXPECT_EQ(verdict(api, client), X509_V_ERR_CERT_REJECTED);
        EXPECT_EQ(verdict(api, client_of(below, {}, below.pem() + brought.pem())),
                  X509_V_ERR_CERT_REJECTED);
        EXPECT_FALSE(still_trusted(api.context().get(), first));
        EXPECT_FALSE(come_again(api, first).done);
        EXPECT_FALSE(link(of_issuer, links));
        EXPECT_FALSE(link(links, of_issuer));
    }
}

TEST_F(Cluster, NodesWhoseOwnCaBecomesAnIssuerStayTogether) {
    const Signer brought = intermediate("Brought", root_dir_);
    EXPECT_THAT(open_links(dir_of(brought), "n0").warnings(now_, 1),
                Not(Contains(HasSubstr("devices' issuer"))));
    announce(brought);
    const PeerTls one = open_links(dir_of(brought), "n1");
    EXPECT_TRUE(link(one, open_links(dir_of(brought), "n2")));
    EXPECT_THAT(one.warnings(now_, 1), Contains(HasSubstr("devices' issuer CN=Brought")));
    const Client device = client_of(brought, {uri(kEnrolledUri)}, brought.pem());
    EXPECT_FALSE(shake_hands(one.contexts().server.get(), device.context.get()).done);
}

TEST_F(Cluster, AnIssuerMustBeApartFromTheFilesOfLinks) {
    const Signer brought = intermediate("Brought", root_dir_);
    const std::string node = issue_node(dir_of(brought), "n1", {}).value().certificate;
    const std::string alone = file_with(to_pem(parse_certificate(slurp(node)).get()));
    const auto fault = [](const Signer& issuer, const std::vector<std::string>& files) {
        const Result<> apart = check_issuer_apart(issuer.pem(), files);
        return apart ? "" : apart.error().message;
    };
    EXPECT_EQ(fault(issuer_, {root_.certificate, "", node}), "");
    EXPECT_THAT(fault(brought, {root_.certificate, alone}),
                AllOf(HasSubstr("has signed CN=node:n1 in " + alone), HasSubstr("init-issuer")));
    EXPECT_THAT(fault(brought, {brought.certificate}), HasSubstr("is in " + brought.certificate));
    EXPECT_THAT(fault(brought, {folder_ / "missing"}), HasSubstr("missing"));
}

TEST_F(Cluster, ARevokedFingerprintIsRefusedWithItsTwinButNotByLinks) {
    const Client client = client_of(root_);
    const Client twin = client_showing(twin_of(client.pem));
    ASSERT_NE(digits_of(twin.pem), digits_of(client.pem));
    for (const ServerTlsConfig& config : {devices_, api_}) {
        for (const Client* shown : {&client, &twin}) {
            revocations_->set_cluster_trust({});
            ServerTls tls = open(config);
            const Handshake first = visit(tls, *shown);
            const Handshake resumed = come_again(tls, first);
            const Handshake other = visit(tls, client_of(root_));
            ASSERT_TRUE(was_resumed(resumed));
            revocations_->set_cluster_trust({{}, {"no digits", digits_of(client.pem)}});
            ASSERT_EQ(*tls.refresh(now_, false), Change::kTrust);
            EXPECT_EQ(verdict(tls, *shown), X509_V_ERR_CERT_REVOKED);
            EXPECT_FALSE(come_again(tls, first).done);
            EXPECT_FALSE(still_trusted(tls.context().get(), first));
            EXPECT_FALSE(still_trusted(tls.context().get(), resumed));
            EXPECT_TRUE(still_trusted(tls.context().get(), other));
            EXPECT_TRUE(was_resumed(come_again(tls, other)));
        }
    }
    const PeerTls links = open_links(root_dir_, "n1");
    EXPECT_TRUE(shake_hands(links.contexts().server.get(), client.context.get()).done);
}

TEST_F(Cluster, OnlyTheEndOfAnEnrolledCertificateIsForgiven) {
    const Signer stranger = intermediate("Stranger", root_dir_);
    const std::vector<Edit> enrolled{uri(kEnrolledUri), dates(-9, -1)};
    const Client ended = client_of(issuer_, enrolled);
    announce(issuer_);
    EXPECT_EQ(verdict(open(devices_), ended), X509_V_ERR_CERT_HAS_EXPIRED);
    devices_.admits_ended_enrolled = true;
    const ServerTls tls = open(devices_);
    for (const int version : kVersions) {
        const Handshake first = visit(tls, ended, version);
        ASSERT_TRUE(first.done);
        EXPECT_EQ(SSL_get_verify_result(first.server.get()), X509_V_OK);
        EXPECT_TRUE(client_certificate(first).expired());
        EXPECT_FALSE(was_resumed(come_again(tls, first)));
    }
    EXPECT_EQ(verdict(tls, client_of(issuer_, {no_uri(), dates(-9, -1)})),
              X509_V_ERR_CERT_HAS_EXPIRED);
    EXPECT_EQ(verdict(tls, client_of(stranger, enrolled, stranger.pem())),
              X509_V_ERR_CERT_HAS_EXPIRED);
    EXPECT_EQ(verdict(tls, client_of(issuer_, {uri(kEnrolledUri), dates(1, 9)})),
              X509_V_ERR_CERT_NOT_YET_VALID);
    EXPECT_EQ(verdict(tls, client_showing(signed_by(stranger, ended.pem, {}))),
              X509_V_ERR_CERT_SIGNATURE_FAILURE);
    EXPECT_EQ(verdict(tls, client_showing(signed_by(issuer_, ended.pem,
                                                    {extension(NID_ext_key_usage, "serverAuth")}))),
              X509_V_ERR_INVALID_PURPOSE);
    revocations_->set_cluster_trust({{{issuer_.pem()}}, {digits_of(ended.pem)}});
    EXPECT_EQ(verdict(open(devices_), ended), X509_V_ERR_CERT_REVOKED);
    announce(issuer_, true);
    EXPECT_NE(verdict(open(devices_), ended), X509_V_OK);
    announce({file_with(signed_by(root_, issuer_.pem(), {dates(-9, -1)})), {}});
    EXPECT_EQ(verdict(open(devices_), ended), X509_V_ERR_CERT_HAS_EXPIRED) << "its issuer's end";
}

// The issuer's chain is known from the start, so no handshake checks its signature.
TEST_F(Cluster, TheRootOfAKnownChainStillBindsItsCertificates) {
    announce(issuer_);
    const auto under_root_with = [&](const Edit& edit) {
        devices_.client_ca = file_with(signed_by(root_, root_.pem(), {edit}));
        return verdict(open(devices_), client_of(issuer_));
    };
    EXPECT_EQ(under_root_with(dates(-9, 9)), X509_V_OK);
    EXPECT_EQ(under_root_with(dates(-9, -1)), X509_V_ERR_CERT_HAS_EXPIRED);
    EXPECT_EQ(under_root_with(dates(1, 9)), X509_V_ERR_CERT_NOT_YET_VALID);
    EXPECT_EQ(under_root_with(extension(NID_name_constraints, "excluded;DNS:localhost")),
              X509_V_ERR_EXCLUDED_VIOLATION);
    EXPECT_EQ(under_root_with(extension(NID_basic_constraints, "critical,CA:TRUE,pathlen:0")),
              X509_V_ERR_PATH_LENGTH_EXCEEDED);
}

TEST_F(Cluster, ACopyOfAKnownIntermediateWithAnotherKeyIsNotKnown) {
    const Signer plant = intermediate("Plant", root_dir_);
    const Signer other = intermediate("Plant", root_dir_);
    const ServerTls tls = open(devices_);
    ASSERT_EQ(verdict(tls, client_of(plant, {}, plant.pem())), X509_V_OK);
    const KeyPtr key = read_key(other.key, "key").value();
    const Edit replace_key = [&](X509* certificate) { X509_set_pubkey(certificate, key.get()); };
    const Signer forged{file_with(signed_by(other, plant.pem(), {replace_key})), other.key};
    EXPECT_EQ(verdict(tls, client_of(forged, {}, forged.pem())), X509_V_ERR_CERT_SIGNATURE_FAILURE);
    EXPECT_EQ(verdict(tls, client_of(forged, {}, plant.pem())), X509_V_ERR_CERT_SIGNATURE_FAILURE);
    EXPECT_EQ(verdict(tls, client_of(plant, {}, plant.pem())), X509_V_OK);
}

// Else it would come back with the authorities of the CA whose name and key identifier it bears.
TEST_F(Cluster, ASessionIsNotResumedUnderANamesakeOfItsIssuer) {
    const Signer factory = intermediate("Factory", root_dir_);
    const Signer other = intermediate("Factory", root_dir_);
    const KeyPtr key = read_key(other.key, "key").value();
    const Edit replace_key = [&](X509* certificate) { X509_set_pubkey(certificate, key.get()); };
    const Signer namesake{file_with(signed_by(root_, factory.pem(), {replace_key})), other.key};
    const ServerTls tls = open(devices_);
    EXPECT_TRUE(was_resumed(come_again(tls, visit(tls, client_of(factory, {}, factory.pem())))));
    const Handshake again = come_again(tls, visit(tls, client_of(namesake, {}, namesake.pem())));
    ASSERT_TRUE(again.done);
    EXPECT_EQ(client_certificate(again).authorities()->front(), digits_of(namesake.pem()));
}

TEST_F(Cluster, AContextWithoutTicketsResumesNothing) {
    devices_.ticket_secret = file_with(std::string(64, 's'));
    const ServerTls with = open(devices_);
    devices_.tickets = false;
    const ServerTls without = open(devices_);
    for (const int version : kVersions) {
        const Handshake first = visit(with, client_of(root_), version);
        ASSERT_TRUE(has_ticket(first));
        const Handshake again = come_again(without, first);
        EXPECT_TRUE(again.done && !was_resumed(again)) << version;
        EXPECT_FALSE(has_ticket(visit(without, client_of(root_), version))) << version;
    }
}

// OpenSSL's client always names its modes, so the hello is changed on its way.
TEST_F(Cluster, AClientThatNamesNoWayToResumeGetsNoTicket) {
    const ServerTls tls = open(devices_);
    const Client client = client_of(root_);
    const auto tickets_after = [&](std::string_view replacement) {
        const Owned<SSL, SSL_free> ours(SSL_new(tls.context().get()));
        const Owned<SSL, SSL_free> theirs(SSL_new(client.context.get()));
        for (SSL* side : {ours.get(), theirs.get()}) {
            SSL_set_bio(side, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
        }
        SSL_connect(theirs.get());
        char* bytes = nullptr;
        const long size = BIO_get_mem_data(SSL_get_wbio(theirs.get()), &bytes);
        std::string hello(bytes, static_cast<std::size_t>(size));
        hello.replace(hello.find({"\0\x2d\0\2\1\1", 6}), replacement.size(), replacement);
        BIO_write(SSL_get_rbio(ours.get()), hello.data(), static_cast<int>(hello.size()));
        EXPECT_EQ(SSL_get_error(ours.get(), SSL_accept(ours.get())), SSL_ERROR_WANT_READ);
        return SSL_get_num_tickets(ours.get());
    };
    EXPECT_EQ(tickets_after({}), 1U);
    EXPECT_EQ(tickets_after({"\x7a\x7a", 2}), 0U) << "an unknown extension in its place";
    EXPECT_EQ(tickets_after({"\0\x2d\0\2\1\0", 6}), 0U) << "only without a key exchange";
}

TEST_F(Cluster, TheKeyInATicketIsNotDecodedButTheNextOneIs) {
    ServerTls tls = open(devices_);
    for (const int version : kVersions) {
        const Handshake first = visit(tls, client_of(root_), version);
        const Handshake second = come_again(tls, first);
        ASSERT_TRUE(was_resumed(second));
        EXPECT_EQ(X509_get0_pubkey(SSL_get0_peer_certificate(second.server.get())), nullptr);
        EXPECT_EQ(client_certificate(second).fingerprint(),
                  client_certificate(first).fingerprint());
        EXPECT_TRUE(was_resumed(come_again(tls, second)));
        EXPECT_NE(X509_get0_pubkey(parse_certificate(root_.pem()).get()), nullptr);
        EXPECT_EQ(OSSL_LIB_CTX_set0_default(nullptr), OSSL_LIB_CTX_get0_global_default());
    }
}

TEST_F(Cluster, ClientsWithEachKindOfKeyEnter) {
    const ServerTls tls = open(devices_);
    for (EVP_PKEY* key : {EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-384"),
                          EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-521"),
                          EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"),
                          EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{2048})}) {
        key_.reset(key);
        for (const int version : kVersions) {
            EXPECT_TRUE(was_resumed(come_again(tls, visit(tls, client_of(root_), version))))
                << EVP_PKEY_get0_type_name(key) << " " << version;
        }
    }
}

TEST_F(Cluster, TheLeanLibraryDecodesAKeyOnlyIfItsPointIsOnTheCurve) {
    for (const char* form : {"uncompressed", "compressed"}) {
        ASSERT_EQ(EVP_PKEY_set_utf8_string_param(key_.get(),
                                                 OSSL_PKEY_PARAM_EC_POINT_CONVERSION_FORMAT, form),
                  1);
        const CertificatePtr usual = parse_certificate(client_of(root_).pem);
        std::string der(static_cast<std::size_t>(i2d_X509(usual.get(), nullptr)), '\0');
        auto* end = reinterpret_cast<unsigned char*>(der.data());
        i2d_X509(usual.get(), &end);
        const auto decoded = [&] {
            X509* lean = X509_new_ex(lean_library(), nullptr);
            const auto* at = reinterpret_cast<const unsigned char*>(der.data());
            const CertificatePtr parsed(d2i_X509(&lean, &at, static_cast<long>(der.size())));
            return KeyPtr(X509_get_pubkey(parsed.get()));
        };
        EXPECT_EQ(EVP_PKEY_eq(decoded().get(), key_.get()), 1) << form;
        const std::string_view point = bytes_in(X509_get0_pubkey_bitstr(usual.get()));
        der.replace(der.find(point) + 1, point.size() - 1, point.size() - 1, '\xFF');
        EXPECT_EQ(decoded(), nullptr) << form;
        ERR_clear_error();
    }
}

TEST_F(Cluster, AListenerThatVerifiesHasEverySuiteOfOneThatDoesNot) {
    devices_.ciphers = "ALL:eNULL:@SECLEVEL=0";
    devices_.ciphersuites = "TLS_AES_128_CCM_SHA256:TLS_CHACHA20_POLY1305_SHA256";
    const int verifying = sk_SSL_CIPHER_num(SSL_CTX_get_ciphers(open(devices_).context().get()));
    devices_.verify = Verify::kNone;
    EXPECT_EQ(verifying, sk_SSL_CIPHER_num(SSL_CTX_get_ciphers(open(devices_).context().get())));
}

}  // namespace cluster_trust_test
}  // namespace causeway::certs
