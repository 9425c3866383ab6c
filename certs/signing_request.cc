// Reads the certificate signing requests of strangers («RFC 2986»); see issuer.h. Size, form, key
// and digest are judged before the signature, which is the only costly check.
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/rsa.h>

#include <array>
#include <utility>

#include "certs/authority.h"
#include "certs/issuer.h"
#include "core/base/digits.h"

namespace causeway::certs {
namespace {

constexpr int kRequestRsaBitsMin = 2048;
constexpr int kRequestRsaBitsMax = 8192;
constexpr unsigned kRsaExponentMin = 65'537;  // «FIPS 186-5» §5.4
constexpr int kRsaExponentBitsMax = 64;       // OpenSSL's own limit for large keys

auto malformed_request(std::string_view why) {
    ERR_clear_error();
    return fail(std::string("not a PEM certificate signing request, nor one in DER or base64: ")
                    .append(why));
}

auto request_goes_on() {
    return fail("the signing request has bytes after its end; send one request and nothing else");
}

// Returns the base64 between the lines of PEM, or the whole text if it has no such lines. Text may
// stand before the block («RFC 7468» §2).
Result<std::string_view> request_base64(std::string_view text) {
    for (const std::string_view label : {"CERTIFICATE REQUEST", "NEW CERTIFICATE REQUEST"}) {
        const std::string first = std::string("-----BEGIN ").append(label).append("-----");
        const std::string last = std::string("-----END ").append(label).append("-----");
        const std::size_t begin = text.find(first);
        if (begin == std::string_view::npos) {
            continue;
        }
        const std::string_view rest = text.substr(begin + first.size());
        const std::size_t end = rest.find(last);
        if (end == std::string_view::npos) {
            return malformed_request("its PEM block is cut off");
        }
        if (rest.find_first_not_of(" \t\r\n", end + last.size()) != std::string_view::npos) {
            return request_goes_on();
        }
        return rest.substr(0, end);
    }
    if (text.find("-----BEGIN ") != std::string_view::npos) {
        return malformed_request("it has no PEM block of the kind CERTIFICATE REQUEST");
    }
    return text;
}

Result<std::string> request_der(std::string_view bytes) {
    if (bytes.starts_with('0')) {  // the tag of a SEQUENCE, whose base64 begins with M
        return std::string(bytes);
    }
    if (bytes.ends_with('\0')) {  // Firmware in C often counts the end of its string.
        bytes.remove_suffix(1);
    }
    return request_base64(bytes).and_then([](std::string_view base64) -> Result<std::string> {
        std::string der;
        if (!decode_base64(base64, der)) {
            return malformed_request("it has characters that are not base64");
        }
        return der;
    });
}

Result<RequestPtr> decode_request(const std::string& der) {
    const auto* const begin = reinterpret_cast<const unsigned char*>(der.data());
    const unsigned char* at = begin;
    RequestPtr request(d2i_X509_REQ(nullptr, &at, static_cast<long>(der.size())));
    if (request == nullptr) {
        return malformed_request(der.empty() ? "it is empty" : "it is cut off, or no PKCS #10");
    }
    if (at != begin + der.size()) {
        return request_goes_on();
    }
    return request;
}

// The NID of the digest that the request was signed with; NID_undef: it has none, or an unknown
// one.
int request_digest(const X509_REQ* request) {
    const X509_ALGOR* algorithm = nullptr;
    X509_REQ_get0_signature(request, nullptr, &algorithm);
    const int signature = OBJ_obj2nid(algorithm->algorithm);
    int digest = NID_undef;
    if (signature != NID_rsassaPss) {
        OBJ_find_sigid_algs(signature, &digest, nullptr);
        return digest;
    }
    const Owned<RSA_PSS_PARAMS, RSA_PSS_PARAMS_free> parameters(static_cast<RSA_PSS_PARAMS*>(
        ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(RSA_PSS_PARAMS), algorithm->parameter)));
    return parameters == nullptr || parameters->hashAlgorithm == nullptr
               ? digest
               : OBJ_obj2nid(parameters->hashAlgorithm->algorithm);
}

Result<> check_proof_of_key(X509_REQ* request) {
    EVP_PKEY* key = X509_REQ_get0_pubkey(request);
    if (const std::string fault = key_fault(key); !fault.empty()) {
        return fail("the signing request's key " + fault);
    }
    const int digest = request_digest(request);
    if (digest == NID_md5 || digest == NID_md4 || digest == NID_md2) {
        return fail(std::string("the signing request is signed with ") + OBJ_nid2sn(digest) +
                    ", which proves nothing; sign it with SHA-256");
    }
    if (X509_REQ_verify(request, key) != 1) {
        return fail("the signing request's signature is wrong; make it anew with the device's key");
    }
    return {};
}

std::string rsa_key_fault(const EVP_PKEY* key) {
    const int bits = EVP_PKEY_get_bits(key);
    if (bits < kRequestRsaBitsMin || bits > kRequestRsaBitsMax) {
        return std::string(bits < kRequestRsaBitsMin ? "is too weak" : "is too large") +
               ", with RSA of " + std::to_string(bits) + " bits";
    }
    BIGNUM* read = nullptr;
    EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_RSA_E, &read);
    const Owned<BIGNUM, BN_free> exponent(read);
    const bool good = read != nullptr && BN_is_odd(read) == 1 &&
                      BN_num_bits(read) <= kRsaExponentBitsMax &&
                      BN_get_word(read) >= kRsaExponentMin;
    return good ? "" : "has a bad RSA exponent, where 65537 is usual";
}

