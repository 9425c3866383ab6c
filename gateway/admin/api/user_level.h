// What of products, devices, bans and tokens older programs cannot read.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/message/command.h"
#include "core/message/level.h"
#include "gateway/access/auth/product.h"
#include "gateway/access/tokens/token.h"
#include "gateway/http/system.h"

namespace causeway::api {

inline constexpr std::string_view kNeedShadowLevel =
    " need level 11: run version 1.10 on every node, then `causeway cluster upgrade finish`";

// For the record of a device that is added now. 0: older programs could not read one.
inline std::uint64_t new_incarnation(std::uint32_t level) {
    return level < kLevelOfOffers ? 0 : kFirstIncarnation + ByteReader(random_bytes(4)).u32();
}

// Each returns the refusal, or an empty text if the cluster at `level` takes it.

inline std::string below_user_level(std::string_view what, std::uint32_t level) {
    return what.empty() || level >= kLevelOfUsers
               ? std::string()
               : std::string(what) +
                     " needs level 6: run version 1.5 on every node, then `causeway cluster "
                     "upgrade finish`";
}

inline std::string key_below_level(std::string_view device_key, std::uint32_t level) {
    return below_user_level(
        auth::is_plain_key(device_key) ? "" : "a name other than 1 to 64 of A-Z a-z 0-9 _ . : -",
        level);
}

inline std::string product_below_level(const auth::Product& product, std::uint32_t level) {
    if (product.features != shadow::Features() && level < kLevelOfShadows) {
        return std::string("shadows and commands").append(kNeedShadowLevel);
    }
    if (product.limits.refuse_when_full && level < kLevelOfBackpressure) {
        return "limits.refuse_when_full needs level 13: run version 1.12 on every node, then "
               "`causeway cluster upgrade finish`";
    }
    if (product.limits.coap_idle_s != 0 && level < kLevelOfParking) {
        return "limits.coap_idle_s needs level 14: run version 1.13 on every node, then "
               "`causeway cluster upgrade finish`";
    }
    if (product.standby && level < kLevelOfCovers) {
        return "standby needs level 10: run version 1.9 on every node, then `causeway cluster "
               "upgrade finish`";
    }
    if (product.filter_deliveries || product.any_certificate) {
        return below_user_level(product.any_certificate ? "any_certificate" : "filter_deliveries",
                                level);
    }
    return below_user_level(
        product.limits.sessions_max == auth::kUserSessionsDefault ? "" : "limits.sessions_max",
        level);
}

inline std::string token_below_level(const access::Token& token, std::uint32_t level) {
    if (!token.devices.empty() && level < kLevelOfShadows) {
        return std::string("rights to shadows and commands").append(kNeedShadowLevel);
    }
    return access::speaks_of_streams(token) && level < kLevelOfStreaming
               ? "rights to streams need level 8: run version 1.7 on every node, then `causeway "
                 "cluster upgrade finish`"
               : "";
}

}  // namespace causeway::api
