// Tokens of every algorithm, made here with libcrypto, and each way in which one is refused.
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/explain.h"
#include "gateway/access/auth/jwt.h"

namespace causeway::auth {
namespace jwt_test {

constexpr std::uint64_t kNow = 1'700'000'000;
const std::string kSecret(32, 's');

using KeyPtr = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;

KeyPtr make_ec(const char* curve = "P-256") { return {EVP_EC_gen(curve), EVP_PKEY_free}; }
KeyPtr make_rsa() { return {EVP_RSA_gen(2048), EVP_PKEY_free}; }

std::string number(const EVP_PKEY* key, const char* name, std::size_t size) {
    BIGNUM* value = nullptr;
    EXPECT_EQ(EVP_PKEY_get_bn_param(key, name, &value), 1);
    std::string out(size == 0 ? static_cast<std::size_t>(BN_num_bytes(value)) : size, '\0');
    EXPECT_GT(BN_bn2binpad(value, reinterpret_cast<unsigned char*>(out.data()),
                           static_cast<int>(out.size())),
              0);
    BN_free(value);
    return to_base64url(out);
}

// `more`: further members.
std::string jwk_of(const EVP_PKEY* key, const std::string& id, const std::string& more = "") {
    if (EVP_PKEY_is_a(key, "RSA") == 1) {
        return R"({"kty":"RSA",)" + more + R"("kid":")" + id + R"(","n":")" +
               number(key, OSSL_PKEY_PARAM_RSA_N, 0) + R"(","e":")" +
               number(key, OSSL_PKEY_PARAM_RSA_E, 0) + "\"}";
    }
    return R"({"kty":"EC","crv":"P-256","alg":"ES256","kid":")" + id + R"(","x":")" +
           number(key, OSSL_PKEY_PARAM_EC_PUB_X, 32) + R"(","y":")" +
           number(key, OSSL_PKEY_PARAM_EC_PUB_Y, 32) + "\"}";
}

std::string sign(EVP_PKEY* key, const std::string& input, const EVP_MD* digest = EVP_sha256()) {
    EVP_MD_CTX* context = EVP_MD_CTX_new();
    std::string out(1024, '\0');
    std::size_t size = out.size();
    const auto* bytes = reinterpret_cast<const unsigned char*>(input.data());
    EXPECT_EQ(EVP_DigestSignInit(context, nullptr, digest, nullptr, key), 1);
    EXPECT_EQ(EVP_DigestSign(context, reinterpret_cast<unsigned char*>(out.data()), &size, bytes,
                             input.size()),
              1);
    EVP_MD_CTX_free(context);
    out.resize(size);
    if (EVP_PKEY_is_a(key, "EC") != 1) {
        return out;
    }
    const auto* at = reinterpret_cast<const unsigned char*>(out.data());
    ECDSA_SIG* pair = d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(out.size()));
    const int half = (EVP_PKEY_get_bits(key) + 7) / 8;
    std::string flat(static_cast<std::size_t>(2 * half), '\0');
    auto* bytes_out = reinterpret_cast<unsigned char*>(flat.data());
    BN_bn2binpad(ECDSA_SIG_get0_r(pair), bytes_out, half);
    BN_bn2binpad(ECDSA_SIG_get0_s(pair), bytes_out + half, half);
    ECDSA_SIG_free(pair);
    return flat;
}

std::string unsigned_token(const std::string& header, const std::string& claims) {
    return to_base64url(header) + "." + to_base64url(claims);
}

std::string hs256(const std::string& claims, const std::string& header = R"({"alg":"HS256"})",
                  const std::string& secret = kSecret) {
    const std::string input = unsigned_token(header, claims);
    return input + "." + to_base64url(crypto::hmac(crypto::Digest::kSha256, secret, input));
}

std::string claims(const std::string& more = "") {
    return R"({"sub":"thermo/d1","exp":1700000100)" + more + "}";
}

std::shared_ptr<const Jwks> keys(const std::string& list) {
    auto jwks = Jwks::parse(R"({"keys":[)" + list + "]}");
    EXPECT_TRUE(jwks) << jwks.error().message;
    return jwks ? *jwks : nullptr;
}

