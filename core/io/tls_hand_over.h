// Handing a server's connection from OpenSSL to core/tlsrecord at the end of its handshake. OpenSSL
// has no call for that, so the handshake is watched: the key log gives the traffic secrets of TLS
// 1.3, and the message callback counts the records under the last keys.
//
// Files of core/io only, but for allow_hand_over().
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/tlsrecord/record_layer.h"

struct ssl_st;
struct ssl_ctx_st;

namespace causeway::io {

// Effect: the server sessions of this context let go of OpenSSL when their handshake is done, if
// their cipher is AES-GCM or ChaCha20-Poly1305. Precondition: the context keeps no cache of
// sessions, takes no early data, does not renegotiate, and is not in use yet.
void allow_hand_over(ssl_ctx_st* context);

// Watches one handshake, on the thread of its session. The destructor wipes the secrets.
class HandOver {
public:
    // Returns null if the context does not allow a hand-over. Precondition: the handshake has not
    // begun, and `ssl` is not used after this object is destroyed, unless finish() was called.
    static std::unique_ptr<HandOver> watch(ssl_st* ssl);
    // Effect: keeps the last of these whole records, which OpenSSL has just written.
    void note_sent(std::string_view records);
    // Effect: stops watching. Returns the record layer that replaces `ssl`, which must then neither
    // read nor write again. Null: `ssl` stays in use. Precondition: the handshake is done, and
    // nothing was read or written since.
    std::unique_ptr<tlsrecord::RecordLayer> finish(ssl_st* ssl);

private:
    friend void allow_hand_over(ssl_ctx_st* context);
    struct Side {
        tlsrecord::Secret<tlsrecord::kHashBytesMax> secret;
        std::size_t secret_size = 0;
        std::uint64_t record_count = 0;  // since its keys last changed
    };

    static int index();
    static void on_key(const ssl_st* ssl, const char* line);
    static void on_message(int sent, int version, int type, const void* bytes, std::size_t size,
                           ssl_st* ssl, void* self);

    Side client_;
    Side server_;
    std::string last_sent_;
};

}  // namespace causeway::io
