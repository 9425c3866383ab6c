#include "certs/issuer.h"

#include <gmock/gmock.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/pkcs7.h>
#include <openssl/rsa.h>
#include <sys/stat.h>

#include <ctime>

#include <absl/strings/str_replace.h>

#include "certs/authority.h"
#include "certs/cluster_trust.h"
#include "core/base/digits.h"
#include "test/certs/support.h"

namespace causeway::certs::issuer_test {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::Ge;
using testing::HasSubstr;
using testing::Le;
using testing::StartsWith;

constexpr std::int64_t kDay = 86'400;

template <typename T>
std::string refusal(const Result<T>& result) {
    return result ? "it was taken" : result.error().message;
}

template <typename Pointer, auto Decode>
Pointer from_der(const std::string& der) {
    const auto* at = reinterpret_cast<const unsigned char*>(der.data());
    return Pointer(Decode(nullptr, &at, static_cast<long>(der.size())));
}

KeyPtr on_curve(const char* curve = "P-256") { return KeyPtr(EVP_EC_gen(curve)); }

EVP_PKEY* rsa() {
    static const KeyPtr key(EVP_RSA_gen(2048));
    return key.get();
}

// A public key of any size, which takes no time to make.
KeyPtr rsa_of(int bits, const char* exponent) {
    const Owned<BIGNUM, BN_free> n(BN_new());
    BN_rand(n.get(), bits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ODD);
    BIGNUM* read = nullptr;
    BN_dec2bn(&read, exponent);
    const Owned<BIGNUM, BN_free> e(read);
    const Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free> builder(OSSL_PARAM_BLD_new());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, n.get());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, e.get());
    const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder.get()));
    const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
        EVP_PKEY_CTX_new_id(EVP_PKEY_RSA, nullptr));
    EVP_PKEY* key = nullptr;
    EVP_PKEY_fromdata_init(context.get());
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get());
    return KeyPtr(key);
}

RequestPtr unsigned_request(EVP_PKEY* key, std::initializer_list<std::string_view> names = {"d"}) {
    RequestPtr request(X509_REQ_new());
    for (const std::string_view name : names) {
        X509_NAME_add_entry_by_NID(X509_REQ_get_subject_name(request.get()), NID_commonName,
                                   MBSTRING_UTF8,
                                   reinterpret_cast<const unsigned char*>(name.data()),
                                   static_cast<int>(name.size()), -1, 0);
    }
    EXPECT_EQ(X509_REQ_set_pubkey(request.get(), key), 1);
    return request;
}

std::string signed_by(const RequestPtr& request, EVP_PKEY* key, const EVP_MD* digest = nullptr) {
    EXPECT_GT(X509_REQ_sign(request.get(), key, digest != nullptr ? digest : digest_for(key)), 0);
    return to_der<i2d_X509_REQ>(request.get());
}

std::string request_of(EVP_PKEY* key) { return signed_by(unsigned_request(key), key); }

std::string pem_of(const std::string& der, const char* label = "CERTIFICATE REQUEST") {
    return absl::StrReplaceAll(certificate_pem(der), {{"CERTIFICATE", label}});
}

TEST(SigningRequests, EachGoodKeyIsTaken) {
    std::vector<KeyPtr> keys;
    for (const char* curve : {"P-256", "P-384", "P-521"}) {
        keys.push_back(on_curve(curve));
    }
    keys.push_back(*new_key(KeyKind::kEd25519));
    keys.emplace_back(EVP_PKEY_dup(rsa()));
    for (const KeyPtr& key : keys) {
        const auto read = read_signing_request(request_of(key.get()));
        ASSERT_TRUE(read) << refusal(read);
        EXPECT_EQ(EVP_PKEY_eq(read->key.get(), key.get()), 1);
        EXPECT_EQ(read->key_hash, public_key_hash(key.get()));
        EXPECT_EQ(read->common_name, "d");
    }
    EXPECT_NE(public_key_hash(keys[0].get()), public_key_hash(on_curve().get()));
}

