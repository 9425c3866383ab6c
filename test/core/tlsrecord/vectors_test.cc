// Published vectors. Wycheproof's are in wycheproof.txt, with their source.
#include <gtest/gtest.h>

#include <fstream>
#include <numeric>
#include <sstream>

#include "core/tlsrecord/record_layer.h"
#include "test/checkout.h"
#include "test/core/tlsrecord/peer.h"

namespace causeway::tlsrecord {
namespace {

std::string unhex(const std::string& digits) {
    std::string bytes;
    for (std::size_t i = 0; i + 1 < digits.size(); i += 2) {
        bytes += static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16));
    }
    return bytes;
}

// «RFC 8448» §3, "Simple 1-RTT Handshake", by M. Thomson. Copyright 2019 IETF Trust.
TEST(Vectors, TheConnectionOfRfc8448) {
    const std::string client_secret =
        unhex("9e40646ce79a7f9dc05af8889bce6552875afa0b06df0087f792ebb7c17504a5");
    const std::string server_secret =
        unhex("a11af9f05531f856ad47116b45a950328204b4f44bfb6b3a4b4f1f3fcb631643");
    const std::string ticket = unhex(
        "17030300de3a6b8f90414a97d6959c3487680de5134a2b240e6cffac116e95d41d6af8f6b580dcf3"
        "d11d63c758db289a015940252f55713e061dc13e078891a38efbcf5753ad8ef170ad3c7353d16d9d"
        "a773b9ca7f2b9fa1b6c0d4a3d03f75e09c30ba1e62972ac46f75f7b981be63439b2999ce13064615"
        "139891d5e4c5b406f16e3fc181a77ca475840025db2f0a77f81b5ab05b94c01346755f69232c8651"
        "9d86cbeeac87aac347d143f9605d64f650db4d023e70e952ca49fe5137121c74bc2697687e248746"
        "d6df353005f3bce18696129c8153556b3b6c6779b37bf15985684f");
    const std::string client_data = unhex(
        "1703030043a23f7054b62c94d0affafe8228ba55cbefacea42f914aa66bcab3f2b9819a8a5b46b39"
        "5bd54a9a20441e2b62974e1f5a6292a2977014bd1e3deae63aeebb21694915e4");
    const std::string server_data = unhex(
        "17030300432e937e11ef4ac740e538ad36005fc4a46932fc3225d05f82aa1b36e30efaf97d90e6df"
        "fc602dcb501a59a8fcc49c4bf2e5f0a21c0047c2abf332540dd032e167c2955d");
    const std::string client_alert = unhex("1703030013c9872760655666b74d7ff1153efd6db6d0b0e3");
    const std::string server_alert = unhex("1703030013b58fd67166ebf599d24720cfbe7efa7a8864a9");
    std::string payload(50, '\0');
    std::iota(payload.begin(), payload.end(), '\0');

    Handshake handshake;
    handshake.client_secret = client_secret;
    handshake.server_secret = server_secret;
    handshake.sent_count = 1;
    handshake.last_sent = ticket;
    const auto layer = RecordLayer::make(std::make_shared<Crypto>(), handshake);
    ASSERT_NE(layer, nullptr);
    std::string got;
    std::string out;
    const auto echo = [&](std::string_view data) { return layer->write(got.append(data), out); };
    layer->feed(client_data + client_alert, echo, out);
    layer->shutdown(out);
    EXPECT_EQ(got, payload);
    EXPECT_TRUE(layer->peer_closed());
    EXPECT_EQ(out, server_data + server_alert);
}

std::string next_bytes(std::istream& line) {
    std::string digits;
    line >> digits;
    return unhex(digits);
}

void check_aead(Crypto& crypto, bool gcm, bool valid, std::istream& line) {
    const std::string key = next_bytes(line);
    const std::string nonce = next_bytes(line);
    const std::string associated = next_bytes(line);
    const std::string plain = next_bytes(line);
    std::string sealed = next_bytes(line);
    sealed += next_bytes(line);
    const Aead aes = key.size() == 16 ? Aead::kAes128Gcm : Aead::kAes256Gcm;
    const Sealing with{gcm ? aes : Aead::kChaCha20Poly1305, key, nonce, associated};

    std::string opened(sealed.size() - kTagBytes, 'x');
    EXPECT_EQ(crypto.open(with, sealed, opened), valid);
    EXPECT_EQ(opened, valid ? plain : std::string(opened.size(), '\0'));
    std::string text = plain + std::string(kTagBytes, '\0');
    EXPECT_TRUE(crypto.seal(with, text));
    EXPECT_EQ(text == sealed, valid);
}

void check_hkdf(Hash hash, bool valid, std::istream& line) {
    const std::string input = next_bytes(line);
    const std::string salt = next_bytes(line);
    const std::string info = next_bytes(line);
    const std::string expected = next_bytes(line);
    std::size_t size = 0;
    line >> size;
    std::string output(size, '\0');
    EXPECT_EQ(hkdf_expand(hash, hmac(hash, salt, input), info, output), valid);
    EXPECT_TRUE(!valid || output == expected);
}

// One Crypto takes all cases, as it takes all connections of a thread.
TEST(Vectors, Wycheproof) {
    Crypto crypto;
    std::ifstream file(in_checkout("test/core/tlsrecord/wycheproof.txt"));
    int count = 0;
    for (std::string text; std::getline(file, text);) {
        std::istringstream line(text);
        std::string algorithm;
        std::string id;
        std::string result;
        line >> algorithm >> id >> result;
        if (algorithm == "#") {
            continue;
        }
        SCOPED_TRACE(text.substr(0, 32));
        ++count;
        if (algorithm.starts_with("hkdf")) {
            check_hkdf(algorithm == "hkdf_sha256" ? Hash::kSha256 : Hash::kSha384,
                       result == "valid", line);
        } else {
            check_aead(crypto, algorithm == "aes_gcm", result == "valid", line);
        }
    }
    EXPECT_EQ(count, 602);
}

}  // namespace
}  // namespace causeway::tlsrecord
