#include "gateway/access/auth/jwks.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/json_reader.h"

namespace causeway::auth {

using Json = nlohmann::json;

namespace {

constexpr std::size_t kSharedKeyBytesMin = 32;
constexpr std::size_t kSharedKeyBytesMax = 128;
constexpr std::size_t kRsaBytesMin = 256;
constexpr std::size_t kRsaBytesMax = 512;
constexpr std::size_t kEd25519Bytes = 32;
constexpr std::size_t kMarkBytes = 12;     // 72 bits, and a std::string without an allocation
constexpr std::size_t kIdBytesShown = 64;  // of a "kid" in a text

// An algorithm, and the kind of key that it needs. In the order of JwtAlgorithm.
struct Form {
    JwtAlgorithm algorithm;
    std::string_view name;
    std::string_view type;
    std::string_view curve;
    const char* group;             // libcrypto's name of the curve
    std::size_t coordinate_bytes;  // of an elliptic curve
    const EVP_MD* (*digest)();
};
constexpr std::array<Form, 11> kForms = {{
    {JwtAlgorithm::kHs256, "HS256", "oct", "", nullptr, 0, nullptr},
    {JwtAlgorithm::kRs256, "RS256", "RSA", "", nullptr, 0, EVP_sha256},
    {JwtAlgorithm::kRs384, "RS384", "RSA", "", nullptr, 0, EVP_sha384},
    {JwtAlgorithm::kRs512, "RS512", "RSA", "", nullptr, 0, EVP_sha512},
    {JwtAlgorithm::kPs256, "PS256", "RSA", "", nullptr, 0, EVP_sha256},
    {JwtAlgorithm::kPs384, "PS384", "RSA", "", nullptr, 0, EVP_sha384},
    {JwtAlgorithm::kPs512, "PS512", "RSA", "", nullptr, 0, EVP_sha512},
    {JwtAlgorithm::kEs256, "ES256", "EC", "P-256", "prime256v1", 32, EVP_sha256},
    {JwtAlgorithm::kEs384, "ES384", "EC", "P-384", "secp384r1", 48, EVP_sha384},
    {JwtAlgorithm::kEs512, "ES512", "EC", "P-521", "secp521r1", 66, EVP_sha512},
    {JwtAlgorithm::kEdDsa, "EdDSA", "OKP", "Ed25519", nullptr, 0, nullptr},
}};

const Form& form_of(JwtAlgorithm algorithm) { return kForms[static_cast<std::size_t>(algorithm)]; }

template <auto Free>
struct Freer {
    template <typename T>
    void operator()(T* object) const {
        Free(object);
    }
};
using BuildPtr = std::unique_ptr<OSSL_PARAM_BLD, Freer<OSSL_PARAM_BLD_free>>;
using ParamsPtr = std::unique_ptr<OSSL_PARAM, Freer<OSSL_PARAM_free>>;
using KeyContextPtr = std::unique_ptr<EVP_PKEY_CTX, Freer<EVP_PKEY_CTX_free>>;
using DigestContextPtr = std::unique_ptr<EVP_MD_CTX, Freer<EVP_MD_CTX_free>>;
using NumberPtr = std::unique_ptr<BIGNUM, Freer<BN_free>>;
using SignaturePtr = std::unique_ptr<ECDSA_SIG, Freer<ECDSA_SIG_free>>;
using SharedKey = std::shared_ptr<EVP_PKEY>;

const unsigned char* octets_of(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

std::optional<std::string> bytes(const Json& object, const char* key) {
    return from_base64url(text_of(object, key));
}

NumberPtr big_number(std::string_view big_endian) {
    return NumberPtr(
        BN_bin2bn(octets_of(big_endian), static_cast<int>(big_endian.size()), nullptr));
}

SharedKey make_key(const char* type, OSSL_PARAM_BLD* build) {
    const ParamsPtr params(OSSL_PARAM_BLD_to_param(build));
    const KeyContextPtr context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
    EVP_PKEY* key = nullptr;
    if (params == nullptr || context == nullptr || EVP_PKEY_fromdata_init(context.get()) != 1 ||
        EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, params.get()) != 1) {
        return nullptr;
    }
    return {key, EVP_PKEY_free};
}

SharedKey rsa_key(const Json& json) {
    const auto modulus = bytes(json, "n");
    const auto exponent = bytes(json, "e");
    if (!modulus || !exponent || modulus->size() < kRsaBytesMin || modulus->size() > kRsaBytesMax ||
        exponent->empty() || exponent->size() > 8) {
        return nullptr;
    }
    const BuildPtr build(OSSL_PARAM_BLD_new());
    const NumberPtr n = big_number(*modulus);
    const NumberPtr e = big_number(*exponent);
    if (build == nullptr || n == nullptr || e == nullptr || BN_num_bits(n.get()) < 2048 ||
        OSSL_PARAM_BLD_push_BN(build.get(), OSSL_PKEY_PARAM_RSA_N, n.get()) != 1 ||
        OSSL_PARAM_BLD_push_BN(build.get(), OSSL_PKEY_PARAM_RSA_E, e.get()) != 1) {
        return nullptr;
    }
    return make_key("RSA", build.get());
}

SharedKey ec_key(const Json& json, const Form& form) {
    const auto x = bytes(json, "x");
    const auto y = bytes(json, "y");
    if (!x || !y || x->size() != form.coordinate_bytes || y->size() != form.coordinate_bytes) {
        return nullptr;
    }
    const std::string point = "\x04" + *x + *y;
    const BuildPtr build(OSSL_PARAM_BLD_new());
    if (build == nullptr ||
        OSSL_PARAM_BLD_push_utf8_string(build.get(), OSSL_PKEY_PARAM_GROUP_NAME, form.group, 0) !=
            1 ||
        OSSL_PARAM_BLD_push_octet_string(build.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                         point.size()) != 1) {
        return nullptr;
    }
    return make_key("EC", build.get());
}

SharedKey ed25519_key(const Json& json) {
    const auto x = bytes(json, "x");
    if (!x || x->size() != kEd25519Bytes) {
        return nullptr;
    }
    EVP_PKEY* key =
        EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, octets_of(*x), x->size());
    return key == nullptr ? nullptr : SharedKey(key, EVP_PKEY_free);
}

// What makes the key, whatever it is called.
std::string mark_of(const Json& json) {
    std::string all;
    for (const char* part : {"kty", "k", "n", "e", "x", "y"}) {
        all += text_of(json, part) + ".";
    }
    return to_base64url(crypto::sha256(all)).substr(0, kMarkBytes);
}

std::string members_of(const Json& json) {
    Json members = Json::object();
    for (const char* name : {"kty", "kid", "alg", "crv", "k", "n", "e", "x", "y"}) {
        if (json.contains(name)) {
            members[name] = text_of(json, name);
        }
    }
    return members.dump();
}

// "sign" says the same of a secret: who has it does both.
bool is_for_signatures(const Json& json) {
    if (json.contains("use")) {
        return text_of(json, "use") == "sig";
    }
    const auto operations = json.find("key_ops");
    return operations == json.end() || !operations->is_array() ||
           std::any_of(operations->begin(), operations->end(),
                       [](const Json& one) { return one == "verify" || one == "sign"; });
}

const Form* form_of(const Json& json) {
    const std::string type = text_of(json, "kty");
    const std::string curve = text_of(json, "crv");
    const bool said = json.contains("alg");
    const std::string algorithm = text_of(json, "alg");
    const auto* found = std::find_if(kForms.begin(), kForms.end(), [&](const Form& one) {
        return one.type == type && (one.curve.empty() || one.curve == curve) &&
               (!said || one.name == algorithm);
    });
    return found == kForms.end() ? nullptr : found;
}

// "": the key was read.
std::string read_key(const Json& json, Jwks::Key& out) {
    if (!json.is_object()) {
        return "is no object";
    }
    out.id = text_of(json, "kid");
    if (!is_for_signatures(json)) {
        return "is not for signatures";
    }
    const Form* form = form_of(json);
    if (form == nullptr) {
        return "is for none of HS256, RS256 to RS512, PS256 to PS512, ES256 to ES512 and EdDSA "
               "(Ed25519): it has `kty` " +
               shown_claim(claim_at(json, "kty")) + ", `alg` " +
               shown_claim(claim_at(json, "alg")) + " and `crv` " +
               shown_claim(claim_at(json, "crv"));
    }
    out.algorithm = form->algorithm;
    out.names_algorithm = json.contains("alg");
    out.mark = mark_of(json);
    out.json = members_of(json);
    if (form->type == "oct") {
        out.secret = bytes(json, "k").value_or(std::string());
        return out.secret.size() >= kSharedKeyBytesMin && out.secret.size() <= kSharedKeyBytesMax
                   ? ""
                   : "k: must be 32 to 128 bytes in base64url";
    }
    out.key = form->type == "RSA"  ? rsa_key(json)
              : form->type == "EC" ? ec_key(json, *form)
                                   : ed25519_key(json);
    ERR_clear_error();
    return out.key != nullptr ? "" : "is no RSA key of 2048 to 4096 bits and no point of its curve";
}

// Null: the text is no key set.
Json keys_in(std::string_view text) {
    Json json = text.size() > kJwksBytesMax ? Json() : Json::parse(text, nullptr, false);
    const auto keys = json.find("keys");
    return keys != json.end() && keys->is_array() ? std::move(*keys) : Json();
}

// Of a key of somebody else's: for a log.
std::string shown(std::string id) {
    id.resize(std::min(id.size(), kIdBytesShown));
    std::replace_if(
        id.begin(), id.end(), [](char c) { return c < 0x20 || c > 0x7E || c == '"'; }, '?');
    return id;
}

// The form of «RFC 7518» §3.4 (R and S side by side) as libcrypto's.
std::string der_of(std::string_view signature) {
    const SignaturePtr pair(ECDSA_SIG_new());
    NumberPtr r = big_number(signature.substr(0, signature.size() / 2));
    NumberPtr s = big_number(signature.substr(signature.size() / 2));
    if (pair == nullptr || r == nullptr || s == nullptr) {
        return {};
    }
    ECDSA_SIG_set0(pair.get(), r.release(), s.release());
    std::array<unsigned char, 144> out{};  // P-521 needs up to 141
    unsigned char* at = out.data();
    const int size = i2d_ECDSA_SIG(pair.get(), &at);
    return size <= 0 ? std::string()
                     : std::string(reinterpret_cast<const char*>(out.data()),
                                   static_cast<std::size_t>(size));
}

// «RFC 7518» §3.5
bool use_pss(EVP_PKEY_CTX* context) {
    return EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) == 1 &&
           EVP_PKEY_CTX_set_rsa_pss_saltlen(context, RSA_PSS_SALTLEN_DIGEST) == 1;
}

}  // namespace

