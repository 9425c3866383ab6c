#include "gateway/admin/api/documents/documents_api.h"

#include <limits>
#include <utility>

#include "cluster/members/vitals.h"
#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/message/level.h"
#include "gateway/admin/api/documents/changes.h"
#include "gateway/admin/api/documents/dead_permissions.h"
#include "gateway/admin/api/documents/descriptions.h"
#include "gateway/admin/api/documents/secrets.h"
#include "gateway/admin/api/documents/sweep.h"
#include "gateway/admin/registry/ban.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

// What another node has changed is known here within a second or so.
constexpr int kTries = 20;
constexpr std::uint64_t kPauseMs = 100;

static_assert(control::kAnyDocument == kAnyRevision, "expected_of() is for both");

constexpr std::string_view kProductHasChanged = "the product has another revision: read it again";

Json shown_product(const auth::Product& product) {
    Json json = Json::parse(auth::to_json(product, auth::Secrets::kHidden));
    warn_of_dead_permission(product.permissions, json);
    return json;
}

// Reads the body of POST or DELETE /v1/bans.
Result<registry::BanDocument> ban_in(const io::HttpRequest& request) {
    Json json = parse_json(request.body);
    if (!json.is_object()) {
        return fail("a ban must be a JSON object");
    }
    const std::string value = text_under(json, "value");
    const std::string blank = auth::outer_blank(value);
    if (!blank.empty() && request.method == "POST" && request.query_value("exact") != "true") {
        return fail(concat("value: '", value, "' ", blank,
                           ": remove it, or add ?exact=true (--exact) if it belongs to the name"));
    }
    if (json.contains("for_s")) {
        const auto for_s = number(json, "for_s", 1, std::numeric_limits<std::uint32_t>::max(), 0);
        if (!for_s || json.contains("until_s")) {
            return fail("for_s: must be a number of seconds from 1 on, in the place of until_s");
        }
        json.erase("for_s");
        json["until_s"] = now_s() + *for_s;
    }
    return registry::parse_ban(compact_json(json));
}

Json product_json(const control::Document& document) {
    auto product = auth::parse_product(document.text);
    if (!product) {
        return Json{{"name", document.name}, {"problem", product.error().message}};
    }
    Json json = shown_product(*product);
    json["revision"] = document.revision;
    return json;
}

std::string fault_of_enrolment(const auth::Product& product, const registry::Directory& directory) {
    if ((product.enrolment != auth::EnrolmentRules() || product.register_on_connect) &&
        directory.level() < kLevelOfEnrolment) {
        return needs_level(product.register_on_connect ? "register_on_connect" : "enrolment");
    }
    if (const shadow::Features& features = product.features; directory.level() < kLevel) {
        const bool is_aws = features.dialect == shadow::Dialect::kAws;
        if (features.presence_events != is_aws) {
            return needs_level("presence_events");
        }
        if (is_aws && !features.shadows && !features.commands) {
            return needs_level("a dialect without shadows or commands");
        }
    }
    const auto catalogue = directory.catalogue();
    for (const auth::Credential& claim : product.enrolment.claims) {
        const auto listed = catalogue->claims.find(claim.value);
        if (listed != catalogue->claims.end() && listed->second != product.name) {
            return concat("enrolment.claims: the product ", listed->second, " has the claim ",
                          claim.value, ", and two products cannot share one: issue another");
        }
    }
    return "";
}

// Tokens leave a sixth of the room to products, bans and sign-ins.
std::string why_no_room_for_token(const registry::Directory& directory) {
    constexpr std::size_t kBytesMax = 5U << 20U;
    if (directory.tokens().all().size() < access::kTokensMax &&
        directory.token_bytes() < kBytesMax) {
        return "";
    }
    const std::uint64_t now = now_s();
    std::size_t count = 0;
    std::size_t bytes = 0;
    for (const auto& [key, document] : *directory.documents()) {
        const access::Token* token = key.first == access::kTokenDocuments
                                         ? directory.tokens().live(key.second, now)
                                         : nullptr;
        if (token != nullptr && token->user.empty()) {
            ++count;
            bytes += document.text.size();
        }
    }
    if (count >= access::kTokensMax) {
        return "there are 2048 tokens: revoke some";
    }
    return bytes >= kBytesMax ? "the tokens with their lists take 5 MiB: revoke some" : "";
}

}  // namespace