TEST(SigningRequests, EachFormIsTaken) {
    const std::string der = request_of(on_curve().get());
    const std::string pem = pem_of(der);
    const std::string lines =
        pem.substr(pem.find('\n') + 1, pem.find("-----END") - pem.find('\n') - 1);
    for (const std::string& form :
         {pem, pem + '\0', pem.substr(0, pem.size() - 1), "Certificate Request:\n  text\n" + pem,
          absl::StrReplaceAll(pem, {{"\n", "\r\n"}}), pem_of(der, "NEW CERTIFICATE REQUEST"),
          to_base64(der), lines, absl::StrReplaceAll(lines, {{"\n", "\r\n"}})}) {
        EXPECT_EQ(refusal(read_signing_request(form)), "it was taken") << form;
    }
}

TEST(SigningRequests, OnlyASingleCommonNameCounts) {
    const KeyPtr key = *new_key(KeyKind::kEd25519);  // Without a name, its DER has a short length.
    for (const RequestPtr& request :
         {unsigned_request(key.get(), {}), unsigned_request(key.get(), {"a", "b"}),
          unsigned_request(key.get(), {std::string_view("a\0b", 3)})}) {
        const auto read = read_signing_request(signed_by(request, key.get()));
        ASSERT_TRUE(read) << refusal(read);
        EXPECT_EQ(read->common_name, "");
    }
}

TEST(SigningRequests, WhatIsMalformedIsRefused) {
    const std::string der = request_of(on_curve().get());
    const std::string pem = pem_of(der);
    for (const auto& [bytes, words] : std::vector<std::pair<std::string, std::string>>{
             {"", "it is empty"},
             {"no request!", "not base64"},
             {pem.substr(0, pem.size() / 2), "cut off"},
             {certificate_pem(der), "no PEM block of the kind"},
             {der + '\0', "after its end"},
             {to_base64(der + der), "after its end"},
             {pem + pem, "after its end"},
             {pem + std::string(kSigningRequestBytesMax, '\n'), "too large"}}) {
        EXPECT_THAT(refusal(read_signing_request(bytes)), HasSubstr(words));
        EXPECT_EQ(ERR_peek_error(), 0U) << words;
    }
    for (std::size_t size = 0; size < der.size(); ++size) {
        EXPECT_FALSE(read_signing_request(der.substr(0, size))) << size;
    }
}

TEST(SigningRequests, AKeyMustBeProven) {
    EXPECT_THAT(refusal(read_signing_request(
                    signed_by(unsigned_request(on_curve().get()), on_curve().get()))),
                HasSubstr("signature is wrong"));
    EXPECT_THAT(refusal(read_signing_request(signed_by(unsigned_request(rsa()), rsa(), EVP_md5()))),
                HasSubstr("signed with MD5"));
    EXPECT_EQ(ERR_peek_error(), 0U);
}

TEST(SigningRequests, APssSignatureIsJudgedByItsDigest) {
    const auto signed_with = [](const EVP_MD* digest) {
        const RequestPtr request = unsigned_request(rsa());
        const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
        EVP_PKEY_CTX* signing = nullptr;
        EVP_DigestSignInit(context.get(), &signing, digest, nullptr, rsa());
        EVP_PKEY_CTX_set_rsa_padding(signing, RSA_PKCS1_PSS_PADDING);
        EXPECT_GT(X509_REQ_sign_ctx(request.get(), context.get()), 0);
        return to_der<i2d_X509_REQ>(request.get());
    };
    const std::string good = signed_with(EVP_sha256());
    EXPECT_EQ(refusal(read_signing_request(good)), "it was taken");
    // The identifiers of SHA-256 and of MD5, each with parameters that make them equally long.
    const std::string bad = absl::StrReplaceAll(
        good, {{*from_hex("06096086480165030402010500"), *from_hex("06082a864886f70d0205040100")}});
    EXPECT_THAT(refusal(read_signing_request(bad)), HasSubstr("signed with MD5"));
}