std::optional<JwtAlgorithm> jwt_algorithm_of(std::string_view name) {
    const auto* found = std::find_if(kForms.begin(), kForms.end(),
                                     [name](const Form& one) { return one.name == name; });
    return found == kForms.end() ? std::nullopt : std::optional(found->algorithm);
}

bool Jwks::Key::is_for(JwtAlgorithm used) const {
    const Form& own = form_of(algorithm);
    return used == algorithm ||
           (!names_algorithm && own.type == form_of(used).type && own.curve == form_of(used).curve);
}

bool Jwks::Key::has_signed(JwtAlgorithm used, std::string_view input,
                           std::string_view signature) const {
    const Form& form = form_of(used);
    if (algorithm == JwtAlgorithm::kHs256) {
        return crypto::equal_secrets(crypto::hmac(crypto::Digest::kSha256, secret, input),
                                     signature);
    }
    std::string der;
    if (form.coordinate_bytes != 0) {
        if (signature.size() != 2 * form.coordinate_bytes) {
            return false;
        }
        der = der_of(signature);
        signature = der;
    }
    const EVP_MD* digest = form.digest == nullptr ? nullptr : form.digest();
    const DigestContextPtr context(EVP_MD_CTX_new());
    EVP_PKEY_CTX* padding = nullptr;  // belongs to `context`
    const bool ok =
        context != nullptr &&
        EVP_DigestVerifyInit(context.get(), &padding, digest, nullptr, key.get()) == 1 &&
        (!form.name.starts_with("PS") || use_pss(padding)) &&
        EVP_DigestVerify(context.get(), octets_of(signature), signature.size(), octets_of(input),
                         input.size()) == 1;
    ERR_clear_error();
    return ok;
}

