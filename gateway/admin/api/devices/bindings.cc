#include "gateway/admin/api/devices/bindings.h"

#include <utility>

#include "core/base/concat.h"
#include "core/base/one_line.h"
#include "core/message/sub_devices.h"
#include "core/message/usage.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

void put_binding(RecordClient& records, const std::string& key, TakeRefusal done) {
    records.put_unsealed(
        {key, kAnyRevision, "+"},
        [told = std::move(done)](const RecordClient::Outcome& outcome) mutable {
            if (outcome.code == ResultCode::kOk) {
                told(std::nullopt);
            } else if (outcome.code == ResultCode::kQuotaExceeded) {
                told(refusal_of(outcome));
            } else {
                told(retry_in_a_second(
                    "the device is stored, but its gateway may not list it yet: try again"));
            }
        });
}

// Somebody may have bound the device again since, and so the record is read once more. A binding
// record that stays behind only costs a read.
void erase_binding(RecordClient& records, const std::string& device, const std::string& gateway) {
    const std::string key = binding_key(gateway, device);
    records.erase({key, kAnyRevision}, [&records, key, device, gateway](const auto& /*outcome*/) {
        records.find(device, [&records, key, device, gateway](const RecordsFound* found) {
            const auto record = found == nullptr || found->records.empty()
                                    ? std::nullopt
                                    : auth::decode_device(device, found->records.front().value);
            if (found == nullptr || (record && record->gateway == gateway)) {
                put_binding(records, key, [](const auto& /*refusal*/) {});
            }
        });
    });
}

}  // namespace

void record_binding(RecordClient& records, BindingChange change, TakeRefusal done) {
    if (!change.former_gateway.empty() && change.former_gateway != change.gateway) {
        erase_binding(records, change.device, change.former_gateway);
    }
    if (change.gateway.empty()) {
        done(std::nullopt);
    } else {
        put_binding(records, binding_key(change.gateway, std::move(change.device)),
                    std::move(done));
    }
}

std::string fault_of_binding(const auth::Device& device, const auth::Catalogue& catalogue) {
    if (device.gateway.empty()) {
        return {};
    }
    if (catalogue.level < kLevelOfSubDevices) {
        return needs_level("a gateway");
    }
    if (device.gateway == device.key()) {
        return "gateway: a device cannot be its own gateway";
    }
    if (!shadow::is_addressable(device.key())) {
        return "gateway: the name of a sub-device must be one level of a topic, so it has no "
               "slash, "
               "+ or #, and does not begin with $";
    }
    return catalogue.product(owner_in(device.gateway)) == nullptr
               ? concat("gateway: there is no product ", owner_in(device.gateway))
               : std::string();
}

void check_gateway(RecordClient& records, const std::string& gateway, TakeRefusal done) {
    if (gateway.empty()) {
        done(std::nullopt);
        return;
    }
    records.find(gateway, [gateway, told = std::move(done)](const RecordsFound* found) mutable {
        if (found == nullptr) {
            told(retry_in_a_second("nothing was done: the gateway's set has no leader; try again"));
        } else if (found->records.empty()) {
            told(error(409, concat("gateway: there is no device ", first_words(gateway, 200),
                                   "; add it first")));
        } else {
            told(std::nullopt);
        }
    });
}

}  // namespace causeway::api
