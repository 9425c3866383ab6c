// A device: who it is and what it proves that with. Its record in the registry is encode()'s bytes,
// its form for people is JSON (docs/devices/devices.md). Pure; any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "gateway/access/auth/enrolled.h"
#include "gateway/access/auth/permission.h"

namespace causeway::auth {

inline constexpr std::size_t kNameBytesMax = 64;
inline constexpr std::size_t kDeviceNameBytesMax = 128;
inline constexpr std::size_t kDeviceJsonBytesMax = std::size_t{64} * 1024;
inline constexpr std::size_t kLiveCredentialsMax = 2;
inline constexpr std::size_t kTagsMax = 50;

// A name of a product or of a tag: 1 to 64 of [A-Za-z0-9_.:-].
[[nodiscard]] bool is_name(std::string_view name);
// 1 to 128 bytes of UTF-8 without control characters, as user names are.
[[nodiscard]] bool is_device_name(std::string_view name);

inline constexpr std::array<std::string_view, 7> kInvisibleSpaces = {
    "\u00A0", "\u200B", "\u200E", "\u200F", "\u202F", "\u3000", "\uFEFF"};
// Returns "begins with a blank", "ends with a blank" or an empty text. A name that was pasted often
// has one, and then names something else than was meant.
[[nodiscard]] std::string outer_blank(std::string_view name);
// Whether the id has the form of those that the hub gives to clients that send none.
[[nodiscard]] bool is_assigned_client_id(std::string_view client_id);

// "product/name", split at the first slash. Views into `key`; nullopt: not of this form.
struct DeviceKey {
    std::string_view product;
    std::string_view name;
};
[[nodiscard]] std::optional<DeviceKey> parse_device_key(std::string_view key);
// A key of two is_name()s. Only that form is looked for in a text that may be something else, such
// as a client id or the name in a certificate.
[[nodiscard]] bool is_plain_key(std::string_view key);

// 0: no limit of its own.
struct DeviceLimits {
    std::uint32_t publish_rate_max = 0;        // publishes a second
    std::uint32_t publish_bytes_rate_max = 0;  // topic and payload, a second

    friend bool operator==(const DeviceLimits&, const DeviceLimits&) = default;
};

struct Device {
    std::string product;
    std::string name;
    bool enabled = true;
    // Text as the device has it: HMAC, SCRAM and PSK. 16 to 256 printable ASCII characters.
    std::vector<Credential> secrets;
    // Hashes (password.h), never passwords.
    std::vector<Credential> passwords;
    // SHA-256 fingerprints, 64 lower-case hexadecimal digits. Empty: any certificate of the CA that
    // names this device; else only these.
    std::vector<Credential> certificates;
    std::string subject;    // the certificate's subject (RFC 2253) must be this; empty: any
    std::string client_id;  // a client id it may use beside its key; empty: none
    std::vector<Permission> permissions;  // before those of the product
    DeviceLimits limits;
    std::vector<std::pair<std::string, std::string>> tags;
    // As in core/message/command.h; 0: an old release has added it. It is not in the JSON.
    std::uint64_t incarnation = 0;
    // The first of these credentials comes of a rotation, so a list of devices may still have an
    // older one. From level 22 on; not in the JSON either.
    bool secret_rotated = false;
    bool password_rotated = false;
    // From level 22 on. The JSON can only set its secret.
    Enrolled enrolled;
    std::string gateway;  // the key of the device that may speak for it; from level 22 on

    // What the registry has it under.
    [[nodiscard]] std::string key() const { return product + "/" + name; }
    // Whether anything in the record can prove the device, or once could.
    [[nodiscard]] bool has_credentials() const {
        return !secrets.empty() || !passwords.empty() || !certificates.empty() ||
               !enrolled.secret.value.empty() || !enrolled.certificates.empty();
    }
    friend bool operator==(const Device&, const Device&) = default;
};

// Effect: reads and checks one device. The error is one line, "secrets[1].value: what is wrong",
// and never holds a secret. Unknown keys are refused. At most kDeviceJsonBytesMax.
// The key "password" is known only with `clear_password`, which gets it and must be empty before.
Result<Device> parse_device(std::string_view json, std::string* clear_password = nullptr);

// kHidden: secrets and password hashes appear as how many there are. parse_device() takes kShown
// only.
enum class Secrets : std::uint8_t { kHidden, kShown };
[[nodiscard]] std::string to_json(const Device& device, Secrets secrets);

// The record's value, without the key: a version byte and the fields. decode_device(): nullopt for
// bytes that are no such record.
[[nodiscard]] std::string encode(const Device& device);
[[nodiscard]] std::optional<Device> decode_device(std::string_view key, std::string_view value);

}  // namespace causeway::auth
