// What a request to GET /v1/devices selects (docs/reference/device-api.md). Inside this
// module. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "core/io/http_message.h"
#include "core/shadow/search.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/registry.h"
#include "gateway/access/tokens/permit.h"
#include "gateway/http/error.h"

namespace causeway::api {

inline constexpr std::size_t kDevicePageMax = 1'000;  // also of the devices in one question

struct DeviceFilter {
    std::string prefix;                    // of the key
    std::vector<std::string> words;        // in lower case
    std::vector<shadow::Condition> tags;   // Each path has one key, the tag's name.
    std::vector<shadow::Condition> state;  // on a shadow; the sets test these
    std::string shadow_name;
    std::optional<bool> enabled;
    std::optional<bool> online;
    std::optional<bool> seen;  // ever
    // Both are in ms since 1970, and 0 if they were not given.
    std::uint64_t seen_since_ms = 0;
    std::uint64_t not_seen_since_ms = 0;
    std::uint64_t certificate_ends_by_s = 0;  // since 1970; 0: it was not given
    std::string issuer;                       // of the certificate in use; empty: any, or none
    std::string gateway;                      // to which the device is bound; empty: any, or none
    bool presence = false;
    bool count = false;
    std::size_t max = 0;
    access::Scope scope;  // of the caller

    // Whether the answer would be wrong if a device's record could not be decoded.
    [[nodiscard]] bool needs_records() const {
        return count || enabled.has_value() || !tags.empty() || !gateway.empty() ||
               selects_by_certificate();
    }
    [[nodiscard]] bool selects_by_certificate() const {
        return certificate_ends_by_s != 0 || !issuer.empty();
    }
    [[nodiscard]] bool selects_by_last_seen() const {
        return seen.has_value() || seen_since_ms != 0 || not_seen_since_ms != 0;
    }
    // Whether only the gateways' answers decide which devices are selected.
    [[nodiscard]] bool selects_by_presence() const {
        return online.has_value() || selects_by_last_seen();
    }
    [[nodiscard]] bool has_conditions() const {
        return needs_records() || selects_by_presence() || !words.empty() || !state.empty();
    }
    // Whether a request may examine more devices than it lists.
    [[nodiscard]] bool searches() const { return has_conditions() || !scope.empty(); }
    // Whether the device has the words, the tags, `enabled` and the certificate. Of a record that
    // cannot be decoded, `device` is nullopt and only the key is searched for the words.
    [[nodiscard]] bool selects(const shadow::ExaminedDevice& examined,
                               const std::optional<auth::Device>& device) const;
    // Whether the device meets `online` and the conditions on when it was last seen. `last_seen_s`
    // is the stored time, or 0 for never. A device that is online is seen at any time.
    [[nodiscard]] bool selects_presence(bool is_online, std::uint64_t last_seen_s) const;
};

// Errors: 400 for a malformed query, and 403 if `who` searches shadows and may not read them. A
// count, or a search with conditions, gets 404 for an unknown product, and a search of shadows 409
// for a product that has none, because an empty result would pass for an answer. So does a
// search by certificates during an upgrade. `now_ms` is the wall clock, for times such as "7d".
[[nodiscard]] tl::expected<DeviceFilter, Error> device_filter_of(const io::HttpRequest& request,
                                                                 const access::Principal& who,
                                                                 const auth::Catalogue& catalogue,
                                                                 std::uint64_t now_ms);

}  // namespace causeway::api