io::HttpResponse refusal_of(const node::Answer& answer) {
    switch (answer.outcome.code) {
        case control::Code::kStale:
            return error(409, "somebody else was faster: read it again; its revision is " +
                                  std::to_string(answer.outcome.version));
        case control::Code::kTooMany:
            return error(507, "the cluster has as many products, tokens and bans as it can");
        case control::Code::kInvalid:
            return error(413, "too large: a document is at most 64 KiB");
        default:
            return error(503, answer.known ? answer.message
                                           : "whether it was done is not known: " + answer.message);
    }
}

Handler with_documents(const registry::Directory& directory, Handler handler) {
    return [&directory, handler = std::move(handler)](Call& call) {
        if (directory.documents()) {
            handler(call);
        } else {
            call.responder.respond(error(503, "the control group has not spoken yet: try again"));
        }
    };
}

absl::AnyInvocable<void(node::Answer)> respond_if_agreed(io::HttpResponder responder,
                                                         io::HttpResponse done) {
    return [to = std::move(responder), good = std::move(done)](const node::Answer& answer) mutable {
        io::HttpResponse response =
            answer.ok ? good : error(answer.known ? 409 : 503, answer.message);
        response.notes = std::move(good.notes);
        to.respond(std::move(response));
    };
}

struct DocumentsApi::Replacement {
    std::string name;
    Json product;  // as it was said
    std::uint64_t expected = control::kAnyDocument;
    io::HttpResponder responder;
    int tries = 0;
};

DocumentsApi::DocumentsApi(io::Loop& loop, node::Node& node, const registry::Directory& directory,
                           RecordClient& records, Routes& routes)
    : loop_(loop), node_(node), directory_(directory), records_(records), late_timer_(loop, [this] {
          for (const auto& replacement : std::exchange(late_, {})) {
              replace(replacement);
          }
      }) {
    add_products(routes);
    const auto use = [this](auto method) { return with_documents(directory_, by(this, method)); };
    const Handler make =
        with_documents(directory_, with_body(std::bind_front(&DocumentsApi::make_token, this)));
    // clang-format off
    routes.define("Ban", "{kind!:address|device|product|client_id value! until_s:int for_s:int reason ...}");
    routes.describe(kTokenDescriptions);
    routes.add("reference/access-api.md", {
        {"GET /v1/bans?limit", kReader, use(&DocumentsApi::list_bans), "List bans", "{bans!:[Ban]}"},
        {"POST /v1/bans?exact:bool", changes(Area::kBans), use(&DocumentsApi::change_ban),
         "Add a ban", "Ban", "Ban"},
        {"DELETE /v1/bans", changes(Area::kBans), use(&DocumentsApi::change_ban), "Remove a ban",
         "Ban", "Ban"},
        {"GET /v1/tokens?limit", {}, use(&DocumentsApi::list_tokens), "List tokens",
         "{tokens!:[{id! role! expired!:bool}]}"},
        {"POST /v1/tokens", {.change = true}, make, "Make a token",
         "{id! token! access_key_id secret_access_key}",
         "{role!:read-only|app|operator|admin description expires_in_s:1..316224000 queues:[text] "
         "topics:[text] subscribe:[text] read_streams:[text] write_streams:[text] groups:[text] "
         "read_shadows:[text] write_shadows:[text] call_devices:[text] areas:[text] sqs:bool "
         "scope:{products!:[text] tag}}"},
        {"DELETE /v1/tokens/{id}", {.change = true}, use(&DocumentsApi::revoke_token),
         "Revoke a token", "{revoked!}"},
    });
    // clang-format on
}