std::shared_ptr<const Jwks> secret_key() {
    return keys(R"({"kty":"oct","k":")" + to_base64url(kSecret) + "\"}");
}

JwtFault fault(const std::string& token, const Jwks& jwks, const JwtPolicy& policy = {}) {
    const auto result = verify_jwt(token, jwks, policy, kNow);
    EXPECT_FALSE(result);
    return result ? JwtFault{} : result.error();
}

TEST(Jwt, EachAlgorithm) {
    const KeyPtr ec = make_ec();
    const KeyPtr rsa = make_rsa();
    const auto jwks = keys(jwk_of(ec.get(), "e") + "," + jwk_of(rsa.get(), "r") + "," +
                           R"({"kty":"oct","kid":"h","k":")" + to_base64url(kSecret) + "\"}");
    const std::string for_ec = unsigned_token(R"({"alg":"ES256","kid":"e"})", claims());
    const std::string for_rsa = unsigned_token(R"({"alg":"RS256","kid":"r"})", claims());
    for (const std::string& token :
         {for_ec + "." + to_base64url(sign(ec.get(), for_ec)),
          for_rsa + "." + to_base64url(sign(rsa.get(), for_rsa)),
          hs256(claims(), R"({"alg":"HS256","kid":"h"})"), hs256(claims())}) {
        const auto result = verify_jwt(token, *jwks, {}, kNow);
        ASSERT_TRUE(result) << explain(result.error());
        EXPECT_EQ(result->device_key, "thermo/d1");
        EXPECT_EQ(result->expires_s, 1'700'000'100U);
        EXPECT_TRUE(looks_like_jwt(token));
    }
    EXPECT_TRUE(jwks->holds_secrets());
    // A signature of one key under the name of another.
    const std::string stolen = unsigned_token(R"({"alg":"ES256","kid":"r"})", claims());
    EXPECT_EQ(fault(stolen + "." + to_base64url(sign(ec.get(), stolen)), *jwks),
              JwtFault::kAlgorithm);
    // One bit of R.
    std::string signature = sign(ec.get(), for_ec);
    signature[3] = static_cast<char>(signature[3] ^ 1);
    EXPECT_EQ(fault(for_ec + "." + to_base64url(signature), *jwks), JwtFault::kSignature);
    EXPECT_EQ(fault(for_ec + "." + to_base64url(signature.substr(1)), *jwks), JwtFault::kSignature);
}

// By it a connection is looked at again when the file has changed.
TEST(Jwt, ATokenKnowsItsKeyInAnotherFile) {
    const std::string own = to_base64url(kSecret);
    const std::string other = to_base64url(std::string(32, 'o'));
    const auto key = [](const std::string& id, const std::string& secret) {
        return R"({"kty":"oct","kid":")" + id + R"(","k":")" + secret + "\"}";
    };
    const auto result = verify_jwt(hs256(claims()), *keys(key("a", own)), {}, kNow);
    ASSERT_TRUE(result);
    EXPECT_TRUE(keys(key("c", other) + "," + key("b", own))->holds(result->key));
    EXPECT_FALSE(keys(key("a", other))->holds(result->key));
    EXPECT_FALSE(keys(key("a", own))->holds(""));
}

// An RSA key's public text taken as the secret of HS256.
TEST(Jwt, AKeyHasOneAlgorithm) {
    const KeyPtr rsa = make_rsa();
    const std::string jwk = jwk_of(rsa.get(), "r");
    const auto jwks = keys(jwk);
    EXPECT_FALSE(jwks->holds_secrets());
    EXPECT_EQ(fault(hs256(claims(), R"({"alg":"HS256","kid":"r"})", jwk), *jwks),
              JwtFault::kAlgorithm);
    EXPECT_EQ(fault(hs256(claims(), R"({"alg":"RS256","kid":"r"})", jwk), *jwks),
              JwtFault::kSignature);
}