TEST(SigningRequests, WeakAndStrangeKeysAreRefused) {
    const auto refusal_of = [](const KeyPtr& key) {
        return refusal(read_signing_request(signed_by(unsigned_request(key.get()), rsa())));
    };
    EXPECT_THAT(refusal_of(rsa_of(2047, "65537")), HasSubstr("too weak, with RSA of 2047 bits"));
    EXPECT_THAT(refusal_of(rsa_of(8193, "65537")), HasSubstr("too large"));
    EXPECT_THAT(refusal_of(rsa_of(8192, "65537")), HasSubstr("signature is wrong"));
    for (const char* exponent : {"1", "3", "65538", "18446744073709551617"}) {
        EXPECT_THAT(refusal_of(rsa_of(2048, exponent)), HasSubstr("bad RSA exponent")) << exponent;
    }
    for (const char* curve : {"P-192", "P-224", "secp256k1"}) {
        EXPECT_THAT(refusal_of(on_curve(curve)), HasSubstr("is on the curve")) << curve;
    }
    const KeyPtr spelled_out = on_curve();
    EVP_PKEY_set_utf8_string_param(spelled_out.get(), OSSL_PKEY_PARAM_EC_ENCODING, "explicit");
    EXPECT_THAT(refusal_of(spelled_out), HasSubstr("explicit curve parameters"));
    // A DSA key whose numbers are 23, 11, 4 and 18.
    const KeyPtr dsa = from_der<KeyPtr, d2i_PUBKEY>(
        *from_hex("301c301406072a8648ce380401300902011702010b020104030400020112"));
    EXPECT_THAT(refusal_of(dsa), HasSubstr("of a kind that is not taken"));
}

TEST(SigningRequests, ThePointAtInfinityIsRefused) {
    const RequestPtr request = unsigned_request(on_curve().get());
    X509_PUBKEY_set0_param(X509_REQ_get_X509_PUBKEY(request.get()),
                           OBJ_nid2obj(NID_X9_62_id_ecPublicKey), V_ASN1_OBJECT,
                           OBJ_nid2obj(NID_X9_62_prime256v1),
                           static_cast<unsigned char*>(OPENSSL_zalloc(1)), 1);
    EXPECT_THAT(refusal(read_signing_request(signed_by(request, rsa()))),
                HasSubstr("the signing request's key"));
}

class IssuerFolder : public testing::Test {
protected:
    void SetUp() override { ASSERT_TRUE(init_ca(folder_.path(), {.days = 1000})); }

    Issuer only_issuer() { return read_issuers(issuers_).value().at(0); }
    Issuer made_issuer() {
        EXPECT_TRUE(make_issuer(issuers_, folder_.path(), {}));
        return only_issuer();
    }
    // Writes own.crt and own.key as an operator's own tools might, without key identifiers.
    void bring(EVP_PKEY* key, Extensions extensions = {{NID_basic_constraints, "CA:TRUE"}},
               std::int64_t backdate_s = 3600) {
        const Authority root = read_authority(folder_.path()).value();
        const auto made = sign(Draft{"Own issuer", key, root.certificate.get(), root.key.get(),
                                     backdate_s, 10, std::move(extensions)});
        ASSERT_TRUE(made && make_folder(issuers_));
        ASSERT_TRUE(write_pair({own_ + ".crt", own_ + ".key"}, made->get(), key, {"", true}));
    }
    static CertificatePtr signed_for(const Issuer& issuer, const DeviceProfile& profile) {
        return from_der<CertificatePtr, d2i_X509>(
            issuer.sign(make_device_key()->request, profile).value().der);
    }
    // X509_V_OK, or why the root does not vouch for the certificate.
    int verdict_on(const CertificatePtr& leaf, const Issuer& issuer, int purpose) {
        const Owned<X509_STORE, X509_STORE_free> store(X509_STORE_new());
        X509_STORE_add_cert(store.get(), certificate_of(slurp(folder_ / "ca.crt")).get());
        X509_STORE_add_cert(store.get(), certificate_of(issuer.facts().chain_pem).get());
        const Owned<X509_STORE_CTX, X509_STORE_CTX_free> context(X509_STORE_CTX_new());
        X509_STORE_CTX_init(context.get(), store.get(), leaf.get(), nullptr);
        X509_STORE_CTX_set_purpose(context.get(), purpose);
        X509_verify_cert(context.get());
        return X509_STORE_CTX_get_error(context.get());
    }