const control::Document* DocumentsApi::find(std::string_view kind, const std::string& name) const {
    const auto& all = *directory_.documents();
    const auto found = all.find({std::string(kind), name});
    return found == all.end() ? nullptr : &found->second;
}

void DocumentsApi::propose(control::Command command, io::HttpResponder responder,
                           io::HttpResponse answer) {
    if (std::holds_alternative<control::PutDocument>(command)) {
        sweep(loop_, node_, directory_);
    }
    node_.propose(loop_, std::move(command),
                  [responder = std::move(responder),
                   answer = std::move(answer)](const node::Answer& done) mutable {
                      responder.respond(done.ok ? std::move(answer) : refusal_of(done));
                  });
}

// --- products ----------------------------------------------------------------------------------

void DocumentsApi::add_products(Routes& routes) {
    const auto use = [this](auto method) {
        return with_documents(directory_, [this, method](Call& call) {
            if (auth::is_name(call.names[0])) {
                (this->*method)(call.names[0], call.request, std::move(call.responder));
            } else {
                const std::string blank =
                    auth::outer_blank(io::percent_decode(call.names[0]).value_or(""));
                call.responder.respond(
                    error(400, "a product's name is 1 to 64 of A-Z a-z 0-9 _ . : -" +
                                   (blank.empty() ? "" : ", and this one " + blank)));
            }
        });
    };
    const Handler list = with_documents(directory_, by(this, &DocumentsApi::list_products));
    constexpr Right kEdit = changes(Area::kProducts);
    // clang-format off
    // test/e2e/apply_test.py fails if this lacks a key that parse_product() takes.
    routes.define("Product",
        "{name description enabled:bool auth:[x509|psk|hmac|password|jwt|http|scram] "
        "any_client_id:bool bind_client_ids:bool? any_certificate:bool outside_logins:bool "
        "permissions_claim:text? tags_claim filter_deliveries:bool standby:bool "
        "shadows:bool commands:bool dialect presence_events:bool devices_set_desired:bool? "
        "permissions:[{effect!:allow|deny action!:publish|subscribe|both topics!:[text] "
        "retain:bool qos:[0..2]}]? "
        "limits:{connections_max:int? sessions_max:int? publish_rate_max:int? "
        "publish_bytes_rate_max:int? inflight_bytes_max:int? coap_idle_s:int? refuse_when_full:bool?}? "
        "registration:{enabled:bool create:bool secrets:any} "
        "enrolment:{enabled:bool create:bool days:1..36500 renew_after_end_days:0..36500 "
        "factory_cas:[text] claims:[any] claim_rate_max:1..100000 template name_parameter "
        "name_prefix device_configuration:{...}} "
        "register_on_connect:bool revision:int warning problem}");
    routes.describe(kProductDescriptions);
    routes.add("reference/device-api.md", {
        {"GET /v1/products?limit", kReader, list, "List products", "{products!:[Product]}"},
        {"GET /v1/products/", kReader, list},
        {"GET /v1/products/{product}", kReader, use(&DocumentsApi::show_product), "Show a product",
         "Product"},
        {"PUT /v1/products/{product}?revision:int", kEdit, use(&DocumentsApi::put_product),
         "Put a product", "Product", "Product"},
        {"DELETE /v1/products/{product}?revision:int", kEdit, use(&DocumentsApi::delete_product),
         "Delete a product", "{deleted!}"},
        {"POST /v1/products/{product}/enable?revision:int", kEdit, use(&DocumentsApi::switch_product),
         "Enable a product", "{enabled!:bool}", "{}"},
        {"POST /v1/products/{product}/disable?revision:int", kEdit, use(&DocumentsApi::switch_product),
         "Disable a product", "{enabled!:bool}", "{}"},
        {"POST /v1/products/{product}/rotate?revision:int", kEdit, use(&DocumentsApi::rotate_product),
         "Rotate a product's secret", "{secret! again!:int}", "{grace_s:0..2592000 again:int}"},
    });
    // clang-format on
}

