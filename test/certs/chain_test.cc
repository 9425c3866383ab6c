// Chains of three, root, intermediate and device, against every way in which the CA file may stand
// and the lists may be.
#include <gmock/gmock.h>
#include <openssl/x509v3.h>

#include <ctime>

#include "certs/context.h"
#include "certs/issue.h"
#include "certs/server_tls.h"
#include "test/certs/handshake.h"
#include "test/certs/support.h"

namespace causeway::certs {
namespace {

using testing::Contains;
using testing::HasSubstr;

class Chain : public testing::Test {
protected:
    void SetUp() override {
        ASSERT_TRUE(init_ca(root_));
        ASSERT_TRUE(issue_server(root_, {"localhost"}));
        CaOptions plant;
        plant.common_name = "Plant CA";
        ASSERT_TRUE(init_intermediate(plant_, root_, plant));
        ASSERT_TRUE(issue_device(plant_, "d"));
        ASSERT_TRUE(write_crl(root_, 30));
        ASSERT_TRUE(write_crl(plant_, 30));
        // A device that sends its own certificate alone.
        const X509Ptr alone = certificate_of(slurp(plant_ + "/devices/d.crt"));
        const std::unique_ptr<BIO, decltype(&BIO_free)> pem(BIO_new(BIO_s_mem()), BIO_free);
        ASSERT_EQ(PEM_write_bio_X509(pem.get(), alone.get()), 1);
        char* bytes = nullptr;
        const long size = BIO_get_mem_data(pem.get(), &bytes);
        spill(plant_ + "/devices/alone.crt", {bytes, static_cast<std::size_t>(size)});
        std::filesystem::copy(plant_ + "/devices/d.key", plant_ + "/devices/alone.key");
    }
    // Files one behind the other.
    std::string joined(const std::string& name, const std::vector<std::string>& files) {
        std::string all;
        for (const std::string& file : files) {
            all += slurp(file);
        }
        spill(folder_ / name, all);
        return folder_ / name;
    }
    struct Lists {
        bool root = true;
        bool plant = true;
    };
    ServerTlsConfig config(const std::vector<std::string>& trusted, Lists lists, bool required) {
        ServerTlsConfig made{root_ + "/server.crt", root_ + "/server.key",
                             joined("trusted.crt", trusted), Verify::kRequired};
        std::vector<std::string> files;
        if (lists.root) {
            files.push_back(root_ + "/ca.crl");
        }
        if (lists.plant) {
            files.push_back(plant_ + "/ca.crl");
        }
        if (!files.empty()) {
            made.crls = {joined("lists.crl", files)};
        }
        made.crl_required = required;
        return made;
    }
    // Whether the device gets in, with and without what its CA has put behind its certificate.
    bool enters(const ServerTlsConfig& config, const std::string& leaf = "d") {
        const auto server = make_server_context(config);
        EXPECT_TRUE(server) << server.error().message;
        const std::string path = std::filesystem::path(plant_ + "/devices") / leaf;
        const auto client = make_client_context({root_ + "/ca.crt", path + ".crt", path + ".key"});
        EXPECT_TRUE(client) << client.error().message;
        return shake_hands(server->get(), client->get()).done;
    }
    using Bio = std::unique_ptr<BIO, decltype(&BIO_free)>;
    static Bio reading(const std::string& path) {
        return {BIO_new_file(path.c_str(), "r"), BIO_free};
    }
    static std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key_of(const std::string& dir) {
        return {PEM_read_bio_PrivateKey(reading(dir + "/ca.key").get(), nullptr, nullptr, nullptr),
                EVP_PKEY_free};
    }
    // As other tools would have made the list of the CA in `dir`.
    template <typename Edit>
    static void change_list(const std::string& dir, Edit edit) {
        const std::string path = dir + "/ca.crl";
        X509_CRL* crl = PEM_read_bio_X509_CRL(reading(path).get(), nullptr, nullptr, nullptr);
        edit(crl);
        EXPECT_GT(X509_CRL_sign(crl, key_of(dir).get(), EVP_sha256()), 0);
        const Bio out(BIO_new_file(path.c_str(), "w"), BIO_free);
        EXPECT_EQ(PEM_write_bio_X509_CRL(out.get(), crl), 1);
        X509_CRL_free(crl);
    }
    // ... and a certificate of that CA.
    template <typename Edit>
    static void change_certificate(const std::string& dir, const std::string& path, Edit edit) {
        const X509Ptr certificate = certificate_of(slurp(path));
        edit(certificate.get());
        EXPECT_GT(X509_sign(certificate.get(), key_of(dir).get(), EVP_sha256()), 0);
        const Bio out(BIO_new_file(path.c_str(), "w"), BIO_free);
        EXPECT_EQ(PEM_write_bio_X509(out.get(), certificate.get()), 1);
    }
    // As many CAs make their lists: without the identifier of the key that signed them.
    static void forget_key_id(const std::string& dir) {
        change_list(dir, [](X509_CRL* crl) {
            X509_EXTENSION_free(X509_CRL_delete_ext(
                crl, X509_CRL_get_ext_by_NID(crl, NID_authority_key_identifier, -1)));
        });
    }
    static void forget_key_id(const std::string& dir, const std::string& certificate) {
        change_certificate(dir, certificate, [](X509* one) {
            X509_EXTENSION_free(
                X509_delete_ext(one, X509_get_ext_by_NID(one, NID_authority_key_identifier, -1)));
        });
    }
    // The list is of one distribution point only.
    static void scope_list(const std::string& dir, const std::string& scope) {
        change_list(dir, [&](X509_CRL* crl) {
            X509_EXTENSION* made = X509V3_EXT_conf_nid(
                nullptr, nullptr, NID_issuing_distribution_point, ("critical," + scope).c_str());
            ASSERT_NE(made, nullptr);
            EXPECT_EQ(X509_CRL_add_ext(crl, made, -1), 1);
            X509_EXTENSION_free(made);
        });
    }
    static void name_list(const std::string& dir, const std::string& path, const std::string& url) {
        change_certificate(dir, path, [&](X509* certificate) {
            X509_EXTENSION* made = X509V3_EXT_conf_nid(
                nullptr, nullptr, NID_crl_distribution_points, ("URI:" + url).c_str());
            ASSERT_NE(made, nullptr);
            EXPECT_EQ(X509_add_ext(certificate, made, -1), 1);
            X509_EXTENSION_free(made);
        });
    }

