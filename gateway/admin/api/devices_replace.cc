// A device over the one that is there: by PUT, and by an import with mode=replace. What was not
// said of its credentials stays, so the one that is there is read first.
#include <utility>

#include "gateway/admin/api/changes.h"
#include "gateway/admin/api/devices_api.h"
#include "gateway/admin/api/secrets.h"
#include "gateway/admin/api/user_level.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

constexpr int kReadingsMax = 4;  // while others change it too

Json shown(const auth::Device& device) {
    return Json::parse(auth::to_json(device, auth::Secrets::kShown));
}

}  // namespace

bool DevicesApi::complete(const std::shared_ptr<Replacement>& replacement, auth::Device& device,
                          const std::optional<auth::Device>& before) {
    ClearPassword& password = replacement->password;
    const bool given = !password.text.empty() && !password.generated;
    if (replacement->generate == Generate::kPassword && !given) {
        replacement->kept = !replacement->named.passwords && !device.passwords.empty();
        if (!device.passwords.empty()) {
            return true;
        }
        if (!password.generated) {
            const bool bulk = password.bulk;
            password = generate_password();
            password.bulk = bulk;
        }
    }
    if (!password.text.empty() && replacement->hash.empty()) {
        auto held = before && given ? before->passwords : std::vector<auth::Credential>();
        // The record is read again, since it may change while the hash is made.
        auto again = [this, replacement](std::string hash) {
            replacement->hash = std::move(hash);
            --replacement->tries;
            replace(replacement);
        };
        if (!hash_clear_password(password, std::move(held), directory_.level(), offload_,
                                 std::move(again))) {
            replacement->done(*replacement, hashing_is_busy());
        }
        return false;
    }
    if (!password.text.empty()) {
        device.passwords = {{replacement->hash, 0}};
        replacement->secret = password.generated ? password.text : std::string();
    }
    if (replacement->generate == Generate::kSecret) {
        replacement->kept = !replacement->named.secrets && !device.secrets.empty();
        if (device.secrets.empty()) {
            replacement->secret = new_secret();
            device.secrets.push_back({replacement->secret, 0});
        }
    }
    return true;
}

void DevicesApi::replace(const std::shared_ptr<Replacement>& replacement) {
    const std::string key = replacement->device.key();
    replacement->secret.clear();
    if (const std::string early = device_below_level(replacement->device, directory_.level());
        !early.empty()) {
        replacement->done(*replacement, error(409, early));
        return;
    }
    if (!records_.ready(key) || ++replacement->tries > kReadingsMax) {
        replacement->done(*replacement, unavailable());
        return;
    }
    records_.find(key, [this, replacement, key](const RecordsFound* found) {
        if (found == nullptr) {
            replacement->done(*replacement, unavailable());
            return;
        }
        const Record* held = found->records.empty() ? nullptr : &found->records.front();
        const auto before = held == nullptr ? std::nullopt : auth::decode_device(key, held->value);
        if (held != nullptr && !before) {
            replacement->done(*replacement, error(409, "of a version this program cannot read"));
            return;
        }
        const auto replaces = revision_to_replace(replacement->expected,
                                                  held == nullptr ? kNoRecord : held->revision);
        if (!replaces) {
            replacement->done(*replacement, refusal_of({ResultCode::kConflict}));
            return;
        }
        auth::Device device = replacement->device;
        device.incarnation = before ? before->incarnation : new_incarnation(directory_.level());
        if (before) {
            keep_credentials(*before, replacement->named, device);
        }
        if (!complete(replacement, device, before)) {
            return;
        }
        replacement->changes = changes_of(before ? shown(*before) : Json(), shown(device));
        const std::string value = auth::encode(device);
        records_.put({key, *replaces, value}, [this, replacement,
                                               key](const RecordClient::Outcome& outcome) {
            if (outcome.code == ResultCode::kConflict && replacement->expected == kAnyRevision) {
                replace(replacement);
                return;
            }
            if (!outcome.may_be_done()) {
                replacement->secret.clear();
            }
            replacement->done(*replacement,
                              outcome.code == ResultCode::kOk
                                  ? ok(Json{{"key", key}, {"revision", outcome.revision}})
                                  : refusal_of(outcome));
        });
    });
}

}  // namespace causeway::api
