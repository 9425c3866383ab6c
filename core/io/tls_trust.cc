#include "core/io/tls_trust.h"

#include <openssl/ssl.h>

#include "core/base/check.h"

namespace causeway::io {
namespace {

int trust_check_index() {
    static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
    return index;
}

}  // namespace

void allow_trust_checks(ssl_ctx_st* context, MakeTrustCheck make) {
    CW_CHECK(SSL_CTX_set_ex_data(context, trust_check_index(), reinterpret_cast<void*>(make)) == 1);
}

TrustCheck trust_check_of(const TlsSession& session) {
    const TlsSession::Shown shown = session.shown();
    void* make = shown.certificate == nullptr
                     ? nullptr
                     : SSL_CTX_get_ex_data(shown.context, trust_check_index());
    if (make == nullptr) {
        return [](ssl_ctx_st*) { return false; };
    }
    return reinterpret_cast<MakeTrustCheck>(make)(shown);
}

}  // namespace causeway::io
