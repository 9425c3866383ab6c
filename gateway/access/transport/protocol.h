// The seam between a transport with an identity and what is spoken over it. A protocol has one such
// object for each client, which owns the client's Channel. It gets the client's bytes without PROXY
// header, TLS and WebSocket frames, and tells the channel by events (stages.h) who the client says
// it is and what becomes of its session. MQTT's is gateway/devices/server/connection.h.
//
// Loop thread. Within any call the protocol may close the channel, but not destroy it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "gateway/access/history/history.h"

namespace causeway::transport {

// Why a client sends no more.
enum class Leaving : std::uint8_t {
    kHalfClosed,      // it can still be sent something
    kWebSocketEnded,  // what was written should still reach it, and nothing more
    kFailed,          // nothing reaches it
};

class Protocol {
public:
    virtual ~Protocol() = default;
    // The client's address without port. It is set again when a load balancer names the true one.
    [[nodiscard]] virtual const std::string& host() const = 0;
    virtual void set_host(std::string host) = 0;
    // The TLS handshake is done. `proven`: with a verified certificate or a pre-shared key.
    virtual void on_secured(bool proven) = 0;
    // `bytes` are valid until the call returns.
    virtual void on_bytes(std::string_view bytes) = 0;
    // Effect: resumes reading and takes the buffered bytes, unless something else forbids it. Every
    // part that stops the reading calls this when its own reason is gone.
    virtual void resume() = 0;
    // Effect: stops reading a client that leaves too much of what it was sent unread. False: it is
    // stopped.
    virtual bool enforce_output_limit() = 0;
    // As io::StreamOwner::on_writable().
    virtual void on_writable() = 0;
    // Effect: notes in the history why the connection ends, unless that was done before. The
    // protocol adds who and where the client is.
    virtual void note_end(history::Note note) = 0;
    // Effect: closes the channel when all that the client sent before is taken.
    virtual void on_left(Leaving how) = 0;
    // Effect: closes the channel now: its certificate or key is not good any more.
    virtual void on_distrusted() = 0;
};

}  // namespace causeway::transport