    Folder folder_;
    std::string issuers_ = folder_ / "issuers";
    std::string own_ = issuers_ + "/own";
};

TEST_F(IssuerFolder, AnIssuerSignsOnlyForClientsAndEndsWithItsParent) {
    const IssuerFacts facts = made_issuer().facts();
    const std::string path = issuers_ + "/" + facts.id;
    EXPECT_THAT(issuer_files(issuers_), ElementsAre(path + ".crt", path + ".key"));
    EXPECT_EQ(facts.id.size(), 16U);
    EXPECT_EQ(facts.subject, "CN=Causeway device issuer " + facts.id);
    EXPECT_EQ(facts.chain_pem, slurp(path + ".crt"));
    EXPECT_THAT(facts.chain_pem, testing::EndsWith(slurp(folder_ / "ca.crt")));
    const X509Ptr own = certificate_of(facts.chain_pem);
    EXPECT_EQ(X509_get_pathlen(own.get()), 0);
    EXPECT_EQ(X509_get_key_usage(own.get()), unsigned{KU_KEY_CERT_SIGN | KU_CRL_SIGN});
    EXPECT_EQ(X509_get_extended_key_usage(own.get()), unsigned{XKU_SSL_CLIENT});
    const auto listed = list_certificates(folder_.path(), ::time(nullptr)).value();
    ASSERT_EQ(listed.size(), 2U);
    EXPECT_EQ(listed[1].name, "Causeway device issuer " + facts.id);
    EXPECT_EQ(listed[1].not_after, listed[0].not_after);
    EXPECT_EQ(facts.ends_s, listed[0].not_after);
}

TEST_F(IssuerFolder, IssuersAreReadOldestFirst) {
    made_issuer();
    ASSERT_TRUE(make_issuer(issuers_, folder_.path(), {}));
    bring(on_curve().get(), {{NID_basic_constraints, "CA:TRUE"}}, kDay);
    spill(issuers_ + "/.hidden.crt", "");
    spill(issuers_ + "/README", "");
    const auto all = read_issuers(issuers_);
    ASSERT_TRUE(all) << refusal(all);
    ASSERT_EQ(all->size(), 3U);
    EXPECT_EQ(all->front().facts().subject, "CN=Own issuer");
    EXPECT_NE(all->at(1).facts().subject, all->at(2).facts().subject);
}

TEST_F(IssuerFolder, AParentMustBeAllowedToSignCas) {
    ASSERT_TRUE(init_intermediate(folder_ / "last", folder_.path(), {.common_name = "last"}));
    EXPECT_THAT(refusal(make_issuer(issuers_, folder_ / "last", {})), HasSubstr("may not sign"));
    ASSERT_TRUE(init_ca(folder_ / "deep", {.path_length = 2}));
    ASSERT_TRUE(init_intermediate(folder_ / "mid", folder_ / "deep", {.common_name = "mid"}));
    ASSERT_TRUE(make_issuer(issuers_, folder_ / "mid", {}));
    EXPECT_THAT(only_issuer().facts().chain_pem, HasSubstr(slurp(folder_ / "mid/ca.crt")));
}

