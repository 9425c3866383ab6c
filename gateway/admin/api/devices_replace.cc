// A device over the one that is there: by PUT, and by an import with mode=replace. What was not
// said of its credentials stays, so the one that is there is read first.
#include <utility>

#include "gateway/admin/api/changes.h"
#include "gateway/admin/api/devices_api.h"
#include "gateway/admin/api/json_body.h"
#include "gateway/admin/api/secrets.h"
#include "gateway/admin/api/user_level.h"

namespace causeway::api {
namespace {

constexpr int kReadingsMax = 4;  // while others change it too

Json shown(const auth::Device& device) {
    return Json::parse(auth::to_json(device, auth::Secrets::kShown));
}

}  // namespace

void DevicesApi::replace(const std::shared_ptr<Replacement>& replacement) {
    const std::string key = replacement->device.key();
    replacement->secret.clear();
    if (const std::string early = key_below_level(key, directory_.level()); !early.empty()) {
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
        if (before) {
            keep_credentials(*before, replacement->named, device);
        }
        replacement->kept =
            replacement->generate && !replacement->named.secrets && !device.secrets.empty();
        if (replacement->generate && device.secrets.empty()) {
            replacement->secret = new_secret();
            device.secrets.push_back({replacement->secret, 0});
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
