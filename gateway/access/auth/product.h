// A product: what is common to its devices. Its record is a named document of the control group,
// its JSON text (docs/devices/devices.md). Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/shadow/topics.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/permission.h"

namespace causeway::auth {

inline constexpr std::size_t kProductJsonBytesMax = std::size_t{64} * 1024;

// How a client proves who it is.
enum class Scheme : std::uint8_t { kX509, kPsk, kHmac, kPassword, kJwt, kHttp, kScram };
inline constexpr std::size_t kSchemes = 7;

// "x509", "psk", "hmac", "password", "jwt", "http", "scram".
[[nodiscard]] std::string_view name(Scheme scheme);
[[nodiscard]] std::optional<Scheme> parse_scheme(std::string_view name);

class SchemeSet {
public:
    constexpr SchemeSet() = default;
    [[nodiscard]] constexpr bool has(Scheme scheme) const { return (bits_ & bit(scheme)) != 0; }
    constexpr void add(Scheme scheme) { bits_ = static_cast<std::uint8_t>(bits_ | bit(scheme)); }
    [[nodiscard]] constexpr bool empty() const { return bits_ == 0; }
    friend bool operator==(const SchemeSet&, const SchemeSet&) = default;

private:
    static constexpr unsigned bit(Scheme scheme) { return 1U << static_cast<unsigned>(scheme); }
    std::uint8_t bits_ = 0;
};

inline constexpr std::uint32_t kUserSessionsDefault = 1'000;

struct ProductLimits {
    std::uint32_t connections_max = 0;     // of its devices on one node; 0: no limit
    DeviceLimits device;                   // of each device that has none of its own
    std::uint32_t inflight_bytes_max = 0;  // unacknowledged by one connection; 0: it sets none
    std::uint32_t coap_idle_s = 0;         // for which a silent client is kept; 0: the default
    bool refuse_when_full = false;         // a full inbox refuses publishers, and drops nothing
    // In one set, of a user or of a device with any_client_id; 0: no limit. Unless it is set, a
    // user has kUserSessionsDefault and a device no limit.
    std::optional<std::uint32_t> sessions_max;

    friend bool operator==(const ProductLimits&, const ProductLimits&) = default;
};

// Whether a device that knows the product's secret may ask for credentials of its own.
struct Registration {
    bool enabled = false;
    bool create = false;  // also a device the registry does not have; else only one that is there
    std::vector<Credential> secrets;  // of the product; text, as of a device

    friend bool operator==(const Registration&, const Registration&) = default;
};

struct Product {
    std::string name;
    std::string description;
    bool enabled = true;
    SchemeSet auth;  // at least one
    // Its devices may take any free client id; else only their own (docs/devices/devices.md,
    // "Client ids").
    bool any_client_id = false;
    // A device's name is a client id of its own, and neither it nor a user may take a free one.
    bool bind_client_ids = false;
    // A user whose certificate names it needs no record (docs/devices/users.md).
    bool any_certificate = false;
    // Nor does a client that a token or the login service names
    // (docs/devices/identity-providers.md).
    bool outside_logins = false;
    // The claims in which a token brings them (brought.h); empty: it brings none.
    std::string permissions_claim;
    std::string tags_claim;
    // Every SUBSCRIBE is granted, and the permissions decide on each message instead.
    bool filter_deliveries = false;
    // Its devices go on publishing at QoS 1 while a set has no leader (docs/operate/standby.md).
    bool standby = false;
    shadow::Features features;  // docs/devices/shadows.md, docs/devices/commands.md
    std::vector<Permission> permissions;
    ProductLimits limits;
    Registration registration;
    EnrolmentRules enrolment;
    // A device that has no record gets one when it first shows a certificate that names it.
    bool register_on_connect = false;

    // `certified_user`: the client is a user, and its certificate names it.
    [[nodiscard]] bool needs_no_record(Scheme scheme, bool certified_user) const {
        return scheme == Scheme::kJwt || scheme == Scheme::kHttp
                   ? outside_logins
                   : any_certificate && certified_user;
    }
    // Whether a device may keep a session under its bare name, as those do that AWS's provisioning
    // has named. Only `bind_client_ids` lets it take that id from others.
    [[nodiscard]] bool binds_bare_names() const {
        return bind_client_ids ||
               (enrolment.enabled && features.dialect == shadow::Dialect::kAws && !any_client_id);
    }
    friend bool operator==(const Product&, const Product&) = default;
};

// Effect: reads and checks one product; errors as parse_device(). At most kProductJsonBytesMax.
Result<Product> parse_product(std::string_view json);
[[nodiscard]] std::string to_json(const Product& product, Secrets secrets);

// Effect: reads an array of permissions as a product has them. `text` is JSON.
Result<std::vector<Permission>> parse_permissions(std::string_view text);

}  // namespace causeway::auth