TEST_F(IssuerFolder, NothingOfARequestButItsKeyReachesTheCertificate) {
    const KeyPtr key = on_curve();
    const RequestPtr request = unsigned_request(key.get(), {"node:n1"});
    STACK_OF(X509_EXTENSION)* asked = sk_X509_EXTENSION_new_null();
    for (const auto& [nid, text] :
         Extensions{{NID_basic_constraints, "CA:TRUE"}, {NID_subject_alt_name, "DNS:hub"}}) {
        sk_X509_EXTENSION_push(asked, X509V3_EXT_conf_nid(nullptr, nullptr, nid, text.c_str()));
    }
    X509_REQ_add_extensions(request.get(), asked);
    sk_X509_EXTENSION_pop_free(asked, X509_EXTENSION_free);
    const Issuer issuer = made_issuer();
    const std::int64_t before = ::time(nullptr);
    const auto made = issuer.sign(read_signing_request(signed_by(request, key.get())).value(),
                                  {"p/a,b", {"urn:p/a,DNS:hub", "critical,@x "}, 30});
    const std::int64_t after = ::time(nullptr);
    ASSERT_TRUE(made) << refusal(made);
    const auto leaf = from_der<CertificatePtr, d2i_X509>(made->der);
    EXPECT_EQ(EVP_PKEY_eq(X509_get0_pubkey(leaf.get()), key.get()), 1);
    EXPECT_EQ(verdict_on(leaf, issuer, X509_PURPOSE_SSL_CLIENT), X509_V_OK);
    EXPECT_EQ(verdict_on(leaf, issuer, X509_PURPOSE_SSL_SERVER), X509_V_ERR_INVALID_PURPOSE);
    EXPECT_THAT(alternative_names_in(leaf.get(), GEN_DNS), ElementsAre());
    EXPECT_THAT(made->begins_s + 3600, AllOf(Ge(before), Le(after)));
    EXPECT_THAT(made->ends_s - 30 * kDay, AllOf(Ge(before), Le(after)));
    for (const std::string& form : {made->der, certificate_pem(made->der)}) {
        const CertificateFacts facts = describe_certificate(form).value();
        EXPECT_EQ(facts.common_name, "p/a,b");
        EXPECT_THAT(facts.uris, ElementsAre("urn:p/a,DNS:hub", "critical,@x "));
        EXPECT_FALSE(facts.is_authority);
        EXPECT_EQ(std::tie(facts.serial, facts.fingerprint, facts.ends_s, facts.der),
                  std::tie(made->serial, made->fingerprint, made->ends_s, made->der));
    }
    EXPECT_EQ(certificate_pem(made->der), to_pem(leaf.get()));
}

TEST_F(IssuerFolder, ALongNameIsOnlyInACriticalUri) {
    const Issuer issuer = made_issuer();
    for (const std::size_t size : {64U, 65U}) {
        const CertificatePtr leaf = signed_for(issuer, {std::string(size, 'n'), {"urn:n"}, 1});
        const int at = X509_get_ext_by_NID(leaf.get(), NID_subject_alt_name, -1);
        EXPECT_EQ(X509_EXTENSION_get_critical(X509_get_ext(leaf.get(), at)), size == 65 ? 1 : 0);
        EXPECT_EQ(X509_NAME_entry_count(X509_get_subject_name(leaf.get())), size == 65 ? 0 : 1);
        EXPECT_EQ(verdict_on(leaf, issuer, X509_PURPOSE_SSL_CLIENT), X509_V_OK);
    }
}

TEST_F(IssuerFolder, ReservedAndMissingNamesAreRefused) {
    const Issuer issuer = made_issuer();
    const SigningRequest request = make_device_key()->request;
    for (const char* name : {"node:n1", "operator:ann"}) {
        EXPECT_THAT(refusal(issuer.sign(request, {name, {}, 1})), HasSubstr("must not begin"));
    }
    EXPECT_THAT(refusal(issuer.sign(request, {"", {}, 1})), HasSubstr("needs a name"));
    EXPECT_THAT(refusal(issuer.sign(request, {"d", {std::string("a\0b", 3)}, 1})),
                HasSubstr("zero byte"));
}

