#include "gateway/admin/api/devices/devices_api.h"

#include <utility>

#include <absl/strings/str_join.h>

#include "core/base/concat.h"
#include "core/io/clock.h"
#include "core/message/level.h"
#include "gateway/admin/api/devices/bindings.h"
#include "gateway/admin/api/devices/descriptions.h"
#include "gateway/admin/api/devices/devices_list.h"
#include "gateway/admin/api/devices/revoked_records.h"
#include "gateway/admin/api/documents/dead_permissions.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/admin/api/documents/secrets.h"
#include "gateway/http/authorizer.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

constexpr int kEditTries = 4;

bool takes_secrets(const auth::SchemeSet& schemes) {
    return schemes.has(auth::Scheme::kHmac) || schemes.has(auth::Scheme::kPsk) ||
           schemes.has(auth::Scheme::kScram);
}

// `useful`: its product takes secrets.
auto new_secret_for(const std::string& key, const Rotation& how, bool useful) {
    return [key, how, useful, secret = new_secret()](auth::Device& device, std::uint64_t revision) {
        if (!device.passwords.empty() && !useful) {
            return needs_password();
        }
        if (!rotate(device.secrets, secret, how, revision, now_s())) {
            return error(409, kTwoAreLive);
        }
        Json told{{"key", key}, {"secret", secret}, {"again", revision}};
        if (!device.passwords.empty()) {
            told["warning"] = "its password stays valid: causeway device password changes that";
        }
        io::HttpResponse answer = ok(told);
        answer.notes.emplace_back("secret", "a new one was told");
        return answer;
    };
}

// `useful`: its product takes passwords. `generated`: the password, if it is to be told.
auto new_password_for(const std::string& key, const Rotation& how, bool useful,
                      const std::string& generated) {
    return [key, how, useful, generated](auth::Device& device, std::uint64_t revision) {
        if (!rotate(device.passwords, how.password, how, revision, now_s())) {
            return error(409, kTwoAreLive);
        }
        Json told{{"key", key}, {"again", revision}};
        if (!generated.empty()) {
            told["password"] = generated;
        }
        if (!useful) {
            told["warning"] = "the \"auth\" of its product has no password: nobody gets in by it";
        }
        io::HttpResponse answer = ok(told);
        answer.notes.emplace_back("changed", "passwords");
        return answer;
    };
}

}  // namespace

// Reads a device, changes it and writes it back if nobody else did; else again.
struct DevicesApi::Edit {
    std::string key;
    io::HttpResponder responder;
    Change change;
    io::HttpResponse answer;
    std::uint64_t expected = kAnyRevision;
    int tries = 0;
    bool is_binding = false;
};

Json device_json(const Record& record) {
    const auto device = auth::decode_device(record.key, record.value);
    Json json = device ? Json::parse(auth::to_json(*device, auth::Secrets::kHidden))
                       : Json{{"problem", "of a version this program cannot read"}};
    if (device) {
        warn_of_dead_permission(device->permissions, json);
        if (device->enrolled.barred) {
            json["barred"] = true;
        }
        if (const auto live = std::ranges::count_if(device->enrolled.certificates,
                                                    &auth::IssuedCertificate::is_live)) {
            json["issued_certificates"] = live;
        }
    }
    json["key"] = record.key;
    json["revision"] = record.revision;
    return json;
}

io::HttpResponse retry_in_a_second(std::string_view why) {
    io::HttpResponse busy = error(503, why);
    busy.headers.emplace_back("Retry-After", "1");
    return busy;
}

io::HttpResponse unavailable() {
    return retry_in_a_second("the device's set has no leader: try again");
}

io::HttpResponse hashing_is_busy() {
    return retry_in_a_second("nothing was done: too many passwords wait to be hashed");
}

