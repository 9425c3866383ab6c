// Sessions that are handed over, against OpenSSL: as their client, and as the server to compare
// with.
#include "core/io/tls_hand_over.h"
#include "certs/client_certificate.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <map>
#include <random>

#include "core/io/tls.h"
#include "test/core/io/support.h"
#include "test/core/tlsrecord/peer.h"

namespace causeway::io {
namespace {

using tlsrecord::kAlertType;
using tlsrecord::kDataType;
using tlsrecord::key_update;
using tlsrecord::kHandshakeType;
using tlsrecord::Plain;
using Context = std::shared_ptr<ssl_ctx_st>;

std::map<std::string, std::string> logged_keys;  // of the last client, by label

void log_key(const SSL*, const char* line) {
    const std::string text = line;
    std::string& key = logged_keys[text.substr(0, text.find(' '))];
    key.clear();
    for (std::size_t i = text.rfind(' ') + 1; i < text.size(); i += 2) {
        key += static_cast<char>(std::stoi(text.substr(i, 2), nullptr, 16));
    }
}

struct Ends {
    Ends(const Context& server_context, const Context& client_context)
        : server(TlsSession::server(server_context.get()).value()),
          client(TlsSession::client(client_context.get(), "localhost").value()) {}

    static void carry(std::string& bytes, TlsSession& to, std::string& got, std::string& out,
                      std::size_t piece = 1 << 20) {
        const std::string all = std::exchange(bytes, {});
        for (std::size_t at = 0; at == 0 || at < all.size(); at += piece) {
            to.feed(
                std::string_view{all}.substr(at, piece),
                [&](std::string_view data) { return !got.append(data).empty(); }, out);
        }
    }
    // The client sends `first` right behind its part of the handshake.
    void pump(std::size_t piece = 1 << 20, std::string first = {}) {
        do {
            carry(down, *client, at_client, up);
            if (client->write(first, up)) {
                first.clear();
            }
            carry(up, *server, at_server, down, piece);
        } while (!down.empty());
    }
    [[nodiscard]] SSL* ssl() const { return const_cast<SSL*>(client->native()); }
    [[nodiscard]] bool talks(const std::string& text) {
        at_client.clear();
        at_server.clear();
        const bool written = client->write(text, up) && server->write(text, down);
        pump();
        return written && at_client == text && at_server == text;
    }

    std::unique_ptr<TlsSession> server;
    std::unique_ptr<TlsSession> client;
    std::string up;
    std::string down;
    std::string at_server;
    std::string at_client;
};

// What a server has made of a script.
struct Outcome {
    std::string data;
    TlsStatus status{};
    std::vector<Plain> sent;
};

// One KeyUpdate before the next data answers any number of requests («RFC 8446» §4.6.3). OpenSSL
// may send more of them, and earlier.
std::vector<Plain> without_spare_updates(const std::vector<Plain>& all) {
    std::vector<Plain> kept;
    for (std::size_t i = 0; i < all.size(); ++i) {
        const bool before_data = i + 1 < all.size() && all[i + 1].type == kDataType;
        if (before_data || all[i] != Plain{kHandshakeType, key_update(0)}) {
            kept.push_back(all[i]);
        }
    }
    return kept;
}

class HandedOver : public testing::TestWithParam<std::size_t> {  // a place in kSuites
protected:
    void SetUp() override {
        allow_hand_over(ours.get());
        choose_suite(client.get());
    }
    static tlsrecord::Suite suite() { return tlsrecord::kSuites[GetParam()]; }
    static bool tls13() { return suite().version == tlsrecord::Version::kTls13; }
    static const char* cipher() {
        constexpr const char* kNames[] = {
            "TLS_AES_128_GCM_SHA256",        "TLS_AES_256_GCM_SHA384",
            "TLS_CHACHA20_POLY1305_SHA256",  "ECDHE-ECDSA-AES128-GCM-SHA256",
            "ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-ECDSA-CHACHA20-POLY1305"};
        return kNames[GetParam()];
    }
    static void choose_suite(SSL_CTX* context) {
        SSL_CTX_set_max_proto_version(context, tls13() ? TLS1_3_VERSION : TLS1_2_VERSION);
        ASSERT_EQ((tls13() ? SSL_CTX_set_ciphersuites : SSL_CTX_set_cipher_list)(context, cipher()),
                  1);
        SSL_CTX_set_keylog_callback(context, log_key);
    }

