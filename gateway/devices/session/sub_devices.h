// The devices that are bound to a gateway device, as one of its connections knows them
// (docs/devices/sub-devices.md). The driver owns the table and keeps it up to date. The session
// asks it whose topic a topic is. Pure; part of a session.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "core/message/sub_devices.h"
#include "gateway/access/auth/acl.h"
#include "gateway/devices/session/offers.h"
#include "gateway/devices/session/types.h"

namespace causeway::session {

struct Context;

struct SubDevice {
    std::unique_ptr<auth::Access> access;  // It is null while the gateway may not speak for it.
    std::string encoded_for_rules;         // core/message/device_facts.h
    DeviceCommandFetcher command_fetcher;
    bool is_bound = false;
    bool is_online = false;  // It implies `access`.
};

// A device stays in the table when it is unbound, since a question about it may be in flight.
class SubDevices {
public:
    using ByKey = std::map<std::string, SubDevice, std::less<>>;

    [[nodiscard]] const ByKey& all() const { return by_key_; }
    // Returns null if the device was never known to be bound.
    [[nodiscard]] SubDevice* find(std::string_view key);
    SubDevice& add(const std::string& key);
    // Returns the first device with `access` that `fits`, among those whose name is a level of the
    // topic or filter. The device whose key the topic begins with comes first. Null: none fits.
    [[nodiscard]] SubDevice* named_in(std::string_view topic,
                                      absl::FunctionRef<bool(const SubDevice&)> fits);

private:
    ByKey by_key_;
    std::multimap<std::string_view, SubDevice*> by_name_;
};

// Shows the driver the devices for which one connection speaks.
class DevicesView {
public:
    explicit DevicesView(Context& context) : context_(context) {}

    // Whether this is the client's own key, or that of a sub-device that is online through it.
    [[nodiscard]] bool speaks_for(std::string_view device_key) const;
    // Returns the product of the sub-device that AWS's topics mean by this name of a thing, or else
    // the client's own. Empty: the client is no device.
    [[nodiscard]] std::string_view product_of_thing(std::string_view name) const;
    // Effect: rules see this of the client's own device in its next publishes.
    void set_own_facts(std::string encoded);

    // Whether a publish that the client sends again may be a sub-device's, and there is no table
    // yet. Then this asks the driver for one: perform the effects, and offer the packet again
    // later.
    [[nodiscard]] bool awaits_table_for(const mqtt::Publish& packet, Effects& out);

    // The next three functions do nothing unless the client is online.
    // `table` must live until the connection has ended.
    void attach(SubDevices& table);
    // Effect: sends the deliveries that a resumed gateway has held back until its table is whole.
    void on_table_loaded(MonoMs now, Effects& out);
    // Effect: tells the session's set. The changes may be any number.
    void submit(const std::vector<SubDeviceChanges::Change>& changes, Effects& out);

private:
    Context& context_;
};

}  // namespace causeway::session