Result<std::shared_ptr<const Jwks>> Jwks::parse(std::string_view json_text) {
    const Json keys = keys_in(json_text);
    if (keys.is_null()) {
        return fail("is not a JWKS ({\"keys\": [...]}) of at most 256 KiB; it has " +
                    std::to_string(json_text.size()) + " bytes" +
                    (json_text.find("-----BEGIN ") == std::string_view::npos ? "" : " of PEM"));
    }
    auto jwks = std::make_shared<Jwks>();
    std::size_t place = 0;
    for (const Json& one : keys) {
        Key key;
        const std::string fault = read_key(one, key);
        const std::string path = "keys[" + std::to_string(place++) + "]";
        if (fault.empty()) {
            jwks->keys_.push_back(std::move(key));
        } else if (jwks->passed_over_.size() < kJwksKeysMax) {
            const std::string kid =
                key.id.empty() ? " " : " (kid \"" + shown(std::move(key.id)) + "\") ";
            jwks->passed_over_.push_back((path + kid).append(fault));
        }
        if (jwks->keys_.size() > kJwksKeysMax) {
            return fail(path + ": at most " + std::to_string(kJwksKeysMax) +
                        " keys can be used, and the set lists " + std::to_string(keys.size()));
        }
    }
    if (jwks->keys_.empty()) {
        return fail(jwks->passed_over_.empty()
                        ? std::string("holds no key")
                        : "no key of it can be used: " + jwks->passed_over_.front());
    }
    return jwks;
}

