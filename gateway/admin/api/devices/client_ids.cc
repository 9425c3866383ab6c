#include "gateway/admin/api/devices/client_ids.h"

#include <cstdint>
#include <utility>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/base/encoding.h"
#include "core/crypto/crypto.h"
#include "core/message/side_records.h"
#include "gateway/access/auth/device.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/http/json_body.h"
#include "gateway/http/system.h"

namespace causeway::api {
namespace {

// A reservation holds for this long without its device, whose record may still be on its way.
constexpr std::uint64_t kUnconfirmedReservationS = 60;
constexpr int kReservationTries = 4;

struct Reservation {
    std::uint64_t revision = kNoRecord;
    std::string device_key;
    std::uint64_t made_s = 0;
    bool confirmed = false;  // the device's record has the client id
};

// A client id may be too long for a key.
std::string reservation_key(const std::string& client_id) {
    return concat(kClientIdRecordPrefix, to_base64url(crypto::sha256(client_id)));
}

// `take` gets nullopt if a set does not answer.
void read_reservation(RecordClient& records, const std::string& client_id,
                      absl::AnyInvocable<void(std::optional<Reservation>)> take) {
    records.find(reservation_key(client_id),
                 [&records, client_id, told = std::move(take)](const RecordsFound* found) mutable {
                     if (found == nullptr || found->records.empty()) {
                         told(found == nullptr ? std::nullopt : std::optional(Reservation()));
                         return;
                     }
                     ByteReader value(found->records.front().value);
                     Reservation held;
                     held.revision = found->records.front().revision;
                     held.device_key = value.string();
                     held.made_s = value.varint();
                     records.find(held.device_key, [held, client_id, tell = std::move(told)](
                                                       const RecordsFound* of_device) mutable {
                         if (of_device != nullptr && !of_device->records.empty()) {
                             const auto device = auth::decode_device(
                                 held.device_key, of_device->records.front().value);
                             held.confirmed = !device || device->client_id == client_id;
                         }
                         tell(of_device == nullptr ? std::nullopt : std::optional(held));
                     });
                 });
}

void try_to_reserve(RecordClient& records, DeviceClientId wanted, int tries,
                    absl::AnyInvocable<void(std::optional<io::HttpResponse>)> done) {
    const std::string client_id = wanted.client_id;
    auto decide = [&records, id = std::move(wanted), tries,
                   told = std::move(done)](const std::optional<Reservation>& held) mutable {
        if (!held || tries == kReservationTries) {
            told(retry_in_a_second("nothing was done: the client id cannot be reserved now"));
            return;
        }
        const bool own = held->device_key == id.device_key;
        if (own && held->confirmed) {
            told(std::nullopt);
            return;
        }
        if (!own && (held->confirmed || now_s() < held->made_s + kUnconfirmedReservationS)) {
            told(error(409, concat("client_id: ", held->device_key,
                                   held->confirmed ? " has it" : " is just getting it",
                                   ", and two devices cannot share one: choose another, or take it "
                                   "from that device first")));
            return;
        }
        std::string value;
        ByteWriter writer(value);
        writer.string(id.device_key);
        writer.varint(now_s());
        const std::string key = reservation_key(id.client_id);
        records.put_unsealed(
            {key, held->revision, value}, [&records, id, tries, tell = std::move(told)](
                                              const RecordClient::Outcome& outcome) mutable {
                if (outcome.code == ResultCode::kConflict) {
                    try_to_reserve(records, std::move(id), tries + 1, std::move(tell));
                } else if (outcome.code == ResultCode::kOk) {
                    tell(std::nullopt);
                } else {
                    tell(refusal_of({outcome.code, 0, false}));  // The device was not sent.
                }
            });
    };
    read_reservation(records, client_id, std::move(decide));
}

}  // namespace

void reserve_client_id(RecordClient& records, DeviceClientId wanted,
                       absl::AnyInvocable<void(std::optional<io::HttpResponse>)> done) {
    try_to_reserve(records, std::move(wanted), 0, std::move(done));
}

void release_client_id(RecordClient& records, DeviceClientId former,
                       absl::AnyInvocable<void()> done) {
    if (former.client_id.empty()) {
        done();
        return;
    }
    const std::string client_id = former.client_id;
    read_reservation(records, client_id,
                     [&records, id = std::move(former),
                      told = std::move(done)](const std::optional<Reservation>& held) mutable {
                         if (!held || held->device_key != id.device_key || held->confirmed) {
                             told();
                             return;
                         }
                         records.erase({reservation_key(id.client_id), held->revision},
                                       [tell = std::move(told)](
                                           const RecordClient::Outcome&) mutable { tell(); });
                     });
}

}  // namespace causeway::api
