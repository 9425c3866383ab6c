// A device over the one that is there: by PUT, and by an import with mode=replace. What was not
// named stays, so the one that is there is read first.
#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "gateway/access/auth/authenticate.h"
#include "gateway/access/auth/issuing.h"
#include "gateway/admin/api/documents/changes.h"
#include "gateway/admin/api/devices/bindings.h"
#include "gateway/admin/api/devices/client_ids.h"
#include "gateway/admin/api/devices/device_passwords.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/admin/api/documents/secrets.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

constexpr int kReadingsMax = 4;  // while others change it too

Json shown(const auth::Device& device) {
    Json json = Json::parse(auth::to_json(device, auth::Secrets::kShown));
    if (!device.enrolled.secret.value.empty()) {
        json["enrolment_secret"] = to_hex(device.enrolled.secret.value);
    }
    return json;
}

bool has_first_of(const std::vector<auth::Credential>& held,
                  const std::vector<auth::Credential>& wanted) {
    return !held.empty() &&
           std::ranges::count(wanted, held.front().value, &auth::Credential::value) != 0;
}

// Effect: `device` keeps the marks of the rotated credentials that it keeps. Returns the name of
// one that it would replace by another; empty: none.
std::string_view keep_rotations(const auth::Device& held, auth::Device& device) {
    device.secret_rotated = held.secret_rotated && has_first_of(held.secrets, device.secrets);
    device.password_rotated =
        held.password_rotated && has_first_of(held.passwords, device.passwords);
    if (held.secret_rotated && !device.secret_rotated && !device.secrets.empty()) {
        return "secret";
    }
    return held.password_rotated && !device.password_rotated && !device.passwords.empty()
               ? "password"
               : "";
}

// An old list must not bring back a one-time secret that was used, replaced or revoked.
constexpr std::string_view kImportKeepsSecret =
    "it has another one-time secret or is barred, and an import changes neither: take "
    "enrolment_secret out of this line, or use causeway device enrolment-secret";
bool rearms(const auth::Enrolled& held, const auth::Enrolled& wanted) {
    return wanted.secret.value != held.secret.value && (held.barred || !held.secret.value.empty());
}

// What a PUT is refused with, though an import is not: that may be repeated, and takes any name.
std::optional<io::HttpResponse> refusal_of_name(const auth::Device& device, std::uint64_t expected,
                                                bool exists) {
    if (exists && expected == kNoRecord) {
        return error(409, concat("the device ", device.key(), " exists already: choose another name"));
    }
    if (const std::string blank = auth::outer_blank(device.name); !exists && !blank.empty()) {
        return error(400, concat("name: '", device.name, "' ", blank,
                                 ": remove it, or import the device if it belongs to the name"));
    }
    return std::nullopt;
}

}  // namespace

bool DevicesApi::complete(const std::shared_ptr<Replacement>& replacement, auth::Device& device,
                          const std::optional<auth::Device>& before) {
    ClearPassword& password = replacement->password;
    const bool given = !password.text.empty() && !password.generated;
    if (replacement->generate == Generate::kPassword && !given) {
        replacement->kept = replacement->device.passwords.empty() && !device.passwords.empty();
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
        if (!hash_clear_password(password, std::move(held), offload_, std::move(again))) {
            replacement->done(*replacement, hashing_is_busy());
        }
        return false;
    }
    if (!password.text.empty()) {
        device.passwords = {{replacement->hash, 0}};
        replacement->secret = password.generated ? password.text : std::string();
    }
    if (replacement->generate == Generate::kSecret) {
        replacement->kept = replacement->device.secrets.empty() && !device.secrets.empty();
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
        if (auto refusal = refusal_of_name(replacement->device, replacement->expected,
                                           before.has_value());
            refusal && !replacement->password.bulk) {
            replacement->done(*replacement, std::move(*refusal));
            return;
        }
        const auto replaces = revision_to_replace(replacement->expected,
                                                  held == nullptr ? kNoRecord : held->revision);
        if (!replaces) {
            replacement->done(*replacement, refusal_of({ResultCode::kConflict}));
            return;
        }
        auth::Device device = replacement->device;
        device.incarnation = before ? before->incarnation : new_device_incarnation();
        if (before) {
            auth::keep_enrolled(before->enrolled, device.enrolled);
        }
        if (before && replacement->password.bulk && rearms(before->enrolled, device.enrolled)) {
            replacement->done(*replacement, error(409, kImportKeepsSecret));
            return;
        }
        const bool edits = before && replacement->body.is_object();
        if (edits) {
            keep_unnamed(*before, replacement->body, device);
        }
        if (!complete(replacement, device, before)) {
            return;
        }
        if (edits) {
            keep_expiries(*before, replacement->body, device);
        }
        // A list that is imported again must not bring back what a rotation has ended.
        if (const std::string_view kind = before ? keep_rotations(*before, device) : "";
            edits && !kind.empty() && replacement->password.bulk) {
            replacement->done(*replacement,
                              error(409, concat("its ", kind,
                                                " was rotated, and an import does not replace "
                                                "that: take the ",
                                                kind, " out of this line")));
            return;
        }
        using Effect = Replacement::Effect;
        replacement->effect = !before             ? Effect::kCreated
                              : device == *before ? Effect::kUnchanged
                                                  : Effect::kChanged;
        replacement->changes = changes_of(before ? shown(*before) : Json(), shown(device));
        replacement->former_gateway = before ? before->gateway : "";
        reserve_and_store(replacement, std::move(device), before ? before->client_id : "",
                          *replaces);
    });
}