bool is_empty_jwks(std::string_view json_text) { return keys_in(json_text) == Json::array(); }

std::shared_ptr<const Jwks> Jwks::without_withdrawn(std::string_view json_text) const {
    const Json listed = keys_in(json_text);
    std::set<std::string> marks;
    for (const Json& one : listed) {
        if (Key key; read_key(one, key).empty()) {
            marks.insert(std::move(key.mark));
        }
    }
    auto rest = std::make_shared<Jwks>();
    std::ranges::copy_if(keys_, std::back_inserter(rest->keys_),
                         [&marks](const Key& key) { return marks.contains(key.mark); });
    return listed.is_null() || rest->keys_.size() == keys_.size() ? nullptr : rest;
}

std::string Jwks::to_json() const {
    std::string list;
    for (const Key& key : keys_) {
        list.append(list.empty() ? "" : ",").append(key.json);
    }
    return R"({"keys":[)" + list + "]}";
}

bool Jwks::holds_secrets() const {
    return std::any_of(keys_.begin(), keys_.end(),
                       [](const Key& key) { return !key.secret.empty(); });
}

bool Jwks::holds(std::string_view mark) const {
    return !mark.empty() && std::any_of(keys_.begin(), keys_.end(),
                                        [mark](const Key& key) { return key.mark == mark; });
}

}  // namespace causeway::auth
