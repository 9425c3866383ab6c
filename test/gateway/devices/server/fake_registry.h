// A registry in the hands of a test.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/io/loop.h"
#include "gateway/access/auth/registry.h"

namespace causeway::net {

// On the loop, but for what the test posts there.
class FakeRegistry final : public auth::Registry {
public:
    explicit FakeRegistry(io::Loop& on) : loop(on) {}

    [[nodiscard]] std::shared_ptr<const auth::Catalogue> catalogue() const override {
        return catalogue_;
    }
    [[nodiscard]] std::optional<auth::DeviceLookup> cached(std::string_view) override {
        return stale;
    }
    void find(std::string_view key, MonoMs, Found found) override {
        ++finds;
        waiting_.emplace_back(std::string(key), std::move(found));
        if (!held) {
            loop.post([this] { answer(); });
        }
    }
    void find_fresh(std::string_view key, MonoMs deadline, Found found) override {
        find(key, deadline, std::move(found));
    }
    void set_events(auth::RegistryEvents* events) override { events_ = events; }

    // For the test, on the loop's thread.
    void answer() {
        for (auto& [key, found] : std::exchange(waiting_, {})) {
            auth::DeviceLookup lookup;
            lookup.status =
                down ? auth::DeviceLookup::Status::kUnavailable : auth::DeviceLookup::Status::kNone;
            if (const auto device = devices.find(key); !down && device != devices.end()) {
                lookup.status = auth::DeviceLookup::Status::kFound;
                lookup.device = std::make_shared<auth::Device>(device->second);
            }
            found(lookup);
        }
    }
    void put(const auth::Device& device) {
        devices[device.key()] = device;
        if (events_ != nullptr) {
            events_->on_devices_changed({device.key()});
        }
    }
    void put(const auth::Product& product) {
        auto changed = std::make_shared<auth::Catalogue>();
        *changed = catalogue_ == nullptr ? auth::Catalogue() : *catalogue_;
        changed->products[product.name] = std::make_shared<auth::Product>(product);
        catalogue_ = changed;
        if (events_ != nullptr) {
            events_->on_catalogue_changed();
        }
    }
    void ban(const auth::Ban& ban) {
        auto changed = std::make_shared<auth::Catalogue>(*catalogue_);
        changed->bans.insert(ban);
        catalogue_ = changed;
        events_->on_catalogue_changed();
    }
    void lose_track() { events_->on_all_devices_changed(); }

    io::Loop& loop;
    std::atomic<bool> held = false;
    std::atomic<int> finds = 0;
    bool down = false;
    std::optional<auth::DeviceLookup> stale;  // what the cache says
    std::map<std::string, auth::Device> devices;

private:
    std::shared_ptr<const auth::Catalogue> catalogue_;
    auth::RegistryEvents* events_ = nullptr;
    std::vector<std::pair<std::string, Found>> waiting_;
};

}  // namespace causeway::net