io::HttpResponse refusal_of(const RecordClient::Outcome& outcome) {
    if (!outcome.code) {
        return error(503, outcome.sent ? "whether it was done is not known: the core was lost"
                                       : "nothing was done: the set has no leader; try again");
    }
    switch (*outcome.code) {
        case ResultCode::kConflict:
            return error(409, "the device has another revision: read it again");
        case ResultCode::kNotFound:
            return error(404, "no such device");
        case ResultCode::kQuotaExceeded:
            return error(507, "the set holds as many devices as it may, or the disk is full, or the product is at its share or quota; `causeway usage` shows which it is");
        case ResultCode::kInvalid:
            return error(413, "too large: a device is at most 64 KiB as it is stored");
        default:
            return error(503, "the core did not take the request: try again");
    }
}

tl::expected<auth::PasswordCost, io::HttpResponse> DevicesApi::cost_of(
    const io::HttpRequest& request) const {
    const auto cost = auth::password_cost_of(request.query_value("cost").value_or("full"));
    if (!cost) {
        return tl::unexpected(error(400, "cost is full, light or none"));
    }
    return *cost;
}

std::string DevicesApi::fault_of(const auth::Device& device) const {
    if (device.enrolled != auth::Enrolled() && directory_.level() < kLevelOfEnrolment) {
        return needs_level("enrolment_secret");
    }
    return directory_.catalogue()->product(device.product) == nullptr
               ? "there is no product " + device.product
               : fault_of_binding(device, *directory_.catalogue());
}

DevicesApi::DevicesApi(const registry::Directory& directory, RecordClient& records, Offload offload,
                       Routes& routes, Questions* questions, Authorizer* authorizer)
    : directory_(directory),
      records_(records),
      questions_(questions),
      authorizer_(authorizer),
      offload_(std::move(offload)) {
    const auto use = [this](auto method) {
        return with_documents(directory_, [this, method](Call& call) {
            const std::string key = io::percent_decode(absl::StrJoin(call.names, "/")).value_or("");
            if (auth::parse_device_key(key)) {
                (this->*method)(key, call.request, std::move(call.responder));
            } else {
                call.responder.respond(
                    error(404,
                          "use /v1/devices/PRODUCT/DEVICE; a device's name has 1 to 128 "
                          "bytes, and is percent-encoded here"));
            }
        });
    };
    const Handler list = with_documents(directory_, [this](Call& call) {
        if (auto filter = filter_of(call)) {
            list_devices(records_, questions_, std::move(*filter), call);
        }
    });
    constexpr Right kEdit = changes(Area::kDevices);
    // clang-format off
    routes.define("Device", 
        "{key product name enabled:bool client_id gateway tags:{...} password revision:int "
        "last_seen_ms:int? certificate_ends_s:int issued_certificates:int barred:bool online:bool "
        "warning ...}");
    routes.describe(kDeviceDescriptions);
    routes.add("reference/device-api.md", {
        {"GET /v1/devices?product prefix search tag:[text] reported:[text] desired:[text] shadow "
         "enabled:bool online:bool seen:bool seen_since not_seen_since presence:bool count:bool "
         "expires_within issuer gateway after max:1..1000",
         kReader, list, "List devices",
         "{devices!:[Device] counts:[{product! all!:int online:int disabled!:int}] next "
         "examined:int conditions:int missing_nodes:[text]}"},
        {"POST /v1/devices/import?mode:create|replace generate cost:full|light|none", kEdit,
         with_documents(directory_, by(this, &DevicesApi::import)), "Import devices",
         "{done!:int created:int changed:int unchanged:int failed!:int "
         "failures:[{line!:int error!}]}", "application/x-ndjson"},
        {"GET /v1/devices/{product}/{device}?presence:bool", kReader, use(&DevicesApi::show),
         "Show a device", "Device"},
        {"PUT /v1/devices/{product}/{device}?revision:int generate cost:full|light|none", kEdit,
         use(&DevicesApi::put), "Put a device", "{key! revision!:int password}", "Device"},
        {"DELETE /v1/devices/{product}/{device}?revision:int", kEdit, use(&DevicesApi::erase),
         "Delete a device", "{deleted! revoked:int barred:bool}"},
        {"POST /v1/devices/{product}/{device}/enable?revision:int", kEdit, use(&DevicesApi::act),
         "Enable a device", "{enabled!:bool}", "{}"},
        {"POST /v1/devices/{product}/{device}/disable?revision:int", kEdit, use(&DevicesApi::act),
         "Disable a device", "{enabled!:bool}", "{}"},
        {"POST /v1/devices/{product}/{device}/rotate?revision:int", kEdit, use(&DevicesApi::act),
         "Rotate a device's secret", "{secret password again!:int warning}",
         "{grace_s:0..2592000 again:int password clear_password generate:password}"},
        {"POST /v1/devices/{product}/{device}/bind", kEdit, use(&DevicesApi::bind),
         "Bind a device to a gateway", "{key! gateway!}", "{gateway! move:bool}"},
        {"POST /v1/devices/{product}/{device}/unbind", kEdit, use(&DevicesApi::bind),
         "Unbind a device from its gateway", "{key!}", "{gateway}"},
        {"POST /v1/devices/{product}/{device}/kick", kEdit, use(&DevicesApi::kick),
         "Disconnect a device", "{kicked!:bool missing_nodes:[text]}", "{}"},
        // For clients that encode the key's slash too, or end it with one.
        {"GET /v1/devices/{key}", kReader, use(&DevicesApi::show)},
        {"PUT /v1/devices/{key}", kEdit, use(&DevicesApi::put)},
        {"DELETE /v1/devices/{key}", kEdit, use(&DevicesApi::erase)},
        {"GET /v1/devices/{product}/{device}/", kReader, use(&DevicesApi::show)},
        {"PUT /v1/devices/{product}/{device}/", kEdit, use(&DevicesApi::put)},
        {"DELETE /v1/devices/{product}/{device}/", kEdit, use(&DevicesApi::erase)},
    });
    // clang-format on
    add_bulk_routes(routes);
}

