// Every reason for which a connection is refused or ends, or a packet is denied, and its words for
// an operator. The client itself is told less. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace causeway::auth {
enum class Denial : std::uint8_t;
}

namespace causeway::history {

// Only the names leave the process, so the numbers may change.
enum class Cause : std::uint8_t {
    kUnknown,
    // The values of auth::Denial, in the same order.
    kNoCredentials,
    kMethod,
    kBadCredentials,
    kExpired,
    kUnknownDevice,
    kDisabled,
    kSchemeNotAllowed,
    kClientId,
    kNotBound,
    kBanned,
    kStruckOut,
    kFlapping,
    kProductFull,
    kDeviceFull,
    kNodeShare,
    kBusy,
    kUnavailable,
    // Before a CONNECT.
    kNodeFull,
    kAddressRate,
    kProxyHeader,
    kUnprovenAddress,
    kTls,
    kPsk,
    kWebsocket,
    kNotMqtt,
    kNoConnect,
    kGaveUp,
    // At a CONNECT.
    kVersion,
    kEmptyId,
    kClientRate,
    kCrowd,
    kWillDenied,
    kSessionsFull,
    kPlainUserName,
    kNoPassword,
    kServiceNotAsked,
    kForeignSession,
    kUserFull,
    // Mostly of a client that was connected.
    kNoLeader,
    kNodeLost,
    kGatewayLeft,
    kOtherCampus,
    kDisconnect,
    kClosed,
    kBroken,
    kKeepAlive,
    kPacketTimeout,
    kTakenOver,
    kProtocolError,
    kBadRequest,
    kPacketTooLarge,
    kTakesTooLittle,
    kReceiveMaximum,
    kTopicLimit,
    kTooManyItems,
    kSubscriptionsFull,
    kGroupsFull,
    kSubscribeTimeout,
    kRejected,
    kUnservedTopic,
    kQueueAtQos0,
    kQueueName,
    kPublishDenied,
    kSubscribeDenied,
    kNotStored,
    kNotReading,
    kNotAcknowledging,
    kNoMemory,
    kDistrusted,
    kCredentialsChanged,
    kPermissionsChanged,
    kKicked,
    kRebalanced,
    kStopping,
};
inline constexpr std::size_t kCauses = static_cast<std::size_t>(Cause::kStopping) + 1;

[[nodiscard]] constexpr Cause cause_of(auth::Denial denial) { return static_cast<Cause>(denial); }

// The cause for the text that the authenticator gives with a denial; nullopt: none matches.
[[nodiscard]] std::optional<Cause> cause_told_by(std::string_view why);

// The cause's name in the API, such as "keep_alive".
[[nodiscard]] std::string_view name(Cause cause);
// kUnknown: there is no such name.
[[nodiscard]] Cause cause_named(std::string_view word);

// Clauses without a full stop. `detail` is what was noted beside the cause, and may be hostile.
[[nodiscard]] std::string reason(Cause cause, std::string_view detail);
[[nodiscard]] std::string_view remedy(Cause cause, std::string_view detail);

}  // namespace causeway::history