TEST_F(IssuerFolder, ACertificateEndsWithItsIssuer) {
    bring(on_curve().get());
    const SigningRequest request = make_device_key()->request;
    EXPECT_EQ(only_issuer().sign(request, {"d", {}, 365})->ends_s, only_issuer().facts().ends_s);
    bring(on_curve().get(), {{NID_basic_constraints, "CA:TRUE"}}, 11 * kDay);
    EXPECT_THAT(refusal(only_issuer().sign(request, {"d", {}, 1})), HasSubstr("has ended"));
    bring(on_curve().get(), {{NID_basic_constraints, "CA:TRUE"}}, -kDay);
    EXPECT_THAT(refusal(only_issuer().sign(request, {"d", {}, 1})), HasSubstr("not valid yet"));
}

TEST_F(IssuerFolder, AnOperatorsOwnIssuerSignsCertificatesAndLists) {
    const KeyPtr p384 = on_curve("P-384");
    const KeyPtr edwards = *new_key(KeyKind::kEd25519);
    for (EVP_PKEY* key : {rsa(), p384.get(), edwards.get()}) {
        bring(key);
        for (const std::string& above : {std::string(), slurp(folder_ / "ca.crt")}) {
            spill(own_ + ".crt", slurp(own_ + ".crt") + above);
            const Issuer issuer = only_issuer();
            EXPECT_EQ(issuer.facts().chain_pem, slurp(own_ + ".crt"));
            EXPECT_EQ(verdict_on(signed_for(issuer, {"d", {}, 1}), issuer, X509_PURPOSE_SSL_CLIENT),
                      X509_V_OK);
            const auto list = from_der<CrlPtr, d2i_X509_CRL>(issuer.revocation_list({}, 1).value());
            EXPECT_EQ(X509_CRL_verify(list.get(), key), 1);
        }
    }
}

TEST_F(IssuerFolder, AnIssuerThatCannotServeIsRefused) {
    const auto fault = [this] { return refusal(read_issuers(issuers_)); };
    EXPECT_THAT(fault(), HasSubstr("cannot read the issuers' folder"));
    bring(rsa(), {{NID_basic_constraints, "CA:FALSE"}});
    EXPECT_THAT(fault(), HasSubstr("own.crt is no CA's"));
    bring(rsa(), {{NID_basic_constraints, "CA:TRUE"}, {NID_ext_key_usage, "serverAuth"}});
    EXPECT_THAT(fault(), HasSubstr("may not sign clients' certificates"));
    bring(on_curve("P-192").get());
    EXPECT_THAT(fault(), HasSubstr("has a key that is on the curve"));
    bring(rsa(), {{NID_basic_constraints, "CA:TRUE"}, {NID_key_usage, "keyCertSign"}});
    EXPECT_THAT(refusal(only_issuer().revocation_list({}, 1)), HasSubstr("needs cRLSign"));
    for (const char* end : {".crt", ".key"}) {
        std::filesystem::copy(own_ + end, issuers_ + "/twin" + end);
        EXPECT_THAT(fault(), HasSubstr(end[1] == 'c' ? "has no partner" : "has the same key as"));
    }
    ::chmod((own_ + ".key").c_str(), 0644);
    EXPECT_THAT(fault(), HasSubstr("chmod"));
    bring(rsa());
    spill(own_ + ".key", slurp(folder_ / "ca.key"));
    EXPECT_THAT(fault(), HasSubstr("own.key does not belong to"));
    spill(own_ + ".crt", slurp(own_ + ".crt") + slurp(own_ + ".crt"));
    EXPECT_THAT(fault(), HasSubstr("has not signed the certificate before it"));
    spill(own_ + ".crt", slurp(folder_ / "ca.crt"));
    EXPECT_THAT(fault(), HasSubstr("is a root"));
}