void DocumentsApi::list_products(io::HttpResponder responder) {
    Json all = Json::array();
    for (const auto& [key, document] : *directory_.documents()) {
        if (key.first == registry::kProductDocuments) {
            all.push_back(product_json(document));
        }
    }
    responder.respond(ok(Json{{"products", all}}));
}

void DocumentsApi::show_product(const std::string& name, const io::HttpRequest&,
                                io::HttpResponder responder) {
    const control::Document* document = find(registry::kProductDocuments, name);
    responder.respond(document == nullptr ? error(404, "no such product")
                                          : ok(product_json(*document)));
}

void DocumentsApi::put_product(const std::string& name, const io::HttpRequest& request,
                               io::HttpResponder responder) {
    Json json = parse_json(request.body);
    const auto expected = expected_of(request, json);
    if (!json.is_object() || !expected) {
        responder.respond(
            error(400, expected ? "the body must be a JSON object" : "revision must be a number"));
        return;
    }
    take_product_body(json);
    json.emplace("name", name);
    replace(std::make_shared<Replacement>(
        Replacement{name, std::move(json), *expected, std::move(responder), 0}));
}

// A product keeps the restrictions and secrets that the request does not name. They must still be
// the ones it has, and this node may not know the newest.
void DocumentsApi::replace(const std::shared_ptr<Replacement>& replacement) {
    const std::string& name = replacement->name;
    const control::Document* held = find(registry::kProductDocuments, name);
    // The control group would take the same text again as a repetition.
    if (held != nullptr && replacement->expected == 0) {
        replacement->responder.respond(
            error(409, "the product " + name + " exists already: choose another name"));
        return;
    }
    const Json before = held == nullptr ? Json() : parse_json(held->text);
    Json json = replacement->product;
    keep_unnamed_of_product(before, json);
    const auto replaces =
        revision_to_replace(replacement->expected, held == nullptr ? 0 : held->revision);
    if (!replaces) {
        replace_later(replacement);
        return;
    }
    auto product = auth::parse_product(compact_json(without_nulls(std::move(json))));
    if (!product || product->name != name) {
        replacement->responder.respond(
            error(400, product ? "name: is not the one in the path" : product.error().message));
        return;
    }
    if (product->bind_client_ids && directory_.level() < kLevelOfProvenNames) {
        replacement->responder.respond(error(409, needs_level("bind_client_ids")));
        return;
    }
    if (const std::string fault = fault_of_enrolment(*product, directory_); !fault.empty()) {
        replacement->responder.respond(error(409, fault));
        return;
    }
    io::HttpResponse answer = ok(shown_product(*product), held == nullptr ? 201 : 200);
    const std::string text = auth::to_json(*product, auth::Secrets::kShown);
    answer.notes.emplace_back("changed", changes_of(before, Json::parse(text)));
    sweep(loop_, node_, directory_);
    node_.propose(
        loop_,
        control::PutDocument{std::string(registry::kProductDocuments), name, *replaces, text},
        [this, replacement, answer = std::move(answer)](const node::Answer& done) mutable {
            if (done.outcome.code == control::Code::kStale &&
                (replacement->expected == control::kAnyDocument || replacement->expected == 0)) {
                replace_later(replacement);
                return;
            }
            replacement->responder.respond(done.ok ? std::move(answer) : refusal_of(done));
        });
}

void DocumentsApi::replace_later(const std::shared_ptr<Replacement>& replacement) {
    if (++replacement->tries == kTries) {
        replacement->responder.respond(error(409, kProductHasChanged));
        return;
    }
    late_.push_back(replacement);
    if (!late_timer_.active()) {
        late_timer_.start(kPauseMs);
    }
}

