#include "certs/lean_library.h"

#include <openssl/bio.h>
#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/core_object.h>
#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/obj_mac.h>
#include <openssl/params.h>
#include <openssl/provider.h>

#include <algorithm>
#include <initializer_list>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/check.h"

namespace causeway::certs {
namespace {

using Algorithms = std::vector<OSSL_ALGORITHM>;
using AnyFunction = void (*)();

// OpenSSL's default provider; null: it is not the only one in use.
const OSSL_PROVIDER* sole_provider() {
    static const OSSL_PROVIDER* const sole = [] {
        std::vector<const OSSL_PROVIDER*> all;
        const auto collect = [](OSSL_PROVIDER* one, void* to) {
            static_cast<decltype(all)*>(to)->push_back(one);
            return 1;
        };
        OSSL_PROVIDER_do_all(nullptr, collect, &all);
        return all.size() == 1 && std::string_view(OSSL_PROVIDER_get0_name(all[0])) == "default"
                   ? all[0]
                   : nullptr;
    }();
    return sole;
}

bool contains_any(std::string_view text, std::initializer_list<std::string_view> parts) {
    return std::ranges::any_of(
        parts, [&](std::string_view part) { return text.find(part) != std::string_view::npos; });
}

// The SubjectPublicKeyInfo of a key on P-256, up to its uncompressed point («RFC 5480» §2).
constexpr unsigned char kP256Head[] = {0x30, 0x59, 0x30, 0x13, 0x06, 0x07, 0x2A, 0x86, 0x48,
                                       0xCE, 0x3D, 0x02, 0x01, 0x06, 0x08, 0x2A, 0x86, 0x48,
                                       0xCE, 0x3D, 0x03, 0x01, 0x07, 0x03, 0x42, 0x00};
constexpr std::size_t kP256PointBytes = 65;

// What decode_ec_key() calls. They are set once, before the lean library is used.
OSSL_FUNC_BIO_ctrl_fn* control_input = nullptr;
OSSL_FUNC_decoder_decode_fn* decode_any_ec_key = nullptr;

// Before OpenSSL 3.2, the provider's EC key is an EC_KEY, whose functions are deprecated.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
// OpenSSL's decoder computes the curve's constants anew for each key, which is most of its work.
// This one copies them for P-256, and leaves all other keys to OpenSSL's. EC_KEY_oct2key() checks
// the point for both.
// NOLINTNEXTLINE(readability-function-size): the parameters are those of OpenSSL
int decode_ec_key(void* decoder, OSSL_CORE_BIO* input, int selection, OSSL_CALLBACK* take,
                  void* argument, OSSL_PASSPHRASE_CALLBACK* ask, void* ask_argument) {
    static const EC_KEY* const curve = EC_KEY_new_by_curve_name(NID_X9_62_prime256v1);
    unsigned char* der = nullptr;
    const int size = control_input(input, BIO_CTRL_INFO, 0, static_cast<void*>(&der));
    if (size != sizeof(kP256Head) + kP256PointBytes || der == nullptr ||
        !std::ranges::equal(kP256Head, std::span(der, sizeof(kP256Head)))) {
        return decode_any_ec_key(decoder, input, selection, take, argument, ask, ask_argument);
    }
    control_input(input, BIO_C_FILE_SEEK, control_input(input, BIO_C_FILE_TELL, 0, nullptr) + size,
                  nullptr);
    EC_KEY* key = EC_KEY_dup(curve);  // Whoever takes it sets this to null.
    int type = OSSL_OBJECT_PKEY;
    char kind[] = "EC";
    const OSSL_PARAM object[] = {
        OSSL_PARAM_construct_int(OSSL_OBJECT_PARAM_TYPE, &type),
        OSSL_PARAM_construct_utf8_string(OSSL_OBJECT_PARAM_DATA_TYPE, kind, 0),
        OSSL_PARAM_construct_octet_string(OSSL_OBJECT_PARAM_REFERENCE, static_cast<void*>(&key),
                                          sizeof(void*)),
        OSSL_PARAM_construct_end()};
    const bool taken =
        key != nullptr &&
        EC_KEY_oct2key(key, der + sizeof(kP256Head), kP256PointBytes, nullptr) == 1 &&
        take(object, argument) == 1;
    EC_KEY_free(key);
    return taken ? 1 : 0;
}
#pragma GCC diagnostic pop

// Called once.
const OSSL_DISPATCH* with_decode_ec_key(const OSSL_DISPATCH* functions) {
    static auto* const changed = new std::vector<OSSL_DISPATCH>;
    for (; functions->function_id != 0; ++functions) {
        changed->push_back(*functions);
        if (functions->function_id == OSSL_FUNC_DECODER_DECODE) {
            decode_any_ec_key = OSSL_FUNC_decoder_decode(functions);
            changed->back().function = reinterpret_cast<AnyFunction>(decode_ec_key);
        }
    }
    changed->push_back({});
    return changed->data();
}

bool serves_handshakes(int operation, const OSSL_ALGORITHM& algorithm) {
    const std::string_view names = algorithm.algorithm_names;
    switch (operation) {
        case OSSL_OP_DECODER:
            return contains_any(algorithm.property_definition, {"SubjectPublicKeyInfo"}) &&
                   !contains_any(names, {"DER", "DH", "SM2", "X25519", "X448"});
        case OSSL_OP_KEYMGMT:
            return !contains_any(names, {"CMAC", "POLY1305", "SCRYPT", "SIPHASH", "SM2"});
        case OSSL_OP_CIPHER:
            return !contains_any(names, {"-192", "CFB", "CTR", "CTS", "ECB", "OCB", "OFB", "SIV",
                                         "SM4", "WRAP", "XTS"});
        case OSSL_OP_KDF:
            return contains_any(names, {"HKDF", "TLS"});
        default:  // OSSL_OP_MAC
            return names == "HMAC";
    }
}

// The lists end with an empty entry, and live as long as the process.
const std::map<int, Algorithms>* select_for_handshakes() {
    auto* lists = new std::map<int, Algorithms>;
    for (const int operation :
         {OSSL_OP_DECODER, OSSL_OP_KEYMGMT, OSSL_OP_CIPHER, OSSL_OP_KDF, OSSL_OP_MAC}) {
        Algorithms& list = (*lists)[operation];
        int no_cache = 0;
        const OSSL_ALGORITHM* one =
            OSSL_PROVIDER_query_operation(sole_provider(), operation, &no_cache);
        for (; one->algorithm_names != nullptr; ++one) {
            if (serves_handshakes(operation, *one)) {
                list.push_back(*one);
            }
        }
        list.push_back({});
    }
    for (OSSL_ALGORITHM& decoder : (*lists)[OSSL_OP_DECODER]) {
        if (decoder.algorithm_names != nullptr &&
            decoder.algorithm_names == std::string_view("EC")) {
            decoder.implementation = with_decode_ec_key(decoder.implementation);
        }
    }
    return lists;
}

const OSSL_ALGORITHM* offer_for_handshakes(void*, int operation, int* no_cache) {
    static const std::map<int, Algorithms>* const lists = select_for_handshakes();
    const OSSL_ALGORITHM* all = OSSL_PROVIDER_query_operation(sole_provider(), operation, no_cache);
    const auto selected = lists->find(operation);
    return selected == lists->end() ? all : selected->second.data();
}

// OpenSSL fetches a ticket's MAC just before it parses the certificate.
const OSSL_ALGORITHM* offer_for_tickets(void*, int operation, int* no_cache) {
    const OSSL_ALGORITHM* all = OSSL_PROVIDER_query_operation(sole_provider(), operation, no_cache);
    return operation == OSSL_OP_MAC ? all : nullptr;
}

int forward_capabilities(void*, const char* name, OSSL_CALLBACK* take, void* argument) {
    return OSSL_PROVIDER_get_capabilities(sole_provider(), name, take, argument);
}

template <OSSL_FUNC_provider_query_operation_fn* Offer>
int start_provider(const OSSL_CORE_HANDLE*, const OSSL_DISPATCH*, const OSSL_DISPATCH** functions,
                   void** state) {
    static const OSSL_DISPATCH offered[] = {
        {OSSL_FUNC_PROVIDER_QUERY_OPERATION, reinterpret_cast<AnyFunction>(Offer)},
        {OSSL_FUNC_PROVIDER_GET_CAPABILITIES, reinterpret_cast<AnyFunction>(forward_capabilities)},
        {}};
    *functions = offered;
    *state = OSSL_PROVIDER_get0_provider_ctx(sole_provider());
    return 1;
}

int start_lean_provider(const OSSL_CORE_HANDLE* core, const OSSL_DISPATCH* of_core,
                        const OSSL_DISPATCH** functions, void** state) {
    for (const OSSL_DISPATCH* one = of_core; one->function_id != 0; ++one) {
        if (one->function_id == OSSL_FUNC_BIO_CTRL) {
            control_input = OSSL_FUNC_BIO_ctrl(one);
        }
    }
    return start_provider<offer_for_handshakes>(core, of_core, functions, state);
}

template <OSSL_provider_init_fn* Start>
OSSL_LIB_CTX* library_with() {
    static OSSL_LIB_CTX* const library = []() -> OSSL_LIB_CTX* {
        if (sole_provider() == nullptr) {
            return nullptr;
        }
        OSSL_LIB_CTX* made = OSSL_LIB_CTX_new();
        CW_CHECK(made != nullptr && OSSL_PROVIDER_add_builtin(made, "causeway", Start) == 1 &&
                 OSSL_PROVIDER_load(made, "causeway") != nullptr);
        return made;
    }();
    return library;
}

}  // namespace

OSSL_LIB_CTX* lean_library() {
    const bool caches_decoders = OPENSSL_version_major() > 3 || OPENSSL_version_minor() >= 2;
    return caches_decoders ? nullptr : library_with<start_lean_provider>();
}

void skip_decoding_keys() {
    OSSL_LIB_CTX_set0_default(library_with<start_provider<offer_for_tickets>>());
}

void decode_keys_again() { OSSL_LIB_CTX_set0_default(OSSL_LIB_CTX_get0_global_default()); }

}  // namespace causeway::certs
