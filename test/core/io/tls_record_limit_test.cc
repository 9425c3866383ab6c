// The sizes of a server's records, towards an OpenSSL that is made to send record_size_limit.
#include "core/io/tls_record_limit.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "core/io/tls.h"
#include "core/io/tls_hand_over.h"
#include "test/core/io/support.h"

namespace causeway::io {
namespace tls_record_limit_test {

// The version, and whether the session is handed over.
class RecordLimit : public testing::TestWithParam<std::tuple<int, bool>> {
protected:
    void SetUp() override {
        honour_record_size_limit(server_context.get());
        if (std::get<1>(GetParam())) {
            allow_hand_over(server_context.get());
        }
        SSL_CTX_set_max_proto_version(client_context.get(), std::get<0>(GetParam()));
        SSL_CTX_add_custom_ext(client_context.get(), 28,
                               SSL_EXT_CLIENT_HELLO | SSL_EXT_TLS1_2_SERVER_HELLO |
                                   SSL_EXT_TLS1_3_ENCRYPTED_EXTENSIONS,
                               ask, nullptr, &asked, hear, &confirmed);
    }
    static bool tls13() { return std::get<0>(GetParam()) == TLS1_3_VERSION; }
    static std::string two_bytes(std::size_t number) {
        return {static_cast<char>(number >> 8U), static_cast<char>(number)};
    }

    // NOLINTNEXTLINE(readability-function-size): the parameters are those of OpenSSL
    static int ask(SSL*, unsigned, unsigned, const unsigned char** bytes, std::size_t* size, X509*,
                   std::size_t, int*, void* from) {
        const auto& text = *static_cast<const std::string*>(from);
        *bytes = reinterpret_cast<const unsigned char*>(text.data());
        *size = text.size();
        return text.empty() ? 0 : 1;
    }
    // NOLINTNEXTLINE(readability-function-size): the parameters are those of OpenSSL
    static int hear(SSL*, unsigned, unsigned, const unsigned char* bytes, std::size_t size, X509*,
                    std::size_t, int*, void* to) {
        static_cast<std::string*>(to)->assign(reinterpret_cast<const char*>(bytes), size);
        return 1;
    }

    // The longest plaintext among the records of type 23, as «RFC 8449» counts it under AES-GCM.
    static std::size_t longest(std::string_view records) {
        std::size_t most = 0;
        while (!records.empty()) {
            const std::size_t size = std::size_t{static_cast<unsigned char>(records[3])} << 8U |
                                     static_cast<unsigned char>(records[4]);
            most = records[0] == 23 ? std::max(most, size - (tls13() ? 16 : 24)) : most;
            records.remove_prefix(5 + size);
        }
        return most;
    }

    // Returns all that the server has sent.
    std::string shake_hands(SSL_SESSION* resume = nullptr) {
        confirmed.clear();
        server = TlsSession::server(server_context.get()).value();
        client = TlsSession::client(client_context.get(), "localhost").value();
        SSL_set_session(const_cast<SSL*>(client->native()), resume);
        const auto ignore = [](std::string_view) { return true; };
        std::string all;
        std::string down;
        do {
            std::string up;
            client->feed(std::exchange(down, {}), ignore, up);
            server->feed(up, ignore, down);
            all += down;
        } while (!down.empty());
        return all;
    }

    std::size_t longest_of_data() {
        const std::string data(20'000, 'x');
        std::string down;
        std::string up;
        std::string got;
        EXPECT_TRUE(server->write(data, down)) << server->error();
        client->feed(down, [&](std::string_view bytes) { return !got.append(bytes).empty(); }, up);
        EXPECT_TRUE(got == data) << client->error();
        EXPECT_EQ(server->handed_over(), std::get<1>(GetParam()));
        return longest(down);
    }

    std::shared_ptr<ssl_ctx_st> server_context = TestCerts::get().server();
    std::shared_ptr<ssl_ctx_st> client_context = TestCerts::get().client();
    std::string asked;
    std::string confirmed;
    std::unique_ptr<TlsSession> server;
    std::unique_ptr<TlsSession> client;
};
INSTANTIATE_TEST_SUITE_P(Versions, RecordLimit,
                         testing::Combine(testing::Values(TLS1_2_VERSION, TLS1_3_VERSION),
                                          testing::Bool()));

TEST_P(RecordLimit, IsKeptAndConfirmed) {
    const std::size_t any = tls13() ? 16'385 : 16'384;
    for (const std::size_t limit : {64, 512, 513, 1'000, 16'384, 16'385, 65'535}) {
        asked = two_bytes(limit);
        const std::string handshake = shake_hands();
        const bool below_openssl = tls13() && limit <= 512;
        EXPECT_EQ(confirmed, below_openssl ? "" : two_bytes(any)) << limit;
        EXPECT_LE(longest(handshake), std::max<std::size_t>(limit, 513));
        EXPECT_EQ(longest_of_data(), std::min(limit, any));
    }
}

TEST_P(RecordLimit, TheLowerOfTheClientsAndOursCounts) {
    shake_hands();
    server->limit_records(4'000);
    EXPECT_EQ(confirmed, "");
    EXPECT_EQ(longest_of_data(), tls13() ? 4'001U : 4'000U);
    asked = two_bytes(1'000);
    shake_hands();
    server->limit_records(4'000);
    EXPECT_EQ(longest_of_data(), 1'000U);
}

TEST_P(RecordLimit, AResumedSessionHasItsOwn) {
    asked = two_bytes(2'000);
    shake_hands();
    const std::unique_ptr<TlsSession> first = std::move(client);
    asked = two_bytes(700);
    shake_hands(SSL_get0_session(first->native()));
    EXPECT_TRUE(server->resumed());
    EXPECT_NE(confirmed, "");
    EXPECT_EQ(longest_of_data(), 700U);
}

TEST_P(RecordLimit, IsNotConfirmedBesideAMaximumFragmentLength) {
    SSL_CTX_set_tlsext_max_fragment_length(client_context.get(), TLSEXT_max_fragment_length_1024);
    asked = two_bytes(800);
    shake_hands();
    EXPECT_EQ(confirmed, "");
    EXPECT_EQ(longest_of_data(), 800U);
}

TEST_P(RecordLimit, ABadOneFailsTheHandshake) {
    asked = two_bytes(63);
    shake_hands();
    EXPECT_EQ(server->status(), TlsStatus::kFailed);
    EXPECT_TRUE(client->error().ends_with(" alert illegal parameter")) << client->error();
    asked = "abc";
    shake_hands();
    EXPECT_EQ(client->error(), "tlsv1 alert decode error");
}

}  // namespace tls_record_limit_test
}  // namespace causeway::io
