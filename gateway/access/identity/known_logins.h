// What a node remembers of the password logins that it has verified, so that a device that returns
// needs no slow hash (docs/decisions/0045-known-logins.md). All of it is only in memory, and so is
// the key of its values. The gateway has one, which its loops and slow workers share; any thread.
//
// Comparing with a keyed value is quick, and would let a guesser be quick too. So each comparison
// takes a try first, and a try comes back only if the password was right or a slow hash has paid
// for the miss. Tries are kept apart by where a login comes from, so that strangers cannot use up
// those of a device.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

namespace causeway::identity {

// Where a login comes from, as three keys.
struct LoginOrigin {
    std::uint64_t device = 0;
    std::uint64_t address = 0;  // for the device at this address
    std::uint64_t client = 0;   // for the device at this address with this client id
};

enum class Acquaintance : std::uint8_t {
    kNone,
    kAddress,  // the device has logged in from this address
    kClient,   // also with this client id, which has sent no wrong password since
};

class KnownLogins {
public:
    static constexpr std::uint8_t kTriesMax = 10;
    static constexpr std::size_t kDevicesMin = 896'000;

    // `key` must be random and secret. The object keeps about the `devices_min` devices that were
    // seen last, and at most twice as many.
    explicit KnownLogins(std::string key, std::size_t devices_min = kDevicesMin);

    [[nodiscard]] LoginOrigin origin(std::string_view device, std::string_view host,
                                     std::string_view client_id) const;
    [[nodiscard]] Acquaintance acquaintance(const LoginOrigin& origin);
    // Effect: the origin counts as known, and gets all its tries back.
    void welcome(const LoginOrigin& origin);

    // Effect: takes a try of the client id, else of the address, and for a stranger one that all
    // strangers share. Returns the key of `origin` that it was taken from; nullopt: none is left.
    [[nodiscard]] std::optional<std::uint64_t> take_try(const LoginOrigin& origin);
    void give_back(std::uint64_t taken);

    // Effect: the password, which matches `hash`, is recognized from now on, and unknown origins
    // get their tries back. A device has at most two remembered passwords; the older is dropped.
    void remember(std::string_view device, std::string_view hash, std::string_view password);
    // Whether a password is remembered for this hash of the device; for any, if `hash` is empty.
    [[nodiscard]] bool remembers(std::string_view device, std::string_view hash = {});
    // The caller must hold a try, or must compute a slow hash if the result is false.
    [[nodiscard]] bool recognizes(std::string_view device, std::string_view hash,
                                  std::string_view password);
    // Effect: forgets the device's passwords, except those of the hashes in `kept`.
    void forget(std::string_view device, const std::vector<std::string>& kept = {});
    // Effect: forgets the passwords of all devices of these products. Scans every entry.
    void forget_products(const std::vector<std::string_view>& products);

private:
    // A map that drops its older half when the younger is full. A lookup moves an entry to `young`.
    template <typename Value>
    struct Halves {
        Value* find(std::uint64_t key, std::size_t half_max) {
            return young.contains(key) || old.contains(key) ? &at(key, half_max) : nullptr;
        }
        Value& at(std::uint64_t key, std::size_t half_max) {
            if (const auto found = young.find(key); found != young.end()) {
                return found->second;
            }
            const auto aged = old.extract(key);
            if (young.size() >= half_max) {
                old = std::exchange(young, {});
            }
            return young[key] = aged ? aged.mapped() : Value{};
        }
        void erase(std::uint64_t key) {
            young.erase(key);
            old.erase(key);
        }

        absl::flat_hash_map<std::uint64_t, Value> young;
        absl::flat_hash_map<std::uint64_t, Value> old;
    };
    struct KeyedValue {
        std::uint32_t hash = 0;  // short_id() of the hash that it stands for; 0: there is none
        std::array<char, 16> bytes{};
    };
    struct Verified {
        std::uint32_t product = 0;
        std::array<KeyedValue, 2> values{};  // the newer one first
    };
    // The tables are cut into parts, so that neither a lock nor a table's growth holds up a loop.
    struct Part {
        std::mutex mutex;
        Halves<Verified> devices;
        Halves<std::uint8_t> tries;  // the tries taken, by key of LoginOrigin
    };
    static constexpr std::size_t kParts = 64;

    [[nodiscard]] Part& part_of(std::uint64_t key) { return parts_[key % kParts]; }
    [[nodiscard]] std::uint32_t short_id(std::string_view text) const;
    [[nodiscard]] std::string keyed_value(std::string_view device, std::string_view hash,
                                          std::string_view password) const;
    [[nodiscard]] std::optional<KeyedValue> find(std::string_view device, std::string_view hash);
    // Effect: `change` gets the tries taken under the key, if the key is there or `add` is true.
    template <typename Change>
    void change_tries(std::uint64_t key, bool add, Change change);

    std::string key_;
    std::uint64_t seed_;
    std::size_t half_max_;  // devices in a part
    std::array<Part, kParts> parts_;
};

}  // namespace causeway::identity