    // The client's end, taken from OpenSSL right after a full handshake.
    static tlsrecord::Peer take_client(const Ends& ends) {
        std::string randoms(64, '\0');
        SSL_get_client_random(ends.ssl(), tlsrecord::raw(randoms), 32);
        SSL_get_server_random(ends.ssl(), tlsrecord::raw(randoms) + 32, 32);
        tlsrecord::Peer peer(suite(),
                             logged_keys[tls13() ? "CLIENT_TRAFFIC_SECRET_0" : "CLIENT_RANDOM"],
                             tls13() ? logged_keys["SERVER_TRAFFIC_SECRET_0"] : randoms);
        peer.up.sequence = tls13() ? 0 : 1;
        peer.down.sequence = 1;
        return peer;
    }

    // A record of type 0 stands for a write of the server, and one of type -1 for a damaged one.
    Outcome play(const Context& server, const std::vector<Plain>& script) {
        Ends ends(server, client);
        ends.pump();
        EXPECT_EQ(ends.server->handed_over(), server == ours);
        tlsrecord::Peer peer = take_client(ends);
        std::string message;
        for (const Plain& step : script) {
            if (step.type == 0) {
                ends.server->write(step.bytes, ends.down);
                continue;
            }
            ends.up = peer.up.seal(step.type < 0 ? kDataType : step.type, step.bytes,
                                   step.bytes.size() % 3);
            ends.up.back() = static_cast<char>(ends.up.back() ^ (step.type < 0 ? 1 : 0));
            message += tls13() && step.type == kHandshakeType ? step.bytes : "";
            if (message.size() >= key_update(0).size()) {
                message.clear();
                peer.up.update();
            }
            Ends::carry(ends.up, *ends.server, ends.at_server, ends.down);
        }
        ends.server->shutdown(ends.down);
        return {ends.at_server, ends.server->status(), without_spare_updates(peer.read(ends.down))};
    }

    void compare(const std::vector<Plain>& script) {
        const Outcome own = play(ours, script);
        const Outcome reference = play(theirs, script);
        const std::string told = testing::PrintToString(script);
        EXPECT_TRUE(own.data == reference.data) << told;
        EXPECT_EQ(own.status, reference.status) << told;
        EXPECT_EQ(own.sent, reference.sent) << told;
    }

