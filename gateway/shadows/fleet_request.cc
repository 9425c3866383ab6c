#include "gateway/shadows/fleet_request.h"

#include <algorithm>
#include <utility>

#include "core/crypto/crypto.h"
#include "gateway/http/json_body.h"
#include "gateway/http/system.h"

namespace causeway::api {
std::string new_command_id() {
    constexpr std::string_view kDigits = "0123456789abcdefghjkmnpqrstvwxyz";
    std::string id;
    for (std::uint64_t ms = wall_now_ms(); id.size() < 9; ms /= kDigits.size()) {
        id.insert(id.begin(), kDigits[ms % kDigits.size()]);
    }
    for (const char byte : crypto::random_bytes(7)) {
        id += kDigits[static_cast<unsigned char>(byte) % kDigits.size()];
    }
    return id;
}

std::string FleetRequest::name_in(JsonFields& fields, std::string_view key) {
    const std::string_view name = fields.text(key);
    if (fields.find(key) != nullptr && !shadow::is_name(name)) {
        fields.refuse(key, kNameForm);
    }
    return std::string(name);
}

shadow::Order FleetRequest::order_in(JsonFields& fields, std::string_view key,
                                     std::uint32_t expiry_s) const {
    shadow::Order order{name_in(fields, key), {}, expiry_s};
    order.expiry_s = fields.number("expiry_s", 1, shadow::kCommandExpiryMaxS).value_or(expiry_s);
    for (const char* member : {"payload", "firmware"}) {
        if (fields.find(member) == nullptr || fields.failed()) {
            continue;
        }
        const Json json = parse_json(http.body);
        order.payload = json.contains(member) ? compact_json(json[member]) : std::string();
        if (order.payload.empty() || order.payload.size() > shadow::kPayloadBytesMax) {
            fields.refuse(member, "is too deep, or has over 16 KiB: send the address of a file");
        }
    }
    return order;
}

shadow::Query FleetRequest::page_query(shadow::Query::Kind kind) {
    JsonFields fields = query();
    shadow::Query asked{kind, {}, std::string(fields.text("after", kRecordKeyBytesMax))};
    asked.max = fields.number("max", 1, shadow::kPageMax).value_or(100);
    asked.state = fields.text("state");
    if (fields.names("state") && std::ranges::count(shadow::kStateNames, asked.state) == 0 &&
        asked.state != shadow::kSilentName &&
        (asked.state != shadow::kWaitingName || kind != shadow::Query::Kind::kJobDevices)) {
        fields.refuse("state",
                      "must be queued, pending, running, silent, succeeded, failed, expired, "
                      "timed_out or cancelled, or for a job waiting");
    }
    return asked;
}

void FleetRequest::perform(std::string_view name, shadow::Request::Action action, Then then,
                           std::string_view token) {
    if (refuse_problem()) {
        return;
    }
    const shadow::Request request{shadow::Sender::kApp, subject, name,
                                  std::move(action),    token,   true};
    std::string command;
    encode(CommandHeader{}, request, command);
    submit(std::move(command), takes_space(request), std::move(then));
}

void FleetRequest::submit(std::string command, bool takes_space, Then then) {
    auto done = [self = shared_from_this(), takes_space,
                 then = std::move(then)](CallResult& result) mutable {
        const auto decoded = [](std::string_view bytes) -> Called<shadow::Answer> {
            shadow::Answer given;
            return decode(bytes, given) ? Called<shadow::Answer>(std::move(given))
                                        : tl::unexpected(CallError::kUnknown);
        };
        if (!self->take(result.answer().and_then(decoded), then)) {
            self->submit(std::move(result.command), takes_space, std::move(then));
        }
    };
    api.sets.call(slot_of(subject), std::move(command), std::move(done), {takes_space});
}

void FleetRequest::read(shadow::Query asked, Then then) {
    if (refuse_problem()) {
        return;
    }
    asked.subject = subject;
    auto seen = [self = shared_from_this(), asked,
                 then = std::move(then)](Called<shadow::Answer> given) mutable {
        if (!self->take(std::move(given), then)) {
            self->read(std::move(asked), std::move(then));
        }
    };
    api.sets.read_view<shadow::Answer>(slot_of(subject), record_key_of(asked), std::move(seen));
}

bool FleetRequest::take(Called<shadow::Answer> given, Then& then) {
    constexpr int kMovesMax = 8;
    if (given ? given->status == shadow::Answer::kMoved : given.error() == CallError::kMoved) {
        if (++moves_ <= kMovesMax) {
            return false;
        }
        given = tl::unexpected(CallError::kMoved);
    }
    if (!given) {
        refuse(Error::of(given.error()));
    } else if (then == nullptr ||
               (given->status >= 400 && !(given->status == 409 && takes_conflict))) {
        answer(std::move(*given));
    } else {
        then(std::move(*given));
    }
    return true;
}

void FleetRequest::answer(shadow::Answer given) {
    if (given.status < 400 && !warning.empty()) {
        Json warned = parse_json(given.json);
        warned["warning"] = warning;
        given.json = compact_json(warned);
    }
    if (given.status < 400) {
        io::HttpResponse response = json_answer(std::move(given.json), given.status);
        response.notes = notes;
        respond(std::move(response));
        return;
    }
    Json error = parse_json(given.json);
    // A set answers 403 for a device that has too many shadows.
    error["code"] = given.status == 403 ? "too_many" : io::error_code_of(given.status);
    error["error"] = error.value("message", "") + (given.status == 409 && error.contains("version")
                                                       ? ", which is " + error["version"].dump()
                                                       : "");
    error.erase("message");
    respond(ok(error, given.status));
}

bool FleetRequest::notifies_devices_of(std::string_view product) const {
    const auto catalogue = api.catalogue();
    return catalogue->level >= kLevelOfOpenJobs &&
           catalogue->features_of(product).dialect == shadow::Dialect::kAws;
}

bool FleetRequest::refuse_product(std::string_view product, shadow::Area area) {
    const auto known = api.catalogue()->product(product);
    const std::string_view key = area == shadow::Area::kShadow ? "shadows" : "commands";
    if (known == nullptr) {
        refuse({404, "not_found", sentence({"there is no product ", product})});
    } else if (!known->features.has(area)) {
        refuse({409, "turned_off",
                sentence({"the product ", product, " has no ", key, ": give it \"", key,
                          "\": true with `causeway product put`"})});
    }
    return known == nullptr || !known->features.has(area);
}

}  // namespace causeway::api