std::optional<DeviceFilter> DevicesApi::filter_of(Call& call) const {
    auto filter = device_filter_of(call.request, call.who, *directory_.catalogue(),
                                   io::SystemClock().wall_ms());
    if (filter) {
        return std::move(*filter);
    }
    if (filter.error().status == 403 && authorizer_ != nullptr) {
        authorizer_->note_forbidden(call.request, call.who, call.peer, filter.error().text);
    }
    call.responder.respond(filter.error().response());
    return std::nullopt;
}

// --- one device --------------------------------------------------------------------------------

void DevicesApi::show(const std::string& key, const io::HttpRequest& request,
                      io::HttpResponder responder) {
    const std::string presence = request.query_value("presence").value_or("false");
    if (presence == "true" || presence == "false") {
        show_seen_device(records_, questions_, key, presence == "true", std::move(responder));
    } else {
        responder.respond(error(400, "presence is true or false"));
    }
}

void DevicesApi::kick(const std::string& key, const io::HttpRequest&, io::HttpResponder responder) {
    kick_device(questions_, key, std::move(responder));
}

void DevicesApi::put(const std::string& key, const io::HttpRequest& request,
                     io::HttpResponder responder) {
    Json json = parse_json(request.body);
    const auto expected = expected_of(request, json);
    if (!json.is_object() || !expected) {
        responder.respond(
            error(400, expected ? "the body must be a JSON object" : "revision must be a number"));
        return;
    }
    auto replacement = std::make_shared<Replacement>();
    take_device_body(json);
    const auto parts = auth::parse_device_key(key);
    json.emplace("product", parts->product);
    json.emplace("name", parts->name);
    auto device =
        auth::parse_device(compact_json(without_nulls(json)), &replacement->password.text);
    if (!device || device->key() != key) {
        responder.respond(error(
            400, device ? "product, name: are not those in the path" : device.error().message));
        return;
    }
    if (const std::string fault = fault_of(*device); !fault.empty()) {
        responder.respond(error(409, fault));
        return;
    }
    const auto cost = cost_of(request);
    if (!cost) {
        responder.respond(cost.error());
        return;
    }
    replacement->password.cost = *cost;
    if (request.query_value("generate") == "password") {
        replacement->generate = Generate::kPassword;
    }
    replacement->device = std::move(*device);
    replacement->body = std::move(json);
    replacement->expected = *expected;
    replacement->done = [responder = std::move(responder)](Replacement& self,
                                                           io::HttpResponse answer) mutable {
        if (answer.status == 200 && !self.secret.empty()) {
            Json told = Json::parse(answer.body);
            told["password"] = self.secret;
            answer = ok(told);
        }
        if (!self.changes.empty()) {
            answer.notes.emplace_back("changed", self.changes);
        }
        responder.respond(std::move(answer));
    };
    replace(replacement);
}