    Folder folder_;
    std::string root_ = folder_ / "root";
    std::string plant_ = folder_ / "plant";
    std::string root_crt_ = root_ + "/ca.crt";
    std::string plant_crt_ = plant_ + "/ca.crt";
    // What a CA file may hold.
    std::vector<std::vector<std::string>> files_ = {
        {root_crt_}, {root_crt_, plant_crt_}, {plant_crt_, root_crt_}, {plant_crt_}};
};

TEST_F(Chain, WhoIsNotRevokedEntersWithAllListsThere) {
    for (const bool key_ids : {true, false}) {
        for (const auto& file : files_) {
            for (const bool required : {false, true}) {
                EXPECT_TRUE(enters(config(file, {}, required)))
                    << file.front() << file.size() << required << key_ids;
            }
        }
        EXPECT_TRUE(enters(config({plant_crt_, root_crt_}, {}, true), "alone"));
        forget_key_id(root_);
        forget_key_id(plant_);
    }
}

TEST_F(Chain, ARevokedDeviceStaysOut) {
    ASSERT_TRUE(revoke(plant_, {{}, "d", {}}));
    for (const bool key_ids : {true, false}) {
        for (const auto& file : files_) {
            EXPECT_FALSE(enters(config(file, {}, false))) << file.front() << file.size() << key_ids;
        }
        forget_key_id(plant_);
    }
}

TEST_F(Chain, ARevokedIntermediateKeepsItsDevicesOutWhereverItStands) {
    ASSERT_TRUE(revoke(root_, {{}, {}, plant_crt_}));
    for (const bool key_ids : {true, false}) {
        for (const auto& file : files_) {
            for (const char* leaf : {"d", "alone"}) {
                EXPECT_FALSE(enters(config(file, {}, false), leaf))
                    << file.front() << file.size() << leaf << key_ids;
            }
        }
        forget_key_id(root_);
    }
    ASSERT_TRUE(revoke(root_, {{}, {}, root_ + "/server.crt"}, {"superseded", 0}));
    EXPECT_FALSE(enters(config({root_crt_, plant_crt_}, {}, false))) << "a late list still counts";
    const auto tls = ServerTls::open(config({root_crt_, plant_crt_}, {}, false), nullptr, 0);
    ASSERT_TRUE(tls);
    EXPECT_THAT(tls->warnings(0, 1), Contains(HasSubstr("Plant CA is revoked")));
}

TEST_F(Chain, WhatARevokedOneHasSignedIsOutToo) {
    CaOptions deep;
    deep.common_name = "Deep root";
    deep.path_length = 2;
    ASSERT_TRUE(init_ca(folder_ / "deep", deep));
    CaOptions first;
    first.common_name = "First";
    ASSERT_TRUE(init_intermediate(folder_ / "first", folder_ / "deep", first));
    CaOptions second;
    second.common_name = "Second";
    ASSERT_TRUE(init_intermediate(folder_ / "second", folder_ / "first", second));
    ASSERT_TRUE(issue_device(folder_ / "second", "d", {}));
    std::filesystem::copy(folder_ / "second/devices/d.crt", plant_ + "/devices/far.crt");
    std::filesystem::copy(folder_ / "second/devices/d.key", plant_ + "/devices/far.key");
    const std::vector<std::string> file = {folder_ / "deep/ca.crt", folder_ / "first/ca.crt",
                                           folder_ / "second/ca.crt"};
    ASSERT_TRUE(write_crl(folder_ / "deep", 30));
    ServerTlsConfig with = config(file, {}, false);
    with.crls = {folder_ / "deep/ca.crl"};
    EXPECT_TRUE(enters(with, "far"));
    ASSERT_TRUE(revoke(folder_ / "deep", {{}, {}, folder_ / "first/ca.crt"}));
    EXPECT_FALSE(enters(with, "far"));
}

TEST_F(Chain, AListThatIsMissingOrLateKeepsOutOnlyWhereItIsRequired) {
    const auto expect = [&](const std::vector<std::string>& file, Lists lists, bool required,
                            bool enter) {
        EXPECT_EQ(enters(config(file, lists, required)), enter)
            << file.front() << file.size() << lists.root << lists.plant << required;
    };
    const auto expect_all = [&](Lists lists, const std::vector<bool>& entering) {
        for (std::size_t i = 0; i < files_.size(); ++i) {
            expect(files_[i], lists, false, true);
            expect(files_[i], lists, true, entering[i]);
        }
    };
    // Above a CA that stands there without its root nobody's list can be asked for.
    expect_all({false, true}, {false, false, false, true});
    expect_all({true, false}, {false, false, false, false});
    expect_all({false, false}, {false, false, false, false});
    ASSERT_TRUE(write_crl(root_, 0));
    expect_all({}, {false, false, false, true});
    ASSERT_TRUE(write_crl(root_, 30));
    ASSERT_TRUE(write_crl(plant_, 0));
    expect_all({}, {false, false, false, false});
}

TEST_F(Chain, ARevokedIntermediateEndsTheSessionsOfItsDevices) {
    const std::vector<std::string> trusted = {root_crt_, plant_crt_};
    auto tls = ServerTls::open(config(trusted, {}, false), nullptr, ::time(nullptr));
    ASSERT_TRUE(tls);
    const std::string leaf = plant_ + "/devices/d";
    const auto client = *make_client_context({root_crt_, leaf + ".crt", leaf + ".key"});
    const Handshake first = shake_hands(tls->context().get(), client.get());
    ASSERT_TRUE(first.done);
    SSL_SESSION* session = SSL_get1_session(first.client.get());
    const Handshake resumed = shake_hands(tls->context().get(), client.get(), {{}, session});
    SSL_SESSION_free(session);
    ASSERT_EQ(SSL_session_reused(resumed.server.get()), 1);
    ASSERT_TRUE(revoke(root_, {{}, {}, plant_crt_}));
    static_cast<void>(config(trusted, {}, false));  // writes the lists anew
    ASSERT_EQ(*tls->refresh(::time(nullptr), false), ServerTls::Change::kTrust);
    EXPECT_FALSE(still_trusted(tls->context().get(), first));
    EXPECT_FALSE(still_trusted(tls->context().get(), resumed));
}

// As CAs publish them, while few of them write the place into the certificates.
TEST_F(Chain, AListOfOneDistributionPointKeepsOutWhomItNames) {
    const std::string devices = root_ + "/devices/";
    for (const char* name : {"silent", "here", "elsewhere", "revoked"}) {
        ASSERT_TRUE(issue_device(root_, name));
    }
    name_list(root_, devices + "here.crt", "http://ca.example/root.crl");
    name_list(root_, devices + "elsewhere.crt", "http://ca.example/other.crl");
    ASSERT_TRUE(revoke(root_, {{}, "revoked", {}}));
    scope_list(root_, "fullname:URI:http://ca.example/root.crl");
    scope_list(plant_, "fullname:URI:http://ca.example/plant.crl");
    for (const bool required : {false, true}) {
        const ServerTlsConfig with = config({root_crt_}, {}, required);
        EXPECT_TRUE(enters(with, devices + "silent")) << required;
        EXPECT_TRUE(enters(with, devices + "here")) << required;
        EXPECT_EQ(enters(with, devices + "elsewhere"), !required);
        EXPECT_FALSE(enters(with, devices + "revoked")) << required;
        EXPECT_TRUE(enters(with)) << "through an intermediate; " << required;
    }
    ASSERT_TRUE(write_crl(root_, 30));
    scope_list(root_, "onlyCA:TRUE");
    EXPECT_TRUE(enters(config({root_crt_}, {}, false), devices + "silent"));
    EXPECT_FALSE(enters(config({root_crt_}, {}, true), devices + "silent"))
        << "it says nothing of devices";
    EXPECT_TRUE(enters(config({root_crt_}, {}, true)));
}

// A root that was made anew under its old name, both trusted for a while, and certificates that do
// not say which key signed them.
TEST_F(Chain, OfTwoCasWithOneNameTheOneThatSignedCounts) {
    const std::string one = folder_ / "one";
    const std::string two = folder_ / "two";
    for (const std::string& dir : {one, two}) {
        ASSERT_TRUE(init_ca(dir));
        ASSERT_TRUE(issue_device(dir, "d"));
        ASSERT_TRUE(issue_device(dir, "revoked"));
        ASSERT_TRUE(revoke(dir, {{}, "revoked", {}}));
        forget_key_id(dir);
        forget_key_id(dir, dir + "/devices/d.crt");
        forget_key_id(dir, dir + "/devices/revoked.crt");
    }
    for (const auto& [first, second] : {std::pair(one, two), std::pair(two, one)}) {
        ServerTlsConfig with =
            config({first + "/ca.crt", second + "/ca.crt"}, {false, false}, false);
        for (const bool required : {false, true}) {
            for (const std::string& dir : {one, two}) {
                EXPECT_TRUE(enters(with, dir + "/devices/d")) << first << dir << required;
            }
            with.crls = {joined("both.crl", {first + "/ca.crl", second + "/ca.crl"})};
            with.crl_required = true;
        }
        for (const std::string& dir : {one, two}) {
            EXPECT_TRUE(enters(with, dir + "/devices/d")) << first << dir;
            EXPECT_FALSE(enters(with, dir + "/devices/revoked")) << first << dir;
        }
    }
}

TEST_F(Chain, ARootThatIsGoneTakesItsResumedSessionsAlongThoughAnotherHasItsName) {
    ASSERT_TRUE(issue_device(root_, "old"));
    const std::string leaf = root_ + "/devices/old";
    forget_key_id(root_, leaf + ".crt");
    const std::string fresh = folder_ / "fresh";
    ASSERT_TRUE(init_ca(fresh));
    auto tls =
        ServerTls::open(config({root_crt_}, {false, false}, false), nullptr, std::time(nullptr));
    ASSERT_TRUE(tls);
    const auto client = *make_client_context({root_crt_, leaf + ".crt", leaf + ".key"});
    const Handshake first = shake_hands(tls->context().get(), client.get());
    ASSERT_TRUE(first.done);
    SSL_SESSION* session = SSL_get1_session(first.client.get());
    const Handshake resumed = shake_hands(tls->context().get(), client.get(), {{}, session});
    SSL_SESSION_free(session);
    ASSERT_EQ(SSL_session_reused(resumed.server.get()), 1);
    joined("trusted.crt", {fresh + "/ca.crt", root_crt_});
    ASSERT_EQ(*tls->refresh(std::time(nullptr), false), ServerTls::Change::kTrust);
    EXPECT_TRUE(still_trusted(tls->context().get(), resumed));
    joined("trusted.crt", {fresh + "/ca.crt"});
    ASSERT_EQ(*tls->refresh(std::time(nullptr), false), ServerTls::Change::kTrust);
    EXPECT_FALSE(still_trusted(tls->context().get(), resumed));
}

// What is kept of certificates is shared among those of one CA. Each must still be judged by
// itself, also where two CAs have one name, and whichever came first.
TEST_F(Chain, CertificatesThatAreKeptTogetherAreJudgedApart) {
    const std::string twin = folder_ / "twin";
    ASSERT_TRUE(init_ca(twin));
    const std::string twin_crt = twin + "/ca.crt";
    std::vector<std::string> leaves;
    for (const std::string& dir : {root_, twin}) {
        for (const std::string name : {"a", "b", "old-a", "old-b"}) {
            ASSERT_TRUE(issue_device(dir, name));
            leaves.push_back(std::filesystem::path(dir) / "devices" / name);
            if (name.starts_with("old")) {
                forget_key_id(dir, leaves.back() + ".crt");
            }
        }
    }
    const auto context = [&](const std::vector<std::string>& trusted, bool list) {
        return make_server_context(config(trusted, {list, false}, false)).value();
    };
    const auto before = context({root_crt_, twin_crt}, false);
    std::vector<ClientCertificate> verified;
    std::vector<ClientCertificate> resumed;
    for (const std::string& leaf : leaves) {
        const auto client = *make_client_context({root_crt_, leaf + ".crt", leaf + ".key"});
        const Handshake first = shake_hands(before.get(), client.get());
        ASSERT_TRUE(first.done) << leaf;
        const Handshake again =
            shake_hands(before.get(), client.get(), {{}, SSL_get0_session(first.client.get())});
        ASSERT_EQ(SSL_session_reused(again.server.get()), 1);
        verified.push_back(client_certificate(first));
        resumed.push_back(client_certificate(again));
    }
    const auto staying = [&](const std::shared_ptr<SslContext>& after) {
        std::string signs;
        for (const auto* all : {&verified, &resumed}) {
            for (const ClientCertificate& one : *all) {
                signs += one.trusted_by(after.get()) ? '+' : '-';
            }
            signs += ' ';
        }
        return signs;
    };
    EXPECT_EQ(staying(context({twin_crt, root_crt_}, true)), "++++++++ ++++++++ ");
    EXPECT_EQ(staying(context({root_crt_}, false)), "++++---- ++++---- ");
    EXPECT_EQ(staying(context({twin_crt}, false)), "----++++ ----++++ ");
    EXPECT_EQ(staying(context({leaves[0] + ".crt", leaves[3] + ".crt"}, false)),
              "+--+---- +--+---- ");
    ASSERT_TRUE(revoke(root_, {{}, "a", {}}));
    ASSERT_TRUE(revoke(root_, {{}, "old-b", {}}));
    EXPECT_EQ(staying(context({root_crt_, twin_crt}, true)), "-++-++++ -++-++++ ");
}

TEST_F(Chain, NodesLookAtListsAboveTheirOwnCa) {
    IssueOptions options;
    ASSERT_TRUE(issue_node(plant_, "n1", {}, options));
    const std::string node = plant_ + "/nodes/n1";
    const auto links = [&] {
        return make_peer_contexts({node + ".crt", node + ".key",
                                   joined("trusted.crt", {root_crt_, plant_crt_}),
                                   joined("lists.crl", {root_ + "/ca.crl", plant_ + "/ca.crl"})});
    };
    const auto good = links();
    ASSERT_TRUE(good) << good.error().message;
    EXPECT_TRUE(shake_hands(good->server.get(), good->client.get()).done);
    ASSERT_TRUE(revoke(root_, {{}, {}, plant_crt_}));
    const auto bad = links();
    ASSERT_TRUE(bad) << bad.error().message;
    EXPECT_FALSE(shake_hands(good->server.get(), bad->client.get()).done);
    EXPECT_FALSE(shake_hands(bad->server.get(), good->client.get()).done);
}

}  // namespace
}  // namespace causeway::certs
