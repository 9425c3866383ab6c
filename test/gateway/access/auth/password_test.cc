// The hashes of passwords, and the encodings around them.
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/password.h"

namespace causeway::auth {
namespace {

TEST(Password, VerifiesItsOwnAndNoOther) {
    const std::string text = hash_password("correct horse", "0123456789abcdef");
    const auto hash = parse_password_hash(text);
    ASSERT_TRUE(hash);
    EXPECT_TRUE(verify_password(*hash, "correct horse"));
    EXPECT_FALSE(verify_password(*hash, "correct horsf"));
    EXPECT_FALSE(verify_password(*hash, ""));
    EXPECT_EQ(text.find("horse"), std::string::npos);
}

// «RFC 7914» §12: N = 1024, r = 8, p = 16 has too high a p for us; N = 16384, r = 8, p = 1 is ours,
// with the first 32 of its 64 bytes (scrypt's last step is PBKDF2, whose blocks do not depend on
// the length asked for).
TEST(Password, PublishedVector) {
    PasswordHash hash;
    hash.rounds = 14;
    hash.memory = 8;
    hash.lanes = 1;
    hash.salt = "SodiumChloride";
    hash.hash = *from_hex("7023bdcb3afd7348461c06cd81fd38ebfda8fbba904f8e3ea9b543f6545da1f2");
    EXPECT_TRUE(verify_password(hash, "pleaseletmein"));
}

TEST(Password, RefusesWhatIsTooCostlyOrNotOfTheForm) {
    const std::string tail = "$MDEyMzQ1Njc4OWFiY2RlZg$" + std::string(43, 'A');
    EXPECT_TRUE(parse_password_hash("$scrypt$ln=14,r=8,p=1" + tail));
    for (const char* head :
         {"$scrypt$ln=17,r=8,p=1", "$scrypt$ln=64,r=8,p=1", "$scrypt$ln=14,r=255,p=1",
          "$scrypt$ln=14,r=8,p=5", "$scrypt$ln=14,r=0,p=1", "$scrypt$ln=9,r=8,p=1",
          "$scrypt$ln=300,r=8,p=1", "$scrypt$ln=14,r=8", "scrypt$ln=14,r=8,p=1",
          "$argon2id$ln=14,r=8,p=1"}) {
        EXPECT_FALSE(parse_password_hash(head + tail)) << head;
    }
    EXPECT_FALSE(parse_password_hash("$scrypt$ln=14,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg"));
    EXPECT_FALSE(parse_password_hash(""));
}

// The password fits, and those next to it do not.
void expect_only(const std::string& text, const std::string& password) {
    const auto hash = parse_password_hash(text);
    ASSERT_TRUE(hash) << text << ": " << hash.error().message;
    EXPECT_TRUE(verify_password(*hash, password)) << text;
    for (const std::string& other :
         {password + "x", password.substr(1), password + std::string("\0x", 2), std::string()}) {
        EXPECT_FALSE(verify_password(*hash, other)) << text;
    }
}

std::string unhexed(std::string_view hex) { return from_hex(hex).value_or(""); }

TEST(Password, HashesOfOtherPrograms) {
    for (const char* text : {
             // mosquitto_passwd 2.0 -H sha512
             "$6$FCwtItzj0yWW3XL0$F/CF3oPiBrzLBd+rav6Ix/"
             "NzUDFP2CCPYigVmSlihG8SEgt5UoRIBUw145G3wIN9KUBsVI8O3A6KuSCunwsqxQ==",
             // mosquitto_passwd 2.0
             "$7$101$GVEaoW54GXNNZwfl$1K4UB91CjkhrL8HKNqpUnbjIFxNkJjouJXJJWt7FI2GvW8A/wMqdUTx/"
             "NZQK2Iw3JaAD4fvjeMInwArDSdDO8Q==",
             // htpasswd -B -C 4
             "$2y$04$oxknBwmto9HNC9xy1CHWOON5YW2hS4tm8Anm4hbnNQBVaPtRnThQG",
             // argon2 -id -k 64 -t 2 -p 4
             "$argon2id$v=19$m=64,t=2,p=4$c29tZSBzYWx0$uSwi8YYTqGAB0Uh8yoOJR7GYaqAHhI3KfkF5cDYyNpY",
             // argon2 -i -k 64
             "$argon2i$v=19$m=64,t=3,p=1$c29tZSBzYWx0$P0/+oKQWskY1+fMMPnhHH28Nm9ddI0CTJeTeBGcda2k",
         }) {
        expect_only(text, "correct horse");
    }
}

TEST(Password, PublishedVectorsOfTheOtherKinds) {
    // Openwall's crypt_blowfish, and Argon2's reference implementation.
    expect_only("$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW", "U*U");
    expect_only(
        "$argon2id$v=19$m=256,t=2,p=2$c29tZXNhbHQ$bQk8UB/VmZZF4Oo79iDXuL5/0ttZwg2f/5U52iv1cDc",
        "password");
    // «RFC 6070», the second with a hash that is longer than its digest.
    expect_only(
        pbkdf2_hash_text("sha", 2, "salt", unhexed("ea6c014dc72d6f8ccd1ed92ace1d41f0d8de8957")),
        "password");
    expect_only(pbkdf2_hash_text("sha1", 4096, "saltSALTsaltSALTsaltSALTsaltSALTsalt",
                                 unhexed("3d2eec4fe41c849b80c8d83662c0e44a8b291a964cf2f07038")),
                "passwordPASSWORDpassword");
    // «FIPS 180-4» has the digest of "abc".
    const std::string abc =
        unhexed("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    expect_only(salted_hash_text("sha256", SaltPosition::kPrefix, "a", abc), "bc");
    expect_only(salted_hash_text("sha256", SaltPosition::kSuffix, "c", abc), "ab");
    expect_only(salted_hash_text("sha256", SaltPosition::kSuffix, "", abc), "abc");
}

TEST(Password, EachCostIsItsOwn) {
    for (const PasswordCost cost : {PasswordCost::kLight, PasswordCost::kNone}) {
        const std::string text = hash_password("correct horse", "0123456789abcdef", cost);
        expect_only(text, "correct horse");
        const auto hash = parse_password_hash(text);
        EXPECT_TRUE(has_cost(*hash, cost));
        EXPECT_FALSE(has_cost(*hash, PasswordCost::kFull));
        EXPECT_EQ(hash->is_quick(), cost == PasswordCost::kNone);
    }
}

TEST(Password, OnlyWhatLooksGeneratedIsTakenForIt) {
    const std::string password =
        generated_password(std::string(kGeneratedPasswordRandomBytes, 'r'));
    expect_only(hash_generated_password(password), password);
    EXPECT_FALSE(verify_password(*parse_password_hash(hash_generated_password("1234")), "1234"));
}

TEST(Password, EachLimitOfCostIsWhereThePageSays) {
    const std::string tail = "$MDEyMzQ1Njc4OWFiY2RlZg$" + std::string(86, 'A') + "==";
    const std::string bcrypt = "$" + std::string(53, '.');
    const std::pair<std::string, std::string> kLimits[] = {
        {"$7$2000000" + tail, "$7$2000001" + tail},
        {"$7$1" + tail, "$7$99999999999999999999999" + tail},
        {"$pbkdf2-sha256$i=1000000" + tail, "$pbkdf2-sha256$i=1000001" + tail},
        {"$2b$14" + bcrypt, "$2b$15" + bcrypt},
        {"$argon2id$v=19$m=262144,t=4,p=1" + tail, "$argon2id$v=19$m=262145,t=1,p=1" + tail},
        {"$argon2id$v=19$m=1024,p=1,t=1024" + tail, "$argon2id$v=19$m=1024,t=1025,p=1" + tail},
        {"$argon2id$v=19$m=8,t=1,p=1" + tail,
         "$argon2id$v=19$m=8,t=2305843009213693952,p=1" + tail}};
    for (const auto& [within, beyond] : kLimits) {
        EXPECT_TRUE(parse_password_hash(within)) << within;
        const auto refused = parse_password_hash(beyond);
        ASSERT_FALSE(refused) << beyond;
        EXPECT_TRUE(refused.error().message.starts_with("costs more than a login may")) << beyond;
    }
}

TEST(Password, WhatOnlyResemblesAHashIsRefused) {
    const std::string tail = "$MDEyMzQ1Njc4OWFiY2RlZg$" + std::string(43, 'A');
    for (const std::string& text :
         {"$6$saltsalt$" + std::string(86, 'A'),  // of /etc/shadow
          "$7$0$c2FsdA==$" + std::string(86, 'A') + "==", "$7$101" + tail, "$sha512$prefix" + tail,
          "$sha256$infix" + tail, "$pbkdf2-md4$i=1" + tail, "$pbkdf2-sha1$i=-1" + tail,
          "$argon2id$v=16$m=64,t=1,p=1" + tail, "$argon2id$v=19$m=8,t=1,p=2" + tail,
          "$2x$05$" + std::string(53, '.'), "$2b$05$" + std::string(52, '.'),
          std::string("$pbkdf2-sha1$i=1$c2FsdA$AAAA"), std::string("$generated$"), std::string("$"),
          std::string("$$"), std::string("$6$"), std::string("$argon2id$")}) {
        EXPECT_FALSE(parse_password_hash(text)) << text;
    }
}

TEST(Encodings, ThereAndBack) {
    std::string bytes;
    for (int i = 0; i < 70; ++i) {
        EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
        EXPECT_EQ(from_base64url(to_base64url(bytes)), bytes);
        EXPECT_EQ(from_hex(to_hex(bytes)), bytes);
        bytes.push_back(static_cast<char>(i * 37 + 200));
    }
    EXPECT_EQ(to_base64("any carnal pleas"), "YW55IGNhcm5hbCBwbGVhcw==");
    EXPECT_EQ(to_base64url("\xFB\xFF"), "-_8");
}

TEST(Encodings, NoTwoTextsMeanTheSame) {
    EXPECT_FALSE(from_base64("YR=="));  // stray bits
    EXPECT_FALSE(from_base64("Y"));
    EXPECT_FALSE(from_base64("YQ==="));
    EXPECT_FALSE(from_base64("YQ=a"));
    EXPECT_FALSE(from_base64("Y\nQ="));
    EXPECT_FALSE(from_base64url("YQ=="));
    EXPECT_FALSE(from_base64url("+/8"));
    EXPECT_FALSE(from_hex("abc"));
    EXPECT_FALSE(from_hex("zz"));
}

TEST(Crypto, EmptySecretsAreNeverEqual) {
    EXPECT_FALSE(crypto::equal_secrets("", ""));
    EXPECT_FALSE(crypto::equal_secrets("a", "ab"));
    EXPECT_TRUE(crypto::equal_secrets("ab", "ab"));
}

}  // namespace
}  // namespace causeway::auth