void DevicesApi::erase(const std::string& key, const io::HttpRequest& request,
                       io::HttpResponder responder) {
    const auto expected = number_of(request, "revision", kAnyRevision);
    if (!expected || !records_.ready(key)) {
        responder.respond(expected ? unavailable() : error(400, "revision must be a number"));
        return;
    }
    erase_as_read(key, *expected, std::move(responder), 1);
}

// The deletion names the revision that was read, so it misses no certificate that is issued
// meanwhile.
void DevicesApi::erase_as_read(const std::string& key, std::uint64_t expected,
                               io::HttpResponder responder, int attempt) {
    records_.find(key, [this, key, expected, attempt,
                        asker = std::move(responder)](const RecordsFound* found) mutable {
        if (found == nullptr || attempt > kEditTries) {
            asker.respond(unavailable());
            return;
        }
        if (found->records.empty() ||
            (expected != kAnyRevision && expected != found->records.front().revision)) {
            asker.respond(refusal_of(
                {found->records.empty() ? ResultCode::kNotFound : ResultCode::kConflict}));
            return;
        }
        delete_device(
            records_, *directory_.catalogue(), found->records.front(),
            [this, key, expected, attempt, to = std::move(asker)](const Deletion& done) mutable {
                if (done.outcome.code == ResultCode::kConflict) {
                    erase_as_read(key, expected, std::move(to), attempt + 1);
                } else if (done.outcome.code != ResultCode::kOk) {
                    to.respond(refusal_of(done.outcome));
                } else {
                    to.respond(ok(Json{
                        {"deleted", key}, {"revoked", done.revoked}, {"barred", done.barred}}));
                }
            });
    });
}

void DevicesApi::act(const std::string& key, const io::HttpRequest& request,
                     io::HttpResponder responder) {
    const std::string action = request.path.substr(request.path.rfind('/') + 1);
    const auto rotation = action == "rotate" ? rotation_of(request) : std::optional(Rotation{});
    if (!rotation || (action != "rotate" && JsonBody(request.body, {}).fields().failed())) {
        responder.respond(error(400, kRotationForm));
        return;
    }
    const auto expected = number_of(request, "revision", kAnyRevision);
    if (!expected) {
        responder.respond(error(400, "revision must be a number"));
        return;
    }
    auto changing = std::make_shared<Edit>(Edit{key, std::move(responder), {}, {}, *expected, 0});
    if (action == "rotate") {
        const auto product = directory_.catalogue()->product(auth::parse_device_key(key)->product);
        const auth::SchemeSet schemes = product == nullptr ? auth::SchemeSet() : product->auth;
        if (rotation->of_password()) {
            rotate_password(changing, *rotation, schemes.has(auth::Scheme::kPassword));
            return;
        }
        changing->change = new_secret_for(key, *rotation, takes_secrets(schemes));
    } else {
        changing->change = [key, enabled = action == "enable"](auth::Device& device,
                                                               std::uint64_t) {
            device.enabled = enabled;
            return ok(Json{{"key", key}, {"enabled", enabled}});
        };
    }
    edit(changing);
}

