#include "gateway/admin/api/devices/register_api.h"

#include <utility>

#include <absl/hash/hash.h>

#include "core/crypto/crypto.h"
#include "core/io/address.h"
#include "gateway/admin/api/devices/descriptions.h"
#include "gateway/admin/api/documents/changes.h"
#include "gateway/admin/api/devices/device_passwords.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/admin/api/devices/revoked_records.h"
#include "gateway/admin/api/documents/secrets.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

constexpr std::size_t kBodyBytesMax = 16U << 10U;
// The server reads more than any route takes, so that EST can refuse it in its own form.
constexpr std::size_t kBodyBytesReadMax = 64U << 10U;
// Above the first number, idle connections are closed, so a client that leaks them blocks nobody.
constexpr std::size_t kConnectionsMax = 1'024;
constexpr std::size_t kSpareRegistrants = 256;
constexpr std::uint32_t kTimeoutMs = 10'000;
constexpr std::size_t kAddresses = 16'384;

// One text for every reason but the clock's: who has no secret learns nothing.
io::HttpResponse not_signed() {
    return error(401, "the signature is not that of a product that registers devices");
}

bool registers_devices(const auth::Product* product) {
    return product != nullptr && product->enabled && product->registration.enabled;
}

access::SignedRequest signed_request(const io::HttpRequest& request) {
    return {.method = request.method,
            .host = request.header("Host").value_or(""),
            .uri = request.path,
            .query = request.query,
            .algorithm = request.header("X-TC-Algorithm").value_or(""),
            .timestamp = request.header("X-TC-Timestamp").value_or(""),
            .nonce = request.header("X-TC-Nonce").value_or(""),
            .signature = request.header("X-TC-Signature").value_or(""),
            .body = request.body};
}

io::HttpResponse secret_told(const auth::Device& device, const std::string& secret) {
    io::HttpResponse response =
        ok({{"ProductId", device.product}, {"DeviceName", device.name}, {"secret", secret}}, 201);
    response.notes.emplace_back("secret", "was told");
    return response;
}

}  // namespace

std::string counted_for(std::string_view peer) {
    const std::string_view host = peer.substr(0, peer.rfind(':'));
    return io::responsible_for(io::normal_address(host).value_or(std::string(host)));
}

RegisterApi::RegisterApi(io::Loop& loop, const RegisterOptions& options,
                         const registry::Directory& directory, RecordClient& records, Guard& guard)
    : loop_(loop),
      directory_(directory),
      records_(records),
      guard_(guard),
      rates_(options.address_rate_max, kAddresses) {
    routes_.describe(kRegisterDescriptions);
    routes_.add("reference/device-api.md",
                {{"POST /v1/register", kAnybody, by(this, &RegisterApi::handle),
                  "Register a device", "{secret!}", "{ProductId! DeviceName! ...}"},
                 {"POST /device/register", kAnybody, by(this, &RegisterApi::handle_tencent)},
                 {"POST /register/dev", kAnybody, by(this, &RegisterApi::handle_tencent)}});
}

Result<std::unique_ptr<RegisterApi>> RegisterApi::open(io::Loop& loop,
                                                       const RegisterOptions& options,
                                                       const registry::Directory& directory,
                                                       RecordClient& records, Guard& guard) {
    std::unique_ptr<RegisterApi> made(new RegisterApi(loop, options, directory, records, guard));
    io::HttpServerOptions http;
    http.host = options.host;
    http.port = options.port;
    http.tls = options.tls;
    http.describes_peers = true;
    http.limits.body_bytes_max = kBodyBytesReadMax;
    http.connections_max = kConnectionsMax;
    http.connections_spare = kSpareRegistrants;
    http.request_timeout_ms = kTimeoutMs;
    http.idle_timeout_ms = kTimeoutMs;
    auto server = io::HttpServer::listen(
        loop, http,
        [self = made.get(), plaintext = options.plaintext](
            io::HttpRequest request, io::HttpResponder responder, std::string_view peer) {
            using access::TencentRegistration;
            if (plaintext && request.path != TencentRegistration::kPath &&
                request.path != TencentRegistration::kOlderPath) {
                responder.respond(error(403, "without TLS, only Tencent's registration is served"));
                return;
            }
            self->routes_.handle(
                {self->loop_, std::move(request), std::move(responder), std::string(peer)});
        });
    if (!server) {
        return tl::unexpected(server.error());
    }
    made->server_ = std::move(*server);
    return made;
}