TEST(Jwt, NoneIsNoAlgorithm) {
    for (const char* algorithm : {"none", "None", "NONE", "", "HS512", "hs256"}) {
        const std::string header = R"({"alg":")" + std::string(algorithm) + "\"}";
        EXPECT_EQ(fault(unsigned_token(header, claims()) + ".", *secret_key()),
                  JwtFault::kAlgorithm);
        EXPECT_EQ(fault(hs256(claims(), header), *secret_key()), JwtFault::kAlgorithm);
    }
    EXPECT_EQ(fault(hs256(claims(), "{}"), *secret_key()), JwtFault::kAlgorithm);
}

TEST(Jwt, Times) {
    const auto jwks = secret_key();
    EXPECT_EQ(fault(hs256(R"({"sub":"p/d"})"), *jwks), JwtFault::kExpired);
    EXPECT_EQ(fault(hs256(R"({"sub":"p/d","exp":"1700000100"})"), *jwks), JwtFault::kExpired);
    EXPECT_EQ(fault(hs256(R"({"sub":"p/d","exp":-1})"), *jwks), JwtFault::kExpired);
    EXPECT_EQ(fault(hs256(R"({"sub":"p/d","exp":1e300})"), *jwks), JwtFault::kExpired);
    EXPECT_EQ(fault(hs256(R"({"sub":"p/d","exp":1699999970})"), *jwks), JwtFault::kExpired);
    EXPECT_TRUE(verify_jwt(hs256(R"({"sub":"p/d","exp":1699999971.5})"), *jwks, {}, kNow));
    EXPECT_EQ(fault(hs256(claims(R"(,"nbf":1700000031)")), *jwks), JwtFault::kNotYet);
    EXPECT_TRUE(verify_jwt(hs256(claims(R"(,"nbf":1700000030)")), *jwks, {}, kNow));
    JwtPolicy short_lived;
    short_lived.lifetime_max_s = 60;
    // The clock of who signed it may be ahead.
    EXPECT_TRUE(verify_jwt(hs256(R"({"sub":"p/d","exp":1700000061})"), *jwks, short_lived, kNow));
    EXPECT_TRUE(verify_jwt(hs256(R"({"sub":"p/d","exp":1700000090})"), *jwks, short_lived, kNow));
    EXPECT_EQ(fault(hs256(R"({"sub":"p/d","exp":1700000091})"), *jwks, short_lived),
              JwtFault::kLifetime);
}

