#include "gateway/routing/bridge/wire.h"

#include <absl/strings/str_cat.h>

namespace causeway::bridge {

std::string reason_text(mqtt::ReasonCode code, mqtt::PacketType type,
                        std::optional<std::string_view> words) {
    return absl::StrCat(std::string(mqtt::name(code, type)), " (0x",
                        absl::Hex(static_cast<unsigned>(code), absl::kZeroPad2), ")",
                        words ? ": " + std::string(*words) : "");
}

bool blames_message(mqtt::ReasonCode code) {
    using enum mqtt::ReasonCode;
    return code == kMalformedPacket || code == kProtocolError ||
           code == kImplementationSpecificError || code == kNotAuthorized ||
           code == kTopicNameInvalid || code == kPacketTooLarge || code == kPayloadFormatInvalid ||
           code == kRetainNotSupported || code == kQosNotSupported;
}

}  // namespace causeway::bridge