bool RegisterApi::admit(std::string_view peer) {
    return rates_.admit(absl::HashOf(counted_for(peer)), loop_.now_ms());
}

bool RegisterApi::take_up(Call& call) {
    if (!admit(call.peer)) {
        ++counters_.limited;
        call.responder.respond(error(429, "too many requests from this address"));
    } else if (call.request.body.size() > kBodyBytesMax) {
        call.responder.respond(error(413, "the body is too large: it may have 16 KiB"));
    } else if (!directory_.catalogue() || directory_.is_provisional()) {
        call.responder.respond(error(503, "the control group has not spoken yet: try again"));
    } else {
        return true;
    }
    return false;
}

void RegisterApi::handle_tencent(Call& call) {
    if (!take_up(call)) {
        return;
    }
    const auto asked = std::make_shared<access::TencentRegistration>(signed_request(call.request));
    // The audit log filters the inner responder, and so sees the hub's own status.
    call.responder = io::HttpResponder::local(
        [asked, to = std::move(call.responder)](io::HttpResponse response) mutable {
            const Json own = parse_json(response.body);
            response.body = response.status < 300
                                ? asked->answer(text_under(own, "secret"))
                                : asked->refusal(response.status, text_under(own, "error"));
            response.status = 200;
            to.respond(std::move(response));
        });
    const auto product = directory_.catalogue()->product(asked->product());
    if (!registers_devices(product.get()) || !asked->verify(*product, now_s())) {
        ++counters_.refused;
        call.responder.respond(not_signed());
    } else if (product->features.dialect != shadow::Dialect::kTencent) {
        ++counters_.refused;
        call.responder.respond(error(403, "the product needs the dialect tencent for this path"));
    } else {
        record_and_enrol(call, product, asked->device_name(), asked);
    }
}

void RegisterApi::handle(Call& call) {
    io::HttpResponder& responder = call.responder;
    if (!take_up(call)) {
        return;
    }
    const Json json = parse_json(call.request.body);
    if (!json.is_object()) {
        responder.respond(error(400, "the body must be a JSON object"));
        return;
    }
    const access::SignedRequest asked = signed_request(call.request);
    // "ProductId" and "DeviceName", as devices of others send them.
    const auto product = directory_.catalogue()->product(text_under(json, "ProductId"));
    if (!registers_devices(product.get()) || !access::signed_by(asked, *product, now_s())) {
        ++counters_.refused;
        responder.respond(not_signed());
        return;
    }
    const auto verdict = nonces_.admit(product->name, asked.timestamp, asked.nonce, now_s());
    if (verdict != access::Nonces::Verdict::kFresh) {
        const bool time = verdict == access::Nonces::Verdict::kTime;
        const bool full = verdict == access::Nonces::Verdict::kFull;
        ++counters_.refused;
        responder.respond(time   ? error(401, "the timestamp is more than 300 s off")
                          : full ? error(503, "too many registrations: try again")
                                 : error(401, "this request was used before"));
        return;
    }
    record_and_enrol(call, product, text_under(json, "DeviceName"), nullptr);
}

