// The port through which a gateway loop knows devices and products. An instance belongs to one loop
// and is used on its thread; RegistryEvents come on that thread too, never from within a call.
// Implemented over cluster/node; tests have their own.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/functional/any_invocable.h>

#include "core/base/time.h"
#include "core/message/level.h"
#include "gateway/access/auth/device.h"
#include "gateway/access/auth/product.h"
#include "gateway/access/auth/quota.h"

namespace causeway::auth {

// What the registry says of a key. Immutable, shared by whoever asked.
struct DeviceLookup {
    enum class Status : std::uint8_t {
        kFound,
        kNone,         // there is no such device
        kUnavailable,  // nobody could say in time: refuse for now (0x88), decide nothing
    };
    Status status = Status::kUnavailable;
    std::shared_ptr<const Device> device;  // kFound
};

// Addresses, devices, products or client ids that are not let in. From the control documents.
struct Ban {
    enum class Kind : std::uint8_t { kAddress, kDevice, kProduct, kClientId };
    Kind kind{};
    std::string value;
    std::uint64_t until_s = 0;  // seconds since 1970; 0: no end

    friend bool operator==(const Ban&, const Ban&) = default;
};

// Orders bans by whom they name. Anything with a `kind` and a `value` can be looked up among them.
struct BanOrder {
    using is_transparent = void;

    template <typename One, typename Other>
    bool operator()(const One& one, const Other& other) const {
        using Key = std::pair<Ban::Kind, std::string_view>;
        return Key(one.kind, one.value) < Key(other.kind, other.value);
    }
};

// All products, bans and quotas at one time. Replaced as a whole when one changes.
struct Catalogue {
    absl::btree_map<std::string, std::shared_ptr<const Product>, std::less<>> products;
    std::multiset<Ban, BanOrder> bans;
    absl::btree_map<std::string, std::shared_ptr<const Quota>, std::less<>> quotas;  // by owner
    // The products' names, by the fingerprints of their claims and of their factory CAs.
    absl::btree_map<std::string, std::string, std::less<>> claims;
    absl::btree_multimap<std::string, std::string, std::less<>> factory_cas;
    CurrentIssuer issuer;
    std::vector<std::string> aws_products;  // those with that dialect and with shadows
    bool has_presence_events = false;       // Some product has.
    std::uint32_t level = kLevel;  // the format level of the cluster
    // The node has just started, and may have missed changes. Bans hold, but nobody can log in.
    bool is_provisional = false;

    void add(const std::shared_ptr<const Product>& added) {
        products.emplace(added->name, added);
        if (added->features.dialect == shadow::Dialect::kAws && added->features.shadows) {
            aws_products.push_back(added->name);
        }
        has_presence_events = has_presence_events || added->features.presence_events;
        for (const Credential& claim : added->enrolment.claims) {
            claims.emplace(claim.value, added->name);
        }
        for (const std::string& ca : added->enrolment.factory_cas) {
            factory_cas.emplace(ca, added->name);
        }
    }
    [[nodiscard]] std::shared_ptr<const Product> product(std::string_view name) const {
        const auto found = products.find(name);
        return found == products.end() ? nullptr : found->second;
    }
    // Null: the owner has none.
    [[nodiscard]] const Quota* quota(std::string_view owner) const {
        const auto found = quotas.find(owner);
        return found == quotas.end() ? nullptr : found->second.get();
    }
    [[nodiscard]] shadow::Features features_of(std::string_view name) const {
        const auto found = products.find(name);
        return found == products.end() ? shadow::Features() : found->second->features;
    }
};

class RegistryEvents {
public:
    virtual ~RegistryEvents() = default;
    // Devices were put or deleted; what was cached of them is gone. Late by no more than the
    // cache's age (4 s) if the word of it was lost.
    virtual void on_devices_changed(const std::vector<std::string>& keys) = 0;
    // Nobody knows which: look at all of them again.
    virtual void on_all_devices_changed() = 0;
    // catalogue() is another.
    virtual void on_catalogue_changed() = 0;
};

class Registry {
public:
    using Found = absl::AnyInvocable<void(const DeviceLookup&)>;

    virtual ~Registry() = default;
    // Null until the first word of the control group: refuse with 0x88.
    [[nodiscard]] virtual std::shared_ptr<const Catalogue> catalogue() const = 0;
    // What is known of the device without asking; nullopt: not cached. What it says is at most 4 s
    // old.
    [[nodiscard]] virtual std::optional<DeviceLookup> cached(std::string_view key) = 0;
    // Effect: asks. `found` is called once, later, at `deadline` at the latest. Bounded: when too
    // many are asked for it is answered kUnavailable.
    virtual void find(std::string_view key, MonoMs deadline, Found found) = 0;
    // Effect: the same, past the cache: for a recheck after a change.
    virtual void find_fresh(std::string_view key, MonoMs deadline, Found found) = 0;
    // Null: no events. Before the loop runs, or on it.
    virtual void set_events(RegistryEvents* events) = 0;
};

}  // namespace causeway::auth
