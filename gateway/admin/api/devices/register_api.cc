#include "gateway/admin/api/devices/register_api.h"

#include <utility>

#include <absl/hash/hash.h>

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

constexpr std::string_view kPath = "/v1/register";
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
                  "Register a device", "{secret!}", "{ProductId! DeviceName! ...}"}});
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
        [self = made.get()](io::HttpRequest request, io::HttpResponder responder,
                            std::string_view peer) {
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

void RegisterApi::handle(Call& call) {
    io::HttpRequest& request = call.request;
    io::HttpResponder& responder = call.responder;
    if (!admit(call.peer)) {
        ++counters_.limited;
        responder.respond(error(429, "too many requests from this address"));
        return;
    }
    if (request.body.size() > kBodyBytesMax) {
        responder.respond(error(413, "the body is too large: it may have 16 KiB"));
        return;
    }
    const Json json = parse_json(request.body);
    const bool knows_products = directory_.catalogue() && !directory_.is_provisional();
    if (!knows_products || !json.is_object()) {
        responder.respond(knows_products
                              ? error(400, "the body must be a JSON object")
                              : error(503, "the control group has not spoken yet: try again"));
        return;
    }
    access::SignedRequest asked;
    asked.method = request.method;
    asked.host = request.header("Host").value_or("");
    asked.uri = request.path;
    asked.query = request.query;
    asked.algorithm = request.header("X-TC-Algorithm").value_or("");
    asked.timestamp = request.header("X-TC-Timestamp").value_or("");
    asked.nonce = request.header("X-TC-Nonce").value_or("");
    asked.signature = request.header("X-TC-Signature").value_or("");
    asked.body = request.body;
    // "ProductId" and "DeviceName", as devices of others send them.
    const auto product = directory_.catalogue()->product(text_under(json, "ProductId"));
    const std::string name = text_under(json, "DeviceName");
    if (!product || !product->enabled || !product->registration.enabled ||
        !access::signed_by(asked, *product, now_s())) {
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
    if (!auth::is_name(name)) {
        responder.respond(error(400, "DeviceName is 1 to 64 of A-Z a-z 0-9 _ . : -"));
        return;
    }
    call.who.id = "product:" + product->name;
    request.target = std::string(kPath) + "?device=" + product->name + "/" + name;
    guard_.change(std::move(call), [this, product, name](Call& recorded) {
        enrol(*product, name, std::move(recorded.responder));
    });
}

void RegisterApi::enrol(const auth::Product& product, const std::string& name,
                        io::HttpResponder responder) {
    auth::Device fresh;
    fresh.product = product.name;
    fresh.name = name;
    const std::string key = fresh.key();
    if (!records_.ready(key)) {
        responder.respond(error(503, "the device's set has no leader: try again"));
        return;
    }
    records_.find(key, [this, fresh, create = product.registration.create,
                        responder = std::move(responder)](const RecordsFound* found) mutable {
        if (found == nullptr) {
            responder.respond(error(503, "the device's set has no leader: try again"));
            return;
        }
        const bool there = !found->records.empty();
        if (!there && !create) {
            responder.respond(error(404, "the product does not register devices it does not know"));
            return;
        }
        auth::Device device = fresh;
        device.incarnation = new_device_incarnation();
        if (there) {
            const Record& record = found->records.front();
            const auto known = auth::decode_device(record.key, record.value);
            if (!known || !known->enabled) {
                responder.respond(error(403, "the device is disabled"));
                return;
            }
            device = *known;
        }
        // Once: who has them must ask an operator for others.
        if (device.has_credentials()) {
            responder.respond(error(409, "the device has its credentials"));
            return;
        }
        store_unless_barred(std::move(device), there ? found->records.front().revision : kNoRecord,
                            std::move(responder));
    });
}

void RegisterApi::store_unless_barred(auth::Device device, std::uint64_t expected,
                                      io::HttpResponder responder) {
    const std::string key = device.key();
    read_revoked(records_, key, [this, held = std::move(device), expected, to = std::move(responder)](
                                    std::optional<RevokedOfDevice> side) mutable {
        if (!side) {
            to.respond(unavailable());
        } else if (expected == kNoRecord ? side->barred : held.enrolled.barred) {
            to.respond(error(403, "the device is barred; causeway device allow lets it register"));
        } else {
            const std::string secret = new_secret();
            held.secrets.push_back({secret, 0});
            store(held, expected, secret, std::move(to));
        }
    });
}

void RegisterApi::store(const auth::Device& device, std::uint64_t expected,
                        const std::string& secret, io::HttpResponder responder) {
    const std::string value = auth::encode(device);
    const std::string key = device.key();
    Json answer{{"ProductId", device.product}, {"DeviceName", device.name}, {"secret", secret}};
    records_.put({key, expected, value},
                 [this, answer = std::move(answer),
                  responder = std::move(responder)](const RecordClient::Outcome& outcome) mutable {
                     if (outcome.code == ResultCode::kOk) {
                         ++counters_.registered;
                         io::HttpResponse response = ok(answer, 201);
                         response.notes.emplace_back("secret", "was told");
                         responder.respond(std::move(response));
                     } else if (outcome.code == ResultCode::kConflict) {
                         responder.respond(error(409, "the device has its credentials"));
                     } else {
                         responder.respond(refusal_of(outcome));
                     }
                 });
}

}  // namespace causeway::api