void DocumentsApi::rotate_product(const std::string& name, const io::HttpRequest& request,
                                  io::HttpResponder responder) {
    const auto rotation = rotation_of(request);
    const control::Document* held = find(registry::kProductDocuments, name);
    auto product = held == nullptr ? tl::unexpected(causeway::Error{}) : auth::parse_product(held->text);
    const bool good = rotation && !rotation->of_password();
    if (!good || !product) {
        responder.respond(good ? error(404, "no such product") : error(400, kRotationForm));
        return;
    }
    if (!is_based_on(request, held->revision)) {
        responder.respond(error(409, kProductHasChanged));
        return;
    }
    const std::string secret = new_secret();
    if (!rotate(product->registration.secrets, secret, *rotation, held->revision, now_s())) {
        responder.respond(error(409, kTwoAreLive));
        return;
    }
    io::HttpResponse answer =
        ok(Json{{"product", name}, {"secret", secret}, {"again", held->revision}});
    answer.notes.emplace_back("secret", "a new one was told");
    propose(control::PutDocument{std::string(registry::kProductDocuments), name, held->revision,
                                 auth::to_json(*product, auth::Secrets::kShown)},
            std::move(responder), std::move(answer));
}

void DocumentsApi::switch_product(const std::string& name, const io::HttpRequest& request,
                                  io::HttpResponder responder) {
    const control::Document* held = find(registry::kProductDocuments, name);
    auto product = held == nullptr ? tl::unexpected(causeway::Error{}) : auth::parse_product(held->text);
    if (!product || JsonBody(request.body, {}).fields().failed()) {
        responder.respond(product ? error(400, "the body must be empty or {}")
                                  : error(404, "no such product"));
        return;
    }
    const bool enabled = request.path.ends_with("/enable");
    if (std::exchange(product->enabled, enabled) != enabled &&
        !is_based_on(request, held->revision)) {
        responder.respond(error(409, kProductHasChanged));
        return;
    }
    propose(control::PutDocument{std::string(registry::kProductDocuments), name, held->revision,
                                 auth::to_json(*product, auth::Secrets::kShown)},
            std::move(responder), ok(Json{{"product", name}, {"enabled", enabled}}));
}

void DocumentsApi::delete_product(const std::string& name, const io::HttpRequest& request,
                                  io::HttpResponder responder) {
    const auto expected = number_of(request, "revision", control::kAnyDocument);
    if (!expected || find(registry::kProductDocuments, name) == nullptr) {
        responder.respond(expected ? error(404, "no such product")
                                   : error(400, "revision must be a number"));
        return;
    }
    look_for_devices(name + "/", 0, std::move(responder),
                     {std::string(registry::kProductDocuments), name, *expected});
}

void DocumentsApi::look_for_devices(const std::string& prefix, std::size_t at,
                                    io::HttpResponder responder, control::DeleteDocument command) {
    if (at == records_.sets().size()) {
        propose(std::move(command), std::move(responder),
                ok(Json{{"deleted", prefix.substr(0, prefix.size() - 1)}}));
        return;
    }
    records_.scan(
        records_.sets()[at], RecordQuery{prefix, true, {}, 1},
        [this, prefix, at, set = records_.sets()[at], sets = records_.sets().size(),
         responder = std::move(responder),
         command = std::move(command)](const RecordsFound* found) mutable {
            if (found == nullptr) {
                responder.respond(error(
                    503, "set " + std::to_string(set.value()) + " does not answer: try again"));
            } else if (!found->records.empty()) {
                responder.respond(error(409, "the product has devices: delete them first, " +
                                                 found->records.front().key + " for one"));
            } else {
                const bool split = sets != records_.sets().size();
                look_for_devices(prefix, split ? 0 : at + 1, std::move(responder),
                                 std::move(command));
            }
        });
}

// --- bans --------------------------------------------------------------------------------------

void DocumentsApi::list_bans(io::HttpResponder responder) {
    Json all = Json::array();
    for (const auto& [key, document] : *directory_.documents()) {
        if (key.first == registry::kBanDocuments) {
            all.push_back(Json::parse(document.text, nullptr, false));
        }
    }
    responder.respond(ok(Json{{"bans", all}}));
}