void DevicesApi::bind(const std::string& key, const io::HttpRequest& request,
                      io::HttpResponder responder) {
    const bool binds = request.path.ends_with("/bind");
    const Json body = request.body.empty() ? Json::object() : parse_json(request.body);
    const std::string named = text_under(body, "gateway");
    const bool names_move = binds && body.contains("move") && body["move"].is_boolean();
    if (!body.is_object() || body.size() != (named.empty() ? 0U : 1U) + (names_move ? 1U : 0U) ||
        ((binds || !named.empty()) && !auth::parse_device_key(named))) {
        responder.respond(error(400, R"(the body must be like {"gateway": "PRODUCT/DEVICE"})"));
        return;
    }
    const bool takes_from_other = binds ? body.value("move", true) : named.empty();
    const std::string gateway = binds ? named : "";
    auto change = [this, named, gateway, takes_from_other](auth::Device& device, std::uint64_t) {
        if (!takes_from_other && !device.gateway.empty() && device.gateway != named) {
            return error(409, concat("the device is bound to ", device.gateway));
        }
        device.gateway = gateway;
        const std::string fault = fault_of_binding(device, *directory_.catalogue());
        Json told{{"key", device.key()}};
        if (!gateway.empty()) {
            told["gateway"] = gateway;
        }
        io::HttpResponse answer = fault.empty() ? ok(told) : error(409, fault);
        answer.notes.emplace_back("gateway", gateway);
        return answer;
    };
    auto changing = std::make_shared<Edit>(Edit{key, std::move(responder), std::move(change), {}});
    changing->is_binding = true;
    check_gateway(records_, gateway, [this, changing](std::optional<io::HttpResponse> refusal) {
        refusal ? changing->responder.respond(std::move(*refusal)) : edit(changing);
    });
}

void DevicesApi::rotate_password(const std::shared_ptr<Edit>& changing, const Rotation& how,
                                 bool useful) {
    ClearPassword clear = how.generate_password ? generate_password() : ClearPassword();
    auto with_hash = [this, changing, useful, hashed = how,
                      generated = clear.text](std::string hash) mutable {
        hashed.password = std::move(hash);
        changing->change = new_password_for(changing->key, hashed, useful, generated);
        edit(changing);
    };
    if (how.password.empty()) {
        clear.text += how.clear_password;
        if (!hash_clear_password(clear, {}, offload_, std::move(with_hash))) {
            changing->responder.respond(hashing_is_busy());
        }
    } else if (const auto hash = auth::parse_password_hash(how.password); !hash) {
        changing->responder.respond(error(
            400, how.password.starts_with('$')
                     ? "password: " + hash.error().message
                     : "password: must be a hash; give the password itself as \"clear_password\""));
    } else {
        with_hash(how.password);
    }
}

void DevicesApi::edit(const std::shared_ptr<Edit>& edit) {
    if (!records_.ready(edit->key) || ++edit->tries > kEditTries) {
        edit->responder.respond(unavailable());
        return;
    }
    records_.find(edit->key, [this, edit](const RecordsFound* found) {
        if (found == nullptr) {
            edit->responder.respond(unavailable());
            return;
        }
        if (found->records.empty()) {
            edit->responder.respond(error(404, "no such device"));
            return;
        }
        const Record& record = found->records.front();
        auto device = auth::decode_device(record.key, record.value);
        if (!device) {
            edit->responder.respond(error(409, "of a version this program cannot read"));
            return;
        }
        const auth::Device before = *device;
        edit->answer = edit->change(*device, record.revision);
        if (directory_.level() >= kLevelOfProvenNames) {
            device->secret_rotated = before.secret_rotated || device->secrets != before.secrets;
            device->password_rotated =
                before.password_rotated || device->passwords != before.passwords;
        }
        // To repeat what has been done is no conflict.
        if (edit->expected != kAnyRevision && edit->expected != record.revision &&
            *device != before) {
            edit->answer = refusal_of({ResultCode::kConflict});
        }
        if (edit->answer.status != 200) {
            edit->responder.respond(std::move(edit->answer));
            return;
        }
        const std::string value = auth::encode(*device);
        // Other edits must not fail for a binding record after they have stored a new secret.
        const BindingChange binding =
            edit->is_binding ? BindingChange{edit->key, before.gateway, device->gateway}
                             : BindingChange();
        records_.put({edit->key, record.revision, value},
                     [this, edit, binding](const RecordClient::Outcome& outcome) {
                         if (outcome.code == ResultCode::kConflict) {
                             this->edit(edit);
                         } else if (outcome.code != ResultCode::kOk) {
                             edit->responder.respond(refusal_of(outcome));
                         } else {
                             record_binding(records_, binding, [edit](auto refusal) {
                                 edit->responder.respond(refusal.value_or(edit->answer));
                             });
                         }
                     });
    });
}

}  // namespace causeway::api