void DevicesApi::reserve_and_store(const std::shared_ptr<Replacement>& replacement,
                                   auth::Device device, const std::string& former_client_id,
                                   std::uint64_t replaces) {
    const DeviceClientId wanted{device.key(), device.client_id};
    const bool is_new = wanted.client_id != former_client_id;
    const auto refuse = [replacement](io::HttpResponse answer) {
        replacement->secret.clear();
        replacement->client_id_refused = true;
        replacement->done(*replacement, std::move(answer));
    };
    if (is_new && auth::is_device_client_id(*directory_.catalogue(), wanted.client_id) &&
        !auth::is_client_id_of(wanted.client_id, wanted.device_key)) {
        refuse(error(409,
                     "client_id: it begins with a product's name, and so belongs to the device of "
                     "that key: choose another"));
        return;
    }
    if (wanted.client_id.empty() || directory_.level() < kLevelOfProvenNames) {
        store(replacement, device, former_client_id, replaces);
        return;
    }
    // Devices of earlier versions may share a client id. That must not keep them from other edits.
    reserve_client_id(records_, wanted,
                      [this, replacement, stored = std::move(device), former_client_id, replaces,
                       is_new, refuse](std::optional<io::HttpResponse> refusal) {
                          if (refusal && is_new) {
                              refuse(std::move(*refusal));
                          } else {
                              store(replacement, stored, former_client_id, replaces);
                          }
                      });
}

void DevicesApi::store(const std::shared_ptr<Replacement>& replacement, const auth::Device& device,
                       const std::string& former_client_id, std::uint64_t replaces) {
    const std::string key = device.key();
    const std::string value = auth::encode(device);
    records_.put({key, replaces, value}, [this, replacement, key, client_id = device.client_id,
                                          gateway = device.gateway,
                                          former_client_id](const RecordClient::Outcome& outcome) {
        if (outcome.code == ResultCode::kConflict && replacement->expected == kAnyRevision) {
            replace(replacement);
            return;
        }
        if (!outcome.may_be_done()) {
            replacement->secret.clear();
        }
        const bool stored = outcome.code == ResultCode::kOk;
        std::string unused;  // While the outcome is unknown, the device may have either id.
        if (client_id != former_client_id && (stored || !outcome.may_be_done())) {
            unused = stored ? former_client_id : client_id;
        }
        release_client_id(records_, {key, unused}, [this, replacement, key, gateway, outcome] {
            if (outcome.code != ResultCode::kOk) {
                replacement->done(*replacement, refusal_of(outcome));
                return;
            }
            record_binding(records_, {key, replacement->former_gateway, gateway},
                           [replacement, key, outcome](std::optional<io::HttpResponse> refusal) {
                               const Json told{{"key", key}, {"revision", outcome.revision}};
                               replacement->done(*replacement, refusal.value_or(ok(told)));
                           });
        });
    });
}

}  // namespace causeway::api