TEST_F(IssuerFolder, AListNamesItsEntries) {
    const Issuer issuer = made_issuer();
    const std::vector<ListEntry> entries{{"7f02", 2'000'000, "keyCompromise"},
                                         {"4001", 1'000'000, "unspecified"}};
    const auto list = from_der<CrlPtr, d2i_X509_CRL>(issuer.revocation_list(entries, 7).value());
    const X509Ptr own = certificate_of(issuer.facts().chain_pem);
    EXPECT_EQ(X509_CRL_verify(list.get(), X509_get0_pubkey(own.get())), 1);
    EXPECT_EQ(seconds_of(X509_CRL_get0_nextUpdate(list.get())) -
                  seconds_of(X509_CRL_get0_lastUpdate(list.get())),
              7 * kDay + 3600);
    ASSERT_EQ(sk_X509_REVOKED_num(X509_CRL_get_REVOKED(list.get())), 2);
    const X509_REVOKED* last = sk_X509_REVOKED_value(X509_CRL_get_REVOKED(list.get()), 1);
    EXPECT_EQ(serial_text(X509_REVOKED_get0_serialNumber(last)), "7f02");
    EXPECT_EQ(seconds_of(X509_REVOKED_get0_revocationDate(last)), 2'000'000);
    EXPECT_EQ(reason_code_of(last), CRL_REASON_KEY_COMPROMISE);
    EXPECT_TRUE(is_revocation_reason("superseded"));
    EXPECT_FALSE(is_revocation_reason("certificateHold"));
}

TEST_F(IssuerFolder, ACertsOnlyMessageHasTheChainAndNothingElse) {
    const std::string chain = made_issuer().facts().chain_pem;
    const auto message =
        from_der<Owned<PKCS7, PKCS7_free>, d2i_PKCS7>(certs_only_message(chain).value());
    ASSERT_TRUE(message != nullptr && PKCS7_type_is_signed(message.get()));
    const PKCS7_SIGNED& content = *message->d.sign;
    ASSERT_EQ(sk_X509_num(content.cert), 2);
    EXPECT_EQ(to_pem(sk_X509_value(content.cert, 0)) + to_pem(sk_X509_value(content.cert, 1)),
              chain);
    EXPECT_EQ(sk_PKCS7_SIGNER_INFO_num(content.signer_info), 0);
    EXPECT_EQ(content.contents->d.data, nullptr);
    EXPECT_THAT(refusal(certs_only_message("text")), HasSubstr("has no certificate"));
    EXPECT_TRUE(describe_certificate(chain)->is_authority);
}

TEST_F(IssuerFolder, ADeviceKeyMatchesItsRequest) {
    const DeviceKey made = make_device_key().value();
    spill(folder_ / "device.key", made.private_key_pem);
    ::chmod((folder_ / "device.key").c_str(), 0600);
    const KeyPtr key = read_key(folder_ / "device.key", "key").value();
    EXPECT_EQ(read_signing_request(request_of(key.get()))->key_hash, made.request.key_hash);
}

TEST_F(IssuerFolder, AClaimNamesNobodyAndNoNumberReturns) {
    const IssuedFiles first = issue_claim(folder_.path(), "pump").value();
    EXPECT_EQ(first.certificate, folder_ / "claims/pump-1.crt");
    const CertificateFacts facts = describe_certificate(slurp(first.certificate)).value();
    EXPECT_EQ(facts.common_name, "");
    EXPECT_THAT(facts.uris, ElementsAre(std::string(kClaimUri) + "pump"));
    std::filesystem::remove_all(folder_ / "claims");
    EXPECT_EQ(issue_claim(folder_.path(), "pump")->private_key, folder_ / "claims/pump-2.key");
    ASSERT_TRUE(renew(folder_.path(), folder_ / "claims/pump-2.crt"));
    const Listed last = list_certificates(folder_.path(), ::time(nullptr))->back();
    EXPECT_EQ(last.kind, "claim");
    EXPECT_THAT(last.name, StartsWith("OU=Causeway claim 2"));
    EXPECT_TRUE(issue_claim(folder_.path(), std::string(64, 'p')));
    EXPECT_FALSE(issue_claim(folder_.path(), "a,DNS:b"));
}

}  // namespace
}  // namespace causeway::certs::issuer_test