std::string text_parameter(const EVP_PKEY* key, const char* name) {
    std::array<char, 64> text{};
    return EVP_PKEY_get_utf8_string_param(key, name, text.data(), text.size(), nullptr) == 1
               ? text.data()
               : "";
}

std::string ec_key_fault(EVP_PKEY* key) {
    if (text_parameter(key, OSSL_PKEY_PARAM_EC_ENCODING) != OSSL_PKEY_EC_ENCODING_GROUP) {
        return "has explicit curve parameters in place of a curve's name";
    }
    const std::string curve = text_parameter(key, OSSL_PKEY_PARAM_GROUP_NAME);
    if (curve != SN_X9_62_prime256v1 && curve != SN_secp384r1 && curve != SN_secp521r1) {
        return "is on the curve " + curve + ", which is too weak or too rare";
    }
    // Anybody can sign for the point at infinity.
    const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(EVP_PKEY_CTX_new(key, nullptr));
    const bool good = context != nullptr && EVP_PKEY_public_check_quick(context.get()) == 1;
    return good ? "" : "is no point of its curve";
}

SigningRequest request_for(KeyPtr key, std::string common_name) {
    std::string hash = public_key_hash(key.get());
    return {std::move(key), std::move(hash), std::move(common_name)};
}

}  // namespace

std::string key_fault(EVP_PKEY* key) {
    std::string fault;
    switch (key == nullptr ? EVP_PKEY_NONE : EVP_PKEY_get_base_id(key)) {
        case EVP_PKEY_ED25519:
            break;
        case EVP_PKEY_EC:
            fault = ec_key_fault(key);
            break;
        case EVP_PKEY_RSA:
            fault = rsa_key_fault(key);
            break;
        default:
            fault = key == nullptr ? "cannot be read" : "is of a kind that is not taken";
    }
    ERR_clear_error();
    return fault.empty()
               ? fault
               : fault + "; use EC P-256, P-384 or P-521, Ed25519, or RSA of 2048 to 8192 bits";
}

Result<SigningRequest> read_signing_request(std::string_view bytes) {
    if (bytes.size() > kSigningRequestBytesMax) {
        return fail("the signing request is too large: it has " + std::to_string(bytes.size()) +
                    " bytes, and may have " + std::to_string(kSigningRequestBytesMax));
    }
    const auto request = request_der(bytes).and_then(decode_request);
    const Result<> proven =
        request ? check_proof_of_key(request->get()) : tl::unexpected(request.error());
    // TLS on this thread would take what is left in the queue for an error of its own.
    ERR_clear_error();
    if (!proven) {
        return tl::unexpected(proven.error());
    }
    return request_for(KeyPtr(X509_REQ_get_pubkey(request->get())),
                       common_name_of(X509_REQ_get_subject_name(request->get())));
}

Result<DeviceKey> make_device_key() {
    return new_key(KeyKind::kEcP256).map([](KeyPtr key) {
        std::string pem = to_pem(key.get());
        return DeviceKey{request_for(std::move(key), ""), std::move(pem)};
    });
}

}  // namespace causeway::certs