TEST(Jwt, IssuerAudienceDevice) {
    const auto jwks = secret_key();
    JwtPolicy policy;
    policy.issuer = "https://issuer";
    policy.audience = "causeway";
    EXPECT_EQ(fault(hs256(claims()), *jwks, policy), JwtFault::kIssuer);
    EXPECT_EQ(fault(hs256(claims(R"(,"iss":"https://issuer")")), *jwks, policy),
              JwtFault::kAudience);
    EXPECT_EQ(fault(hs256(claims(R"(,"iss":"https://issuer","aud":["x"])")), *jwks, policy),
              JwtFault::kAudience);
    EXPECT_TRUE(verify_jwt(hs256(claims(R"(,"iss":"https://issuer","aud":["x","causeway"])")),
                           *jwks, policy, kNow));
    EXPECT_EQ(fault(hs256(R"({"sub":"+/#","exp":1700000100})"), *jwks), JwtFault::kDevice);
    EXPECT_EQ(fault(hs256(R"({"exp":1700000100})"), *jwks), JwtFault::kDevice);
    policy = {};
    policy.claim = "device";
    EXPECT_TRUE(verify_jwt(hs256(claims(R"(,"device":"a/b")")), *jwks, policy, kNow));
}

TEST(Jwt, OnlyAnAccessTokenMayNameItsClientInstead) {
    const std::string token = hs256(claims(R"(,"client_id":"hub")"));
    JwtPolicy policy;
    policy.audience = "hub";
    EXPECT_TRUE(verify_jwt(token, *secret_key(), policy, kNow));
    EXPECT_EQ(fault(hs256(claims(R"(,"aud":{"x":"hub"})")), *secret_key(), policy),
              JwtFault::kAudience);
    policy.audience_rule = AudienceRule::kIdToken;
    EXPECT_EQ(fault(token, *secret_key(), policy), JwtFault::kAudience);
    EXPECT_EQ(fault(hs256(claims(R"(,"aud":"")")), *secret_key()), JwtFault::kAudience);
}

// Whoever has no key chooses these claims, and copying or printing JSON recurses.
TEST(Jwt, ARefusalShowsLittleOfAStrangersClaims) {
    const auto found = [](const std::string& issuer) {
        return found_in_refused(hs256(R"({"iss":)" + issuer + "}"), JwtFault::kKey, {}, kNow);
    };
    EXPECT_EQ(found(std::string(12'000, '[') + std::string(12'000, ']')),
              "it has `kid` none and `iss` a JSON array");
    EXPECT_LT(found('"' + std::string(20'000, 'x') + '"').size(), 130U);
}

TEST(Jwt, Malformed) {
    const auto jwks = secret_key();
    const std::string good = hs256(claims());
    for (const std::string& bad :
         {std::string(), std::string("."), std::string(".."), std::string("a.b"), good + ".x",
          "=" + good, good + "=", std::string(8193, 'a'),
          hs256(claims(), R"({"alg":"HS256","crit":["x"]})")}) {
        EXPECT_EQ(fault(bad, *jwks), JwtFault::kMalformed) << bad.substr(0, 40);
    }
    EXPECT_EQ(fault(hs256("[]"), *jwks), JwtFault::kMalformed);
    EXPECT_EQ(fault(hs256("\xFF"), *jwks), JwtFault::kMalformed);
    EXPECT_EQ(fault(hs256(claims(), R"({"alg":"HS256","kid":"?"})"), *jwks), JwtFault::kKey);
    EXPECT_EQ(fault(hs256(claims(), R"({"alg":"HS256"})", std::string(32, 't')), *jwks),
              JwtFault::kSignature);
    EXPECT_FALSE(looks_like_jwt("password"));
    EXPECT_FALSE(looks_like_jwt("ey.with space.x"));
    EXPECT_FALSE(looks_like_jwt("1.2.3"));
}

// What an identity provider publishes: keys of other purposes and algorithms beside ours.
TEST(Jwks, WhatCannotBeUsedIsPassedOver) {
    const KeyPtr rsa = make_rsa();
    const KeyPtr other = make_rsa();
    const std::string x(43, 'A');
    const std::string foreign = jwk_of(other.get(), "enc", R"("use":"enc","alg":"RSA-OAEP",)") +
                                "," + jwk_of(other.get(), "wrap", R"("key_ops":["wrapKey"],)") +
                                "," + jwk_of(other.get(), "sha1", R"("use":"sig","alg":"RS1",)") +
                                "," + R"({"kty":"OKP","crv":"X25519","kid":"agree\n\u00e4","x":")" +
                                x + R"("},)" +
                                R"({"kty":"oct","kid":"short","k":"c2hvcnQ"},7,{"kty":"new"},)";
    const auto jwks = keys(foreign + jwk_of(rsa.get(), "s1", R"("use":"sig","alg":"RS256",)"));
    ASSERT_EQ(jwks->keys().size(), 1U);
    EXPECT_FALSE(jwks->holds_secrets());
    const std::string input = unsigned_token(R"({"alg":"RS256","kid":"s1"})", claims());
    EXPECT_TRUE(verify_jwt(input + "." + to_base64url(sign(rsa.get(), input)), *jwks, {}, kNow));
    ASSERT_EQ(jwks->passed_over().size(), 7U);
    EXPECT_EQ(jwks->passed_over()[0], R"(keys[0] (kid "enc") is not for signatures)");
    EXPECT_EQ(jwks->passed_over()[3].substr(0, 24), R"(keys[3] (kid "agree???"))");
    EXPECT_EQ(jwks->passed_over()[4],
              R"(keys[4] (kid "short") k: must be 32 to 128 bytes in base64url)");
    EXPECT_EQ(jwks->passed_over()[5], "keys[5] is no object");
    // Nor do they take the places of others.
    std::string many;
    for (std::size_t i = 0; i < kJwksKeysMax; ++i) {
        many += foreign;
    }
    EXPECT_EQ(keys(many + jwk_of(rsa.get(), "s1"))->passed_over().size(), kJwksKeysMax);
}

TEST(Jwks, FurtherAlgorithms) {
    const KeyPtr rsa = make_rsa();
    const KeyPtr ec = make_ec("P-384");
    const KeyPtr large = make_ec("P-521");
    const KeyPtr ed(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free);
    std::string raw(32, '\0');
    std::size_t size = raw.size();
    ASSERT_EQ(
        EVP_PKEY_get_raw_public_key(ed.get(), reinterpret_cast<unsigned char*>(raw.data()), &size),
        1);
    const auto jwks =
        keys(jwk_of(rsa.get(), "r3", R"("alg":"RS384",)") + "," +
             jwk_of(rsa.get(), "r5", R"("alg":"RS512",)") + "," +
             R"({"kty":"EC","crv":"P-384","kid":"e","x":")" +
             number(ec.get(), OSSL_PKEY_PARAM_EC_PUB_X, 48) + R"(","y":")" +
             number(ec.get(), OSSL_PKEY_PARAM_EC_PUB_Y, 48) + R"("},)" +
             R"({"kty":"EC","crv":"P-521","kid":"l","x":")" +
             number(large.get(), OSSL_PKEY_PARAM_EC_PUB_X, 66) + R"(","y":")" +
             number(large.get(), OSSL_PKEY_PARAM_EC_PUB_Y, 66) + R"("},)" +
             R"({"kty":"OKP","crv":"Ed25519","kid":"o","x":")" + to_base64url(raw) + "\"}");
    struct One {
        const char* header;
        EVP_PKEY* key;
        const EVP_MD* digest;
    };
    for (const One& one : {One{R"({"alg":"RS384","kid":"r3"})", rsa.get(), EVP_sha384()},
                           One{R"({"alg":"RS512","kid":"r5"})", rsa.get(), EVP_sha512()},
                           One{R"({"alg":"ES384","kid":"e"})", ec.get(), EVP_sha384()},
                           One{R"({"alg":"ES512","kid":"l"})", large.get(), EVP_sha512()},
                           One{R"({"alg":"EdDSA","kid":"o"})", ed.get(), nullptr}}) {
        const std::string input = unsigned_token(one.header, claims());
        std::string signature = sign(one.key, input, one.digest);
        EXPECT_TRUE(verify_jwt(input + "." + to_base64url(signature), *jwks, {}, kNow))
            << one.header;
        signature[5] = static_cast<char>(signature[5] ^ 1);
        EXPECT_EQ(fault(input + "." + to_base64url(signature), *jwks), JwtFault::kSignature);
    }
    // RS512's key is not one for RS256.
    const std::string input = unsigned_token(R"({"alg":"RS256","kid":"r5"})", claims());
    EXPECT_EQ(fault(input + "." + to_base64url(sign(rsa.get(), input)), *jwks),
              JwtFault::kAlgorithm);
}

TEST(Jwks, Refused) {
    const std::string x(43, 'A');
    for (const std::string& bad : std::vector<std::string>{
             "", "{}", R"({"keys":{}})", R"({"keys":[]})", R"({"keys":[1]})", R"({"keys":[{}]})",
             R"({"keys":[{"kty":"oct","k":"c2hvcnQ"}]})",
             R"({"keys":[{"kty":"oct","alg":"HS512","k":")" + x + "\"}]}",
             R"({"keys":[{"kty":"oct","use":"enc","k":")" + x + "\"}]}",
             R"({"keys":[{"kty":"RSA","n":"AQAB","e":"AQAB"}]})",
             R"({"keys":[{"kty":"EC","crv":"P-256","x":")" + x + R"(","y":")" + x + "\"}]}",
             R"({"keys":[{"kty":"EC","crv":"P-384","x":")" + x + R"(","y":")" + x + "\"}]}"}) {
        EXPECT_FALSE(Jwks::parse(bad)) << bad;
    }
    const auto leaked = Jwks::parse(R"({"keys":[{"kty":"oct","k":"c2hvcnQtc2VjcmV0"}]})");
    ASSERT_FALSE(leaked);
    EXPECT_EQ(leaked.error().message.find("c2hvcnQ"), std::string::npos);
}

}  // namespace jwt_test
}  // namespace causeway::auth
