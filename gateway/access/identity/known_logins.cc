#include "gateway/access/identity/known_logins.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/crypto/crypto.h"
#include "core/io/address.h"

namespace causeway::identity {

KnownLogins::KnownLogins(std::string key, std::size_t devices_min)
    : key_(std::move(key)),
      seed_(hash64(crypto::sha256(key_))),
      half_max_(std::max<std::size_t>(1, devices_min / kParts)) {}

LoginOrigin KnownLogins::origin(std::string_view device, std::string_view host,
                                std::string_view client_id) const {
    LoginOrigin keys;
    keys.device = hash64(device, seed_);
    keys.address = hash64(io::responsible_for(host), keys.device);
    keys.client = hash64(client_id, keys.address);
    return keys;
}

template <typename Change>
void KnownLogins::change_tries(std::uint64_t key, bool add, Change change) {
    const std::size_t half_max = 2 * half_max_;  // a device has an address and a client id
    Part& part = part_of(key);
    const std::lock_guard lock(part.mutex);
    if (std::uint8_t* taken =
            add ? &part.tries.at(key, half_max) : part.tries.find(key, half_max)) {
        change(*taken);
    }
}

Acquaintance KnownLogins::acquaintance(const LoginOrigin& origin) {
    Acquaintance known = Acquaintance::kNone;
    change_tries(origin.address, false, [&](std::uint8_t) { known = Acquaintance::kAddress; });
    change_tries(origin.client, false,
                 [&](std::uint8_t taken) { known = taken == 0 ? Acquaintance::kClient : known; });
    return known;
}

void KnownLogins::welcome(const LoginOrigin& origin) {
    for (const std::uint64_t key : {origin.address, origin.client}) {
        change_tries(key, true, [](std::uint8_t& taken) { taken = 0; });
    }
}

std::optional<std::uint64_t> KnownLogins::take_try(const LoginOrigin& origin) {
    std::optional<std::uint64_t> from;
    // False: the key is not there.
    const auto take = [&](std::uint64_t key, bool add, std::uint8_t most) {
        bool there = false;
        change_tries(key, add, [&](std::uint8_t& taken) {
            there = true;
            if (taken < most) {
                ++taken;
                from = key;
            }
        });
        return there;
    };
    take(origin.client, false, 1);
    if (!from && !take(origin.address, false, kTriesMax)) {
        take(origin.device, true, kTriesMax);
    }
    return from;
}

void KnownLogins::give_back(std::uint64_t taken) {
    change_tries(taken, false, [](std::uint8_t& count) {
        if (count != 0) {
            --count;
        }
    });
}

std::uint32_t KnownLogins::short_id(std::string_view text) const {
    return static_cast<std::uint32_t>(hash64(text, seed_)) | 1U;
}

// Neither a device's key nor a hash holds a NUL.
std::string KnownLogins::keyed_value(std::string_view device, std::string_view hash,
                                     std::string_view password) const {
    std::string message(device);
    message.append(1, '\0').append(hash).append(1, '\0').append(password);
    return crypto::hmac(crypto::Digest::kSha256, key_, message)
        .substr(0, sizeof(KeyedValue::bytes));
}

void KnownLogins::remember(std::string_view device, std::string_view hash,
                           std::string_view password) {
    KeyedValue value;
    value.hash = short_id(hash);
    keyed_value(device, hash, password).copy(value.bytes.data(), value.bytes.size());
    const std::uint64_t key = hash64(device, seed_);
    Part& part = part_of(key);
    const std::lock_guard lock(part.mutex);
    Verified& verified = part.devices.at(key, half_max_);
    verified.product = short_id(device.substr(0, device.find('/')));
    if (verified.values[0].hash != value.hash && verified.values[0].hash != 0) {
        verified.values[1] = verified.values[0];
    } else if (verified.values[1].hash == value.hash) {
        verified.values[1] = {};
    }
    verified.values[0] = value;
    part.tries.erase(key);
}

std::optional<KnownLogins::KeyedValue> KnownLogins::find(std::string_view device,
                                                         std::string_view hash) {
    const std::uint64_t key = hash64(device, seed_);
    const std::uint32_t id = short_id(hash);
    Part& part = part_of(key);
    const std::lock_guard lock(part.mutex);
    if (const Verified* verified = part.devices.find(key, half_max_)) {
        for (const KeyedValue& value : verified->values) {
            if (hash.empty() ? value.hash != 0 : value.hash == id) {
                return value;
            }
        }
    }
    return std::nullopt;
}

bool KnownLogins::remembers(std::string_view device, std::string_view hash) {
    return find(device, hash).has_value();
}

bool KnownLogins::recognizes(std::string_view device, std::string_view hash,
                             std::string_view password) {
    const auto value = find(device, hash);
    return value && crypto::equal_secrets({value->bytes.data(), value->bytes.size()},
                                          keyed_value(device, hash, password));
}

void KnownLogins::forget(std::string_view device, const std::vector<std::string>& kept) {
    const std::uint64_t key = hash64(device, seed_);
    Part& part = part_of(key);
    const std::lock_guard lock(part.mutex);
    if (kept.empty()) {
        part.devices.erase(key);
    } else if (Verified* verified = part.devices.find(key, half_max_)) {
        for (KeyedValue& value : verified->values) {
            const auto same = [&](const std::string& hash) { return short_id(hash) == value.hash; };
            if (std::ranges::none_of(kept, same)) {
                value = {};
            }
        }
    }
}

void KnownLogins::forget_products(const std::vector<std::string_view>& products) {
    std::vector<std::uint32_t> ids;
    ids.reserve(products.size());
    for (const std::string_view product : products) {
        ids.push_back(short_id(product));
    }
    std::ranges::sort(ids);
    const auto of_them = [&ids](const auto& entry) {
        return std::ranges::binary_search(ids, entry.second.product);
    };
    for (Part& part : parts_) {
        const std::lock_guard lock(part.mutex);
        absl::erase_if(part.devices.young, of_them);
        absl::erase_if(part.devices.old, of_them);
    }
}

}  // namespace causeway::identity