void RegisterApi::record_and_enrol(Call& call, std::shared_ptr<const auth::Product> product,
                                   const std::string& name, Tencent tencent) {
    if (!auth::is_name(name)) {
        call.responder.respond(error(400, "DeviceName is 1 to 64 of A-Z a-z 0-9 _ . : -"));
        return;
    }
    call.who.id = "product:" + product->name;
    call.request.target = call.request.path + "?device=" + product->name + "/" + name;
    guard_.change(std::move(call), [this, product = std::move(product), name,
                                    tencent = std::move(tencent)](Call& recorded) {
        enrol(*product, name, tencent, std::move(recorded.responder));
    });
}

void RegisterApi::enrol(const auth::Product& product, const std::string& name,
                        const Tencent& tencent, io::HttpResponder responder) {
    auth::Device fresh;
    fresh.product = product.name;
    fresh.name = name;
    const std::string key = fresh.key();
    if (!records_.ready(key)) {
        responder.respond(error(503, "the device's set has no leader: try again"));
        return;
    }
    records_.examine(key, [this, fresh, tencent, create = product.registration.create,
                           responder =
                               std::move(responder)](Called<shadow::SearchSlice> slice) mutable {
        if (!slice) {
            responder.respond(error(503, "the device's set has no leader: try again"));
            return;
        }
        const shadow::ExaminedDevice* there =
            slice->devices.empty() ? nullptr : &slice->devices.front();
        if (there == nullptr && !create) {
            responder.respond(error(404, "the product does not register devices it does not know"));
            return;
        }
        const std::uint64_t last_seen_s = there != nullptr ? there->last_seen_s : 0;
        auth::Device device = fresh;
        device.incarnation = new_device_incarnation();
        if (there != nullptr) {
            const auto known = auth::decode_device(there->record.key, there->record.value);
            if (!known || !known->enabled) {
                responder.respond(error(403, "the device is disabled"));
                return;
            }
            device = *known;
            // The answer may have been lost, or have gone to somebody who replayed a request.
            if (tencent != nullptr && !device.enrolled.barred && device.secrets.size() == 1 &&
                tencent->has_made(device.secrets.front().value, last_seen_s)) {
                responder.respond(secret_told(device, device.secrets.front().value));
                return;
            }
        }
        // Once: who has them must ask an operator for others.
        if (device.has_credentials()) {
            responder.respond(error(409, "the device has its credentials"));
            return;
        }
        constexpr std::size_t kRandomBytes = access::TencentRegistration::kRandomBytes;
        store_unless_barred(
            std::move(device), there != nullptr ? there->record.revision : kNoRecord,
            tencent != nullptr ? tencent->make_secret(crypto::random_bytes(kRandomBytes), last_seen_s)
                               : new_secret(),
            std::move(responder));
    });
}

void RegisterApi::store_unless_barred(auth::Device device, std::uint64_t expected,
                                      std::string secret, io::HttpResponder responder) {
    const std::string key = device.key();
    read_revoked(records_, key, [this, held = std::move(device), expected,
                                 secret = std::move(secret), to = std::move(responder)](
                                    std::optional<RevokedOfDevice> side) mutable {
        if (!side) {
            to.respond(unavailable());
        } else if (expected == kNoRecord ? side->barred : held.enrolled.barred) {
            to.respond(error(403, "the device is barred; causeway device allow lets it register"));
        } else {
            held.secrets.push_back({secret, 0});
            store(held, expected, secret, std::move(to));
        }
    });
}

void RegisterApi::store(const auth::Device& device, std::uint64_t expected,
                        const std::string& secret, io::HttpResponder responder) {
    const std::string value = auth::encode(device);
    const std::string key = device.key();
    records_.put({key, expected, value},
                 [this, answer = secret_told(device, secret),
                  responder = std::move(responder)](const RecordClient::Outcome& outcome) mutable {
                     if (outcome.code == ResultCode::kOk) {
                         ++counters_.registered;
                         responder.respond(std::move(answer));
                     } else if (outcome.code == ResultCode::kConflict) {
                         responder.respond(error(409, "the device has its credentials"));
                     } else {
                         responder.respond(refusal_of(outcome));
                     }
                 });
}

}  // namespace causeway::api
