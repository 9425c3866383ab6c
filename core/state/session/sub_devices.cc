#include "core/state/session/sub_devices.h"

#include "core/state/session/request_copies.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

constexpr std::uint64_t kCostOfSubDeviceRow = kApplyCostPerSlice / 4'096;

}  // namespace

bool is_online_through(const Context& context, const Session& gateway, std::string_view device) {
    std::string row;
    return gateway.login.is_gateway && !device.empty() &&
           context.kv.get(key_of(Table::kSubDevice, gateway.id, device), row);
}

void OnlineSubDevices::load(SessionTable& table) {
    const std::string prefix = key_of(Table::kSubDevice);
    context_.kv.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view) {
        const std::uint64_t id = ByteReader(key.substr(1)).key_u64();
        if (Session* session = table.find_including_moved_by_split(id)) {
            session->login.is_gateway = true;
        }
        return true;
    });
}

std::vector<std::string_view> OnlineSubDevices::apply(Session& session,
                                                      const SubDeviceChanges& command) {
    session.login.is_gateway = true;
    context_.kv.put(key_of(Table::kSubDevice, session.id), command.gateway);
    std::vector<std::string_view> to_wake;
    for (const auto& [device, offline_reason] : command.changes) {
        context_.spend(kCostOfSubDeviceRow);
        const bool is_online = offline_reason.empty();
        if (is_online != is_online_through(context_, session, device)) {
            const std::string key = key_of(Table::kSubDevice, session.id, device);
            is_online ? context_.kv.put(key, "+") : context_.kv.erase(key);
            events_.emit_sub_device_event(session, command.gateway, {device, offline_reason});
        }
        if (is_online && recipient_of_command_wake_up(session, device)) {
            to_wake.push_back(device);
        }
    }
    return to_wake;
}

void OnlineSubDevices::on_detached(const Session& session, std::string_view why) {
    std::string gateway;
    if (!session.login.is_gateway ||
        !context_.kv.get(key_of(Table::kSubDevice, session.id), gateway)) {
        return;
    }
    for (const std::string& device : devices_of(session)) {
        context_.spend(kCostOfSubDeviceRow);
        context_.kv.erase(key_of(Table::kSubDevice, session.id, device));
        events_.emit_sub_device_event(session, gateway, {device, why});
    }
}

void OnlineSubDevices::remove_session(const Session& session) {
    if (!session.login.is_gateway) {
        return;
    }
    for (const std::string& device : devices_of(session)) {  // Only a split leaves any.
        context_.kv.erase(key_of(Table::kSubDevice, session.id, device));
    }
    context_.kv.erase(key_of(Table::kSubDevice, session.id));
}

std::vector<std::string> OnlineSubDevices::devices_of(const Session& session) const {
    const std::string prefix = key_of(Table::kSubDevice, session.id);
    std::vector<std::string> devices;
    context_.kv.scan(prefix + '\0', after_prefix(prefix),
                     [&](std::string_view key, std::string_view) {
                         devices.emplace_back(key.substr(prefix.size()));
                         return true;
                     });
    return devices;
}

}  // namespace causeway::state
