// Format level checks for the parts of products, devices, bans and tokens that older programs lack.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/crypto/crypto.h"
#include "core/message/command.h"
#include "core/message/level.h"
#include "gateway/access/auth/product.h"
#include "gateway/access/tokens/token.h"
#include "gateway/http/system.h"

namespace causeway::api {

// The incarnation for the record of a new device. 0: older programs could not read one.
inline std::uint64_t new_incarnation(std::uint32_t level) {
    return level < kLevelOfOffers ? 0
                                  : kFirstIncarnation + ByteReader(crypto::random_bytes(4)).u32();
}

// Each *_level function returns the refusal, or an empty text if `level` allows the value.

inline std::string below_user_level(std::string_view what, std::uint32_t level) {
    return what.empty() || level >= kLevelOfUsers ? std::string()
                                                  : needs_level(what, kLevelOfUsers);
}

inline std::string key_below_level(std::string_view device_key, std::uint32_t level) {
    return below_user_level(
        auth::is_plain_key(device_key) ? "" : "a name other than 1 to 64 of A-Z a-z 0-9 _ . : -",
        level);
}

inline std::string device_below_level(const auth::Device& device, std::uint32_t level) {
    return device.tags.size() > auth::kEarlierTagsMax && level < kLevelOfHigherLimits
               ? needs_level("a device with more than 16 tags", kLevelOfHigherLimits)
               : key_below_level(device.key(), level);
}

inline std::string product_below_level(const auth::Product& product, std::uint32_t level) {
    if (product.bind_client_ids && level < kLevelOfProvenNames) {
        return needs_level("bind_client_ids", kLevelOfProvenNames);
    }
    if ((product.outside_logins || !product.permissions_claim.empty() ||
         !product.tags_claim.empty()) &&
        level < kLevelOfOutsideLogins) {
        return needs_level("a product with outside_logins or claims", kLevelOfOutsideLogins);
    }
    if (product.features != shadow::Features() && level < kLevelOfShadows) {
        return needs_level("a product with shadows or commands", kLevelOfShadows);
    }
    if (product.limits.refuse_when_full && level < kLevelOfBackpressure) {
        return needs_level("limits.refuse_when_full", kLevelOfBackpressure);
    }
    if (product.limits.coap_idle_s != 0 && level < kLevelOfParking) {
        return needs_level("limits.coap_idle_s", kLevelOfParking);
    }
    if (product.standby && level < kLevelOfCovers) {
        return needs_level("standby", kLevelOfCovers);
    }
    if (product.filter_deliveries || product.any_certificate) {
        return below_user_level(product.any_certificate ? "any_certificate" : "filter_deliveries",
                                level);
    }
    return below_user_level(product.limits.sessions_max ? "limits.sessions_max" : "", level);
}

inline std::string token_below_level(const access::Token& token, std::uint32_t level) {
    if (!token.devices.empty() && level < kLevelOfShadows) {
        return needs_level("a right to shadows or commands", kLevelOfShadows);
    }
    return access::speaks_of_streams(token) && level < kLevelOfStreaming
               ? needs_level("a right to streams", kLevelOfStreaming)
               : "";
}

}  // namespace causeway::api
