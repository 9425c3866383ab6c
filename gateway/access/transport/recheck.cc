#include "gateway/access/transport/recheck.h"

#include <algorithm>
#include <utility>

namespace causeway::transport {
namespace {

constexpr std::size_t kTrustSlotsPerTurn = 256;  // about 0.3 ms
constexpr std::size_t kSlotsPerTurn = 4'096;
constexpr std::uint32_t kLookupsMax = 256;
constexpr std::size_t kNamedMax = 65'536;  // more devices than this are all of them
constexpr std::uint64_t kRetryMs = 1'000;

}  // namespace

void Recheck::on_registry_changed(const std::vector<std::string>& devices, bool all_devices,
                                  bool catalogue) {
    next_.all_devices = next_.all_devices || all_devices;
    next_.catalogue = next_.catalogue || catalogue;
    next_.devices.insert(devices.begin(), devices.end());
    if (next_.devices.size() > kNamedMax) {
        next_.all_devices = true;
        next_.devices.clear();
    }
    clock_.wake_after(0);
}

void Recheck::end_turn() {
    walk_trust();
    if (!walk_.any() && next_.any() && retry_in_ms() == 0) {
        walk_ = std::exchange(next_, {});
        walk_at_ = 0;
    }
    if (walk_.any()) {
        walk_registry();
    }
    if (lookups_ < kLookupsMax && (walk_.any() || next_.any())) {
        clock_.wake_after(retry_in_ms());
    }
}

void Recheck::walk_trust() {
    for (std::size_t left = kTrustSlotsPerTurn; left > 0 && trust_left_ > 0; --left) {
        if (const auto client = host_.client_at(--trust_left_)) {
            host_.check_trust(client->nonce);
        }
    }
    if (trust_left_ > 0) {
        clock_.wake_after(0);
    }
}

void Recheck::walk_registry() {
    const std::size_t end = std::min(host_.slot_count(), walk_at_ + kSlotsPerTurn);
    while (walk_at_ < end && lookups_ < kLookupsMax) {
        const auto client = host_.client_at(walk_at_++);
        if (!client) {
            continue;
        }
        const absl::string_view key(client->device_key.data(), client->device_key.size());
        if (!key.empty() && (walk_.all_devices || walk_.devices.contains(key))) {
            look_up(*client);
        } else if (walk_.catalogue) {
            host_.check_catalogue(client->nonce);
        }
    }
    if (walk_at_ >= host_.slot_count()) {
        walk_ = {};
    }
}

void Recheck::look_up(const Client& client) {
    using Status = auth::DeviceLookup::Status;
    auto found = [this, nonce = client.nonce,
                  key = std::string(client.device_key)](const auth::DeviceLookup& lookup) {
        --lookups_;
        if (lookup.status == Status::kUnavailable) {
            // Nobody knows: who is in stays in, and is asked for again.
            next_.devices.insert(key);
            retry_at_ = clock_.now_ms() + kRetryMs;
        } else {
            host_.check_device(nonce, lookup.status == Status::kFound ? lookup.device : nullptr);
        }
        clock_.wake_after(0);
    };
    ++lookups_;
    host_.look_up(client.device_key, std::move(found));
}

std::uint64_t Recheck::retry_in_ms() const {
    const MonoMs now = clock_.now_ms();
    return retry_at_ > now ? retry_at_ - now : 0;
}

}  // namespace causeway::transport
