// The life of a connection: its stages, and the events that Channel::step() takes. What an event
// does in a stage is in stages.cc. CONNECT stands for the message in which a client says who it is,
// in whatever protocol.
//
// A connection goes through the stages in the order below and skips those that it does not need.
// The only ways back are from HasAnswer to AwaitsAnswer, and from HasSignedUrl to AwaitsConnect.
// Every stage may be followed by Ended.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "gateway/access/identity/authenticator.h"

namespace causeway::transport {

// Who is at the other end of TLS.
struct TlsIdentity {
    auth::Certificate certificate;
    std::string psk_identity;
    std::string psk_secret;  // empty: its key is of the listener's file
    bool has_certificate = false;
};

// Every connection has space for the largest stage, so no stage holds more than three words.
namespace stage {

struct AwaitsProxyHeader {
    std::vector<char> bytes;
};
// A client that has sent nothing yet does not count against the limit of handshakes.
struct AwaitsClientHello {};
struct QueuedForHandshake {
    std::vector<char> bytes;
};
struct Handshaking {
    std::unique_ptr<TlsIdentity> named;  // of a pre-shared key, not proven yet; null: none
    bool guesses = false;                // a failure counts against that identity
};
struct AwaitsConnect {
    std::unique_ptr<TlsIdentity> tls;  // null: TLS has proven nothing
};
// The client has shown a signed URL. It may stay without a login, and may still send a CONNECT.
struct HasSignedUrl {
    std::unique_ptr<TlsIdentity> tls;
};
// The authenticator has asked the registry, the callback or the workers.
struct AwaitsAnswer {
    std::unique_ptr<TlsIdentity> tls;
    std::shared_ptr<identity::Attempt> attempt;
};
// The authenticator has its answer. Lasts until the protocol presents the CONNECT again.
struct HasAnswer {
    std::unique_ptr<TlsIdentity> tls;
    std::shared_ptr<identity::Attempt> attempt;
};
// The client is identified, but too many other CONNECTs are in flight in the core.
struct QueuedForCore {};
// The queued CONNECT may go on. Lasts until the protocol presents the CONNECT again.
struct Called {};
// The protocol has taken the CONNECT. The connection stays in this stage while SCRAM runs.
struct Admitted {};
// The core has the CONNECT, even if the client has gone meanwhile.
struct Opening {};
// The client is connected. The protocol fills in the fields.
struct Online {
    std::uint64_t since_ms = 0;  // by the boot clock
    std::uint64_t bytes_in = 0;
    std::uint64_t bytes_out = 0;
};
struct Ended {};

}  // namespace stage

using Stage =
    std::variant<stage::AwaitsProxyHeader, stage::AwaitsClientHello, stage::QueuedForHandshake,
                 stage::Handshaking, stage::AwaitsConnect, stage::HasSignedUrl, stage::AwaitsAnswer,
                 stage::HasAnswer, stage::QueuedForCore, stage::Called, stage::Admitted,
                 stage::Opening, stage::Online, stage::Ended>;

// What becomes of a CONNECT.
struct Decision {
    enum class Kind : std::uint8_t {
        kWait,  // the protocol keeps it, and shows it again in Protocol::resume()
        kGo,
        kTooOften,  // refused: above client_rate_max
        kBusy,      // refused: the queue is full
        kDenied,    // refused by the authenticator
    };
    Kind kind = Kind::kWait;
    auth::Denial denial = auth::Denial::kNone;  // kDenied
    std::uint32_t retry_after_s = 0;            // of a refusal; 0: trying again would not help
    identity::Grant grant;                      // given once, perhaps with kWait
    // Details of kDenied for the history. Each may be empty.
    std::string why;
    std::string device;     // that it claims to be
    std::string client_id;  // that its session would have had
};

namespace event {

// From the stream.
struct Bytes {
    std::string_view bytes;
};
struct PskNamed {
    std::string_view name;
};
struct HandshakeDone {};

// From admission: it is this connection's turn in the queue that it waits in.
struct Turn {};

// From the authenticator.
struct PskFound {
    identity::Authenticator::Psk psk;
};
struct Answered {};

// From the protocol.
struct Connect {
    const auth::Presented& presented;  // the channel adds the address and what TLS knows
    std::size_t bytes;                 // that the protocol keeps if it has to wait
    Decision& decision;                // the result
};
struct Submitted {};  // to the core
struct Accepted {};   // by the core
struct LoggedIn {};   // replaces Connect, Submitted and Accepted if a protocol has its own logins
struct UrlVerified {};
struct Over {};

}  // namespace event

using Event = std::variant<event::Bytes, event::PskNamed, event::HandshakeDone, event::Turn,
                           event::PskFound, event::Answered, event::Connect, event::Submitted,
                           event::Accepted, event::LoggedIn, event::UrlVerified, event::Over>;

}  // namespace causeway::transport