void DocumentsApi::change_ban(const io::HttpRequest& request, io::HttpResponder responder) {
    auto ban = ban_in(request);
    if (!ban) {
        responder.respond(error(400, ban.error().message));
        return;
    }
    const std::string name = registry::name_of(ban->ban);
    const std::string text = registry::to_json(*ban);
    const std::string kind(registry::kBanDocuments);
    io::HttpResponse answer = ok(Json::parse(text));
    answer.notes.emplace_back("ban", text);
    if (request.method != "DELETE") {
        propose(control::PutDocument{kind, name, control::kAnyDocument, text}, std::move(responder),
                std::move(answer));
    } else if (find(kind, name) == nullptr) {
        responder.respond(error(404, "no such ban"));
    } else {
        propose(control::DeleteDocument{kind, name, control::kAnyDocument}, std::move(responder),
                std::move(answer));
    }
}

// --- tokens ------------------------------------------------------------------------------------

void DocumentsApi::list_tokens(io::HttpResponder responder) {
    std::map<std::string, Json> sorted;
    for (const auto& [id, token] : directory_.tokens().all()) {
        sorted[id] = Json::parse(access::to_json(*token, false));
    }
    Json all = Json::array();
    for (auto& [id, json] : sorted) {
        json["expired"] =
            json.contains("expires_s") && json["expires_s"].get<std::uint64_t>() <= now_s();
        all.push_back(std::move(json));
    }
    responder.respond(ok(Json{{"tokens", all}}));
}

void DocumentsApi::revoke_token(Call& call) {
    const std::string& id = call.names[0];
    if (find(access::kTokenDocuments, id) == nullptr) {
        call.responder.respond(error(404, "no such token"));
        return;
    }
    io::HttpResponse answer = ok(Json{{"revoked", id}});
    const auto& known = directory_.tokens().all();
    if (const auto token = known.find(id); token != known.end()) {
        answer.notes.emplace_back("token", access::to_json(*token->second, false));
    }
    propose(
        control::DeleteDocument{std::string(access::kTokenDocuments), id, control::kAnyDocument},
        std::move(call.responder), std::move(answer));
}

void DocumentsApi::make_token(Call& call, JsonFields& body) {
    constexpr std::uint64_t kExpiryMaxS = 10ULL * 366 * 86'400;
    const auto expires_in = body.wide("expires_in_s", 1, kExpiryMaxS);
    const bool for_sqs = body.flag("sqs");
    if (refuse_problem(body, call.responder)) {
        return;
    }
    if (const std::string why = why_no_room_for_token(directory_); !why.empty()) {
        call.responder.respond(error(507, why));
        return;
    }
    Json json = call.request.body.empty() ? Json::object() : parse_json(call.request.body);
    json.erase("expires_in_s");
    constexpr std::size_t kIdHalf = access::kTokenIdBytes / 2;
    const std::string id = to_hex(crypto::random_bytes(kIdHalf));
    const std::string text =
        access::token_text(id, crypto::random_bytes(access::kTokenSecretBytes));
    json["id"] = id;
    json["sha256"] = access::hash_of(text);
    json["created_s"] = now_s();
    if (expires_in) {
        json["expires_s"] = now_s() + *expires_in;
    }
    if (for_sqs) {
        json["sqs_secret"] = to_hex(crypto::random_bytes(access::kTokenSecretBytes));
    }
    auto token = access::parse_token(compact_json(json));
    if (!token) {
        call.responder.respond(
            error(400, token.error().message +
                           "; role is read-only, app, operator or admin; areas are some of rules, "
                           "products, devices, bans, queues, streams, publish, cluster"));
        return;
    }
    if (!token->scope.empty() && directory_.level() < access::kLevelOfScopes) {
        call.responder.respond(error(409, needs_level("a scope")));
        return;
    }
    Json shown = Json::parse(access::to_json(*token, false));
    shown["token"] = text;
    if (for_sqs) {
        shown["access_key_id"] = id;
        shown["secret_access_key"] = token->sqs_secret;
    }
    io::HttpResponse answer = ok(shown, 201);
    answer.notes.emplace_back("token", access::to_json(*token, false));
    propose(control::PutDocument{std::string(access::kTokenDocuments), token->id, 0,
                                 access::to_json(*token, true)},
            std::move(call.responder), std::move(answer));
}

}  // namespace causeway::api