    Context ours = TestCerts::get().server(certs::Verify::kOptional);
    Context theirs = TestCerts::get().server(certs::Verify::kOptional);
    Context client = TestCerts::get().client();
};
INSTANTIATE_TEST_SUITE_P(Suites, HandedOver,
                         testing::Range(std::size_t{0}, std::size(tlsrecord::kSuites)));

TEST_P(HandedOver, TalksWithOpenSsl) {
    for (const std::size_t piece : {1, 7, 1 << 20}) {
        Ends ends(ours, client);
        ends.pump(piece, "right behind Finished");
        ASSERT_TRUE(ends.server->handed_over()) << ends.server->error();
        EXPECT_EQ(ends.at_server, "right behind Finished");
        EXPECT_EQ(ends.server->cipher(), cipher());
        EXPECT_EQ(ends.server->version(), ends.client->version());
        EXPECT_FALSE(ends.server->resumed() || ends.server->peer());
        for (const std::size_t size : {1, 15, 16, 17, 16383, 16384, 16385, 70000}) {
            EXPECT_TRUE(ends.talks(std::string(size, static_cast<char>(size)))) << size;
            if (tls13()) {
                SSL_key_update(ends.ssl(), size % 2 == 0 ? SSL_KEY_UPDATE_REQUESTED
                                                         : SSL_KEY_UPDATE_NOT_REQUESTED);
            }
        }
        EXPECT_TRUE(ends.talks("last"));
        ends.client->shutdown(ends.up);
        ends.pump();
        EXPECT_EQ(ends.server->status(), TlsStatus::kPeerClosed);
        ends.server->shutdown(ends.down);
        ends.pump();
        EXPECT_EQ(ends.client->status(), TlsStatus::kPeerClosed);
    }
}

TEST_P(HandedOver, AfterAnyNumberOfTicketsAndASecondHello) {
    SSL_CTX_set1_groups_list(client.get(), "X448:P-256");
    for (const std::size_t tickets : {0, 1, 3}) {
        SSL_CTX_set_num_tickets(ours.get(), tickets);
        Ends ends(ours, client);
        ends.pump();
        EXPECT_TRUE(ends.server->handed_over() && ends.talks("hello")) << tickets;
    }
}

TEST_P(HandedOver, KeepsTheCertificateAndResumes) {
    client = TestCerts::get().client("/devices/plant_dev7");
    choose_suite(client.get());
    Ends first(ours, client);
    first.pump();
    Ends second(ours, client);
    SSL_set_session(second.ssl(), SSL_get0_session(first.ssl()));
    second.pump();
    for (Ends* ends : {&first, &second}) {
        ASSERT_TRUE(ends->server->handed_over() && ends->talks("hello"));
        EXPECT_EQ(ends->server->resumed(), ends == &second);
        const TlsPeer peer = ends->server->peer().value_or(TlsPeer{});
        EXPECT_TRUE(peer.verified && peer.common_name == "plant/dev7");
        const TlsSession::Shown shown = ends->server->shown();
        EXPECT_EQ(shown.context, ours.get());
        EXPECT_EQ(shown.chain == nullptr, ends == &second);
        const certs::ClientCertificate kept(shown.certificate, shown.chain, shown.context);
        ends->server->drop_certificate();
        EXPECT_TRUE(ends->server->shown().certificate == nullptr && ends->talks("again"));
        EXPECT_TRUE(kept.trusted_by(theirs.get()));
    }
}

TEST_P(HandedOver, OneThatStaysWithOpenSslDropsTheCertificateIfItCan) {
    client = TestCerts::get().client("/devices/plant_dev7");
    choose_suite(client.get());
    Ends ends(theirs, client);
    ends.pump();
    ASSERT_TRUE(!ends.server->handed_over() && ends.server->peer());
    ends.server->drop_certificate();
    const bool can = tls13() && OPENSSL_version_major() == 3 && OPENSSL_version_minor() == 0;
    EXPECT_EQ(ends.server->shown().certificate == nullptr, can);
    EXPECT_EQ(sk_X509_num(SSL_get0_verified_chain(ends.server->native())) == 0, can);
    ASSERT_TRUE(!tls13() || SSL_key_update(ends.ssl(), SSL_KEY_UPDATE_REQUESTED) == 1);
    EXPECT_TRUE(ends.talks("hello") && ends.talks("again"));
    EXPECT_EQ(ends.server->cipher(), cipher());
}

TEST_P(HandedOver, KeepsToAMaximumFragmentLength) {
    SSL_CTX_set_tlsext_max_fragment_length(client.get(), TLSEXT_max_fragment_length_512);
    Ends ends(ours, client);
    ends.pump();
    EXPECT_TRUE(ends.server->handed_over() && ends.talks(std::string(5000, 'x')));
    compare({{0, std::string(1025, 'x')},
             {kDataType, std::string(512, 'x')},
             {kDataType, std::string(513, 'x')}});
}

TEST_P(HandedOver, RefusesToRenegotiateLikeOpenSsl) {
    SSL_CTX_clear_options(client.get(), SSL_OP_NO_RENEGOTIATION);
    for (const Context& server : tls13() ? std::vector<Context>{} : std::vector{ours, theirs}) {
        Ends ends(server, client);
        ends.pump();
        ASSERT_EQ(SSL_renegotiate(ends.ssl()), 1);
        ends.pump();
        EXPECT_EQ(ends.client->error(), "no renegotiation");
        EXPECT_TRUE(ends.server->error().ends_with(" alert handshake failure"))
            << ends.server->error();
    }
}

// Steps after which a connection goes on, and steps that end it in at least one version.
const std::vector<Plain>& harmless_steps() {
    static const std::vector<Plain> steps = {{kDataType, "a"},
                                             {kDataType, {"b\0\0", 3}},
                                             {kDataType, std::string(16383, 'c')},
                                             {kDataType, ""},
                                             {0, "d"},
                                             {0, std::string(20000, 'e')}};
    return steps;
}

const std::vector<Plain>& odd_steps() {
    static const std::vector<Plain> steps = {{-1, "damaged"},
                                             {kDataType, std::string(16385, 'f')},
                                             {20, "\1"},
                                             {24, "heartbeat"},
                                             {99, "g"},
                                             {kAlertType, {1, 0}},
                                             {kAlertType, {2, 0}},
                                             {kAlertType, {1, 90}},
                                             {kAlertType, {2, 90}},
                                             {kAlertType, {1, 42}},
                                             {kAlertType, {2, 40}},
                                             {kAlertType, {3, 40}},
                                             {kAlertType, "\1"},
                                             {kAlertType, {1, 0, 1, 0}},
                                             {kHandshakeType, key_update(0)},
                                             {kHandshakeType, key_update(1)},
                                             {kHandshakeType, key_update(2)},
                                             {kHandshakeType, key_update(0) + key_update(0)},
                                             {kHandshakeType, {4, 0, 0, 1, 0}},
                                             {kHandshakeType, {20, 0, 0, 1, 0}}};
    return steps;
}

TEST_P(HandedOver, AnswersOddRecordsLikeOpenSsl) {
    for (const Plain& odd : odd_steps()) {
        compare({{kDataType, "before"}, odd, {kDataType, "after"}, {0, "answer"}});
        compare({{kAlertType, {1, 90}}, odd});
    }
    for (std::size_t cut = 1; tls13() && cut < key_update(1).size(); ++cut) {
        const Plain head{kHandshakeType, key_update(1).substr(0, cut)};
        const Plain tail{kHandshakeType, key_update(1).substr(cut)};
        compare({head, tail, {kDataType, "after"}, {0, "answer"}});
        compare({head, {kDataType, "between"}, tail});
    }
}

// More rounds: --gtest_repeat, since each has another seed.
TEST_P(HandedOver, AnswersRandomScriptsLikeOpenSsl) {
    const unsigned seed = std::random_device()();
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 random(seed);
    for (int round = 0; round < 5; ++round) {
        std::vector<Plain> script;
        while (script.size() < 12) {
            const auto& steps = random() % 6 == 0 ? odd_steps() : harmless_steps();
            const Plain update{kHandshakeType, key_update(static_cast<int>(random() % 2))};
            script.push_back(tls13() && random() % 4 == 0 ? update
                                                          : steps[random() % steps.size()]);
        }
        compare(script);
    }
}

TEST(HandOver, OtherCiphersStayWithOpenSsl) {
    const Context server = TestCerts::get().server();
    allow_hand_over(server.get());
    for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
        const Context client = TestCerts::get().client();
        SSL_CTX_set_max_proto_version(client.get(), version);
        for (const Context& one : {server, client}) {
            SSL_CTX_set_cipher_list(one.get(), "ECDHE-ECDSA-AES128-SHA256");
            SSL_CTX_set_ciphersuites(one.get(), "TLS_AES_128_CCM_SHA256");
        }
        Ends ends(server, client);
        ends.pump();
        EXPECT_TRUE(ends.talks("hello"));
        EXPECT_FALSE(ends.server->handed_over());
    }
}

TEST(HandOver, WhatOpenSslHasReadAheadIsNotLost) {
    const Context server = TestCerts::get().server();
    allow_hand_over(server.get());
    SSL_CTX_set_read_ahead(server.get(), 1);
    Ends ends(server, TestCerts::get().client());
    ends.pump(1 << 20, "right behind Finished");
    EXPECT_EQ(ends.at_server, "right behind Finished");
    // From 3.2 on, OpenSSL does not read ahead during a handshake.
    EXPECT_EQ(ends.server->handed_over(), OpenSSL_version_num() >= 0x30200000);
    EXPECT_TRUE(ends.talks("what follows"));
}

}  // namespace
}  // namespace causeway::io
