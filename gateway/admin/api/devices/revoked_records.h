// What outlives a device's record: its revoked certificates, for the issuers' lists, and the bar on
// its return. One side record has both. It is written before the device's record is erased
// (docs/decisions/0095-enrolment.md). Inside this module; the API's loop.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "gateway/access/auth/registry.h"
#include "gateway/admin/api/documents/record_client.h"

namespace causeway::api {

inline constexpr std::string_view kRevokedRecordPrefix = "~revoked:";

struct RevokedOfDevice {
    struct Entry {
        auth::IssuedCertificate certificate;
        std::uint64_t revoked_s = 0;
        std::string reason;
    };

    bool barred = false;  // It counts only while the device has no record.
    std::vector<Entry> entries;

    // Effect: has those of the certificates that it lacks, and forgets the oldest of too many.
    void add(std::span<const auth::IssuedCertificate> certificates, std::string_view reason,
             std::uint64_t now_s);
    [[nodiscard]] bool empty() const { return !barred && entries.empty(); }
};
[[nodiscard]] RevokedOfDevice decode_revoked(std::string_view value);

// `take` gets nullopt if the set does not answer.
void read_revoked(RecordClient& records, const std::string& device_key,
                  absl::AnyInvocable<void(std::optional<RevokedOfDevice>)> take);
// Effect: reads the side record, calls `change`, and stores the result; again if another was
// faster.
void change_revoked(RecordClient& records, const std::string& device_key,
                    std::function<void(RevokedOfDevice&)> change, RecordClient::Done done);

// What a deletion did beside erasing the record.
struct Deletion {
    RecordClient::Outcome outcome;
    std::size_t revoked = 0;
    bool barred = false;
    bool lacks_bar = false;  // It should be barred, and there was no room for that.
};
// Effect: erases the record if it still has its revision, revokes the certificates that the hub has
// issued to the device, bars its return where it could return by itself, and frees its client id.
// `done` is called later.
void delete_device(RecordClient& records, const auth::Catalogue& catalogue, const Record& record,
                   absl::AnyInvocable<void(const Deletion&)> done);

}  // namespace causeway::api
