#include "gateway/program/apply/settings.h"

#include <utility>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/queue/parking.h"
#include "core/streaming/settings.h"
#include "gateway/access/auth/product.h"
#include "gateway/access/auth/quota.h"
#include "gateway/admin/api/documents/changes.h"
#include "gateway/http/setting_json.h"
#include "gateway/queues/api/queue_settings.h"
#include "rules/engine/stream_settings.h"

namespace causeway::apply {
namespace {

// The digest is short and slow, so that it helps little in guessing the secret.
std::string digest_of(const Key& key, const Json& secret) {
    constexpr std::uint32_t kIterations = 10'000;
    constexpr std::size_t kBytes = 4;
    return to_hex(
        crypto::pbkdf2(api::compact_json(secret), key.text(), kIterations).substr(0, kBytes));
}

// Effect: the wish gets the secret's digest. Returns whether the last apply gave the same secret.
bool note_secret(const std::string& path, const Json& secret, const Circumstances& now,
                 Wish& wish) {
    const auto applied = now.applied.find(path);
    const bool known = applied != now.applied.end();
    if (!text_in(secret).ends_with(kHidden)) {
        wish.digests[path] = digest_of(now.key, secret);
    } else if (known) {
        wish.digests[path] = applied->second;
    }
    return known && wish.digests[path] == applied->second;
}

// Returns the first problem that `read` finds in the object, or an empty text.
std::string problem_in(const Json& object, const std::function<void(api::JsonFields&)>& read) {
    const std::string text = api::compact_json(object);
    const auto view = api::view_json(text);
    if (!view) {
        return view.error();
    }
    std::string problem;
    api::JsonFields fields(*view, {}, problem);
    read(fields);
    return problem;
}

// A PUT keeps some keys that its body leaves out. Effect: the body resets them.
void reset_missing(const Json& before, Json& body) {
    for (const auto& [key, value] : before.items()) {
        if (!value.is_object()) {
            body.emplace(key, nullptr);
        } else {
            reset_missing(value, *body.emplace(key, Json::object()).first);
        }
    }
}

// --- products and quotas -----------------------------------------------------------------------

// Effect: `written` names the secrets only if they are new. Returns how many the hub will have.
std::size_t settle_registration(Json& written, const Circumstances& now, Wish& wish) {
    const std::string path = "registration.secrets";
    const std::size_t held = number_in(member(member(now.held, "registration"), "secrets"));
    const Json secrets = member(member(written, "registration"), "secrets");
    if (secrets.empty() && !secrets.is_null()) {
        return 0;
    }
    const bool unnamed =
        secrets.is_null() || secrets.is_number() || secrets == Json::array({kHidden});
    const bool same = note_secret(path, unnamed ? Json(kHidden) : secrets, now, wish);
    if (!unnamed && (!same || held == 0)) {
        return secrets.size();
    }
    if (!secrets.is_null()) {
        written["registration"].erase("secrets");
    }
    return held;
}

// Effect: `written` keeps what operators have decided, unless it names those keys.
void settle_decisions(Json& written, const Json& held, Wish& wish) {
    if (member(held, "enabled") == false && written.emplace("enabled", false).second) {
        wish.notes.emplace_back(
            R"(it stays disabled, since its file does not say "enabled": true)");
    } else if (member(held, "enabled") == false && written["enabled"] == true) {
        wish.risks.emplace_back("it is disabled, and its devices would be let in again");
    }
    const Json& claims = member(member(held, "enrolment"), "claims");
    if (!claims.empty() && written.emplace("enrolment", Json::object()).first->is_object()) {
        written["enrolment"].emplace("claims", claims);
    }
}

Result<Wish> product_wish(Json written, const Circumstances& now) {
    Wish wish;
    written["name"] = now.key.name;
    const std::size_t secrets = settle_registration(written, now, wish);
    api::take_product_body(written);
    settle_decisions(written, now.held, wish);
    written = api::without_nulls(std::move(written));
    // The reader wants to see the secrets that the hub keeps, so it gets stand-ins.
    const bool keeps = secrets != 0 && !member(written, "registration").contains("secrets");
    if (keeps && written.emplace("registration", Json::object()).first->is_object()) {
        for (std::size_t i = 0; i < secrets; ++i) {
            written["registration"]["secrets"].push_back(concat("a-secret-that-is-kept-", i));
        }
    }
    const auto product = auth::parse_product(api::compact_json(written));
    if (!product) {
        return tl::unexpected(product.error());
    }
    wish.after = Json::parse(auth::to_json(*product, auth::Secrets::kHidden));
    wish.body = Json::parse(auth::to_json(*product, auth::Secrets::kShown));
    if (keeps) {
        wish.body["registration"].erase("secrets");
    }
    if (now.held.is_null()) {
        return wish;
    }
    wish.before = now.held;
    wish.before.erase("revision");
    wish.before.erase("warning");
    for (const auto& [key, value] : wish.before.items()) {
        if (key == "limits") {
            reset_missing(Json{{key, value}}, wish.body);
        } else if (api::without_nulls(Json{{key, nullptr}}).empty()) {
            wish.body.emplace(key, nullptr);
        }
    }
    if (secrets == 0 && wish.before.contains("registration")) {
        wish.body["registration"]["secrets"] = Json::array();
    }
    const Json& claims = member(member(wish.before, "enrolment"), "claims");
    const Json& wanted = member(member(wish.after, "enrolment"), "claims");
    if (claims != wanted && !(claims.empty() && wanted.empty())) {
        wish.body["enrolment"]["claims"] = Json::array();
        for (const auth::Credential& claim : product->enrolment.claims) {
            wish.body["enrolment"]["claims"].push_back(
                {{"value", claim.value}, {"until", claim.until_s}});
        }
        wish.risks.emplace_back("its claims change, and an operator may have issued or ended them");
    }
    return wish;
}

Result<Wish> quota_wish(Json written, const Circumstances& now) {
    Json limits{{"owner", now.key.name}};
    written.erase("revision");
    limits.merge_patch(written);  // It leaves out what is null.
    const auto quota = auth::parse_quota(api::compact_json(limits));
    if (!quota) {
        return tl::unexpected(quota.error());
    }
    if (*quota == auth::Quota{now.key.name}) {
        return fail("it has no limit; write one, or remove the quota");
    }
    Wish wish{.before = now.held, .after = Json::parse(auth::to_json(*quota))};
    wish.body = wish.after;
    if (wish.before.is_object()) {
        wish.before.erase("revision");
        reset_missing(wish.before, wish.body);
    }
    return wish;
}

// --- queues and topics -------------------------------------------------------------------------

// The hidden secrets of a shown endpoint stand in for the real ones.
std::optional<queues::Endpoint> shown_endpoint(const Json& shown) {
    if (!shown.contains("url")) {
        return std::nullopt;
    }
    queues::Endpoint endpoint;
    endpoint.url = text_in(member(shown, "url"));
    endpoint.secret = text_in(member(shown, "secret"));
    for (const auto& [name, value] : member(shown, "headers").items()) {
        endpoint.headers[name] = text_in(value);
    }
    return endpoint;
}

// Effect: `endpoint` keeps the secrets that it does not name, and the wish gets their digests.
void settle_endpoint(const std::string& prefix, Json& endpoint, const Json& held,
                     const Circumstances& now, Wish& wish) {
    if (!endpoint.contains("url")) {
        return;
    }
    for (const char* key : {"secret", "headers"}) {
        if (held.contains(key)) {
            endpoint.emplace(key, held[key]);
        }
    }
    const std::string url = text_in(endpoint["url"]);
    const std::string shown = url.substr(0, url.find('?') + 1) + kHidden;
    if (url.contains('?') && note_secret(prefix + "url", url, now, wish) &&
        member(held, "url") == shown) {
        endpoint["url"] = shown;
    }
    if (!text_in(member(endpoint, "secret")).empty()) {
        note_secret(prefix + "secret", endpoint["secret"], now, wish);
    }
    for (const auto& [name, value] : member(endpoint, "headers").items()) {
        note_secret(concat(prefix, "headers.", name), value, now, wish);
    }
}

std::string problem_with_declaration(const Json& written, const Circumstances& now) {
    for (const auto& [key, value] : now.declared.items()) {
        if (written.contains(key)) {
            return key + " is also declared in a rule file; keep it in one of the two places";
        }
    }
    return now.of_endpoint && written.contains("push")
               ? "push is set by the topic's subscription; remove it here"
               : "";
}

Result<Wish> queue_wish(const Json& written, const Circumstances& now) {
    if (std::string problem = problem_with_declaration(written, now); !problem.empty()) {
        return fail(std::move(problem));
    }
    Wish wish;
    Json whole = defaults_of(Kind::kQueue, now.of_endpoint);
    whole.update(now.declared.is_object() ? now.declared : Json::object());
    whole.update(written);
    queues::Document held;
    held.push = shown_endpoint(member(now.held, "push"));
    held.check = shown_endpoint(member(now.held, "check"));
    for (const std::string key : {"push", "check"}) {
        settle_endpoint(key + ".", whole[key], member(now.held, key), now, wish);
    }
    queues::Definition wanted;
    std::string problem = problem_in(
        whole, [&](api::JsonFields& fields) { api::read_settings(fields, held, wanted); });
    if (problem.empty()) {
        problem = api::dead_letter_problem(now.key.name, wanted.settings);
    }
    if (problem.empty() && queues::to_text(wanted.document).size() > mq::kDocumentBytesMax) {
        problem = "labels, rights, description, push and check must fit into 32 KiB together";
    }
    if (!problem.empty()) {
        return fail(std::move(problem));
    }
    wish.after = api::settings_json(wanted, api::UrlPath::kShown);
    for (const auto& [key, value] : now.declared.items()) {
        wish.after.erase(key);
    }
    if (now.of_endpoint) {
        wish.after.erase("push");
    }
    wish.body = members_like(wish.after, whole);
    wish.before = members_like(wish.after, now.held);
    // The age of an endpoint's queue parks messages, and deletes none.
    if (std::string risk = deletion_from_queue(now.held, wish.after);
        !risk.empty() && !now.of_endpoint) {
        wish.risks.push_back(std::move(risk));
        wish.deletes = true;
    }
    return wish;
}

Result<Wish> topic_wish(const Json& written, const Circumstances& now) {
    queues::Document wanted;
    std::string problem = problem_in(written, [&](api::JsonFields& fields) {
        api::read_ownership(
            fields.only({"name", "owner", "rights", "description", "labels", "subscriptions"}),
            wanted);
    });
    if (!problem.empty()) {
        return fail(std::move(problem));
    }
    const Json after = api::ownership_json(wanted);
    return Wish{.before = members_like(after, now.held), .after = after, .body = after};
}

Result<Wish> subscription_wish(Json written, const Circumstances& now) {
    Wish wish;
    settle_endpoint("", written, now.held, now, wish);
    std::string problem = problem_in(written, [&](api::JsonFields& fields) {
        const mq::Subscription wanted = api::read_subscription(fields, "");
        wish.after = wanted.queue.empty()
                         ? api::endpoint_json(api::read_endpoint(fields, shown_endpoint(now.held)),
                                              api::UrlPath::kShown)
                         : Json{{"queue", wanted.queue}};
        wish.after["tags"] = wanted.tags;
        wish.after["binding_keys"] = wanted.binding_keys;
    });
    if (problem.empty() && written.contains("url") &&
        !is_queue_name(now.key.endpoint_queue().name)) {
        problem = "name is too long, since its queue would have more than 128 characters";
    }
    if (!problem.empty()) {
        return fail(std::move(problem));
    }
    wish.before = now.held;
    wish.body = std::move(written);
    if (now.held.contains("url") && !wish.after.contains("url")) {
        wish.risks.emplace_back("the messages that wait for its URL are deleted");
        wish.deletes = true;
    }
    return wish;
}

// --- streams -----------------------------------------------------------------------------------

Result<Wish> stream_wish(const Json& written, const Circumstances& now) {
    // The hub chooses these two when it makes or upgrades a stream, and only a file changes them.
    const streaming::Settings held = stream_settings_of(now.held);
    streaming::Settings wanted;
    wanted.partition_by = held.partition_by;
    wanted.retention_kind = held.retention_kind == streaming::RetentionKind::kInherited
                                ? held.retention_kind
                                : streaming::RetentionKind::kDefault;
    if (std::string problem = rules::read_stream_settings(api::compact_json(written), wanted);
        !problem.empty()) {
        return fail(std::move(problem));
    }
    if (now.held.is_object() && wanted.partitions < held.partitions) {
        return fail(concat("partitions cannot be lowered from ", held.partitions, " to ",
                           wanted.partitions, "; write \"partitions\": ", held.partitions));
    }
    Wish wish{.after = api::json_of_table(table_of(wanted))};
    if (wanted.partition_by == streaming::PartitionBy::kUnset) {
        wish.after.erase("partition_by");
    }
    wish.before = members_like(wish.after, now.held);
    wish.body = wish.after;
    if (std::string risk = deletion_from_stream(now.held, wanted); !risk.empty()) {
        wish.risks.push_back(std::move(risk));
        wish.deletes = true;
    }
    return wish;
}

}  // namespace

Result<Wish> wish_of(Json written, const Circumstances& circumstances) {
    switch (circumstances.key.kind) {
        case Kind::kProduct:
            return product_wish(std::move(written), circumstances);
        case Kind::kQuota:
            return quota_wish(std::move(written), circumstances);
        case Kind::kQueue:
            return queue_wish(written, circumstances);
        case Kind::kStream:
            return stream_wish(written, circumstances);
        case Kind::kTopic:
            return topic_wish(written, circumstances);
        default:
            return subscription_wish(std::move(written), circumstances);
    }
}

Json defaults_of(Kind kind, bool of_endpoint) {
    if (kind == Kind::kTopic) {
        return api::ownership_json({});
    }
    if (kind == Kind::kStream) {
        streaming::Settings settings;
        settings.retention_kind = streaming::RetentionKind::kDefault;
        return api::json_of_table(table_of(settings));
    }
    queues::Definition queue;
    if (of_endpoint) {
        queue.settings.retention_s = kEndpointRetentionS;
    }
    return api::settings_json(queue);
}

Json members_like(const Json& like, const Json& object) {
    Json chosen;
    for (const auto& [key, value] : object.items()) {
        if (like.contains(key)) {
            chosen[key] = value;
        }
    }
    return chosen;
}

std::string deletion_from_queue(const Json& held, const Json& wanted) {
    const auto age = [](const Json& settings, const char* key) {
        return static_cast<std::uint32_t>(number_in(member(settings, key)));
    };
    const Json& counts = member(held, "counts");
    for (const auto& [key, what] : {std::pair("retention_s", "messages"),
                                    std::pair("transaction_timeout_s", "transactions")}) {
        const std::uint64_t count = number_in(member(counts, what));
        if (count != 0 && mq::is_shorter(age(wanted, key), age(held, key))) {
            return concat("the shorter ", key, " may delete ", what, ", of which it has ", count);
        }
    }
    const std::uint64_t kept = number_in(member(counts, "kept"));
    return kept != 0 && wanted.contains("rewind_s") &&
                   age(wanted, "rewind_s") < age(held, "rewind_s")
               ? concat("the shorter rewind_s may delete kept messages, of which it has ", kept)
               : "";
}

std::string deletion_from_stream(const Json& held, const streaming::Settings& wanted) {
    const std::uint64_t count = number_in(member(member(held, "counts"), "retained"));
    return count != 0 && keeps_less(stream_settings_of(held), wanted)
               ? concat("the new retention may delete records, of which it has ", count)
               : "";
}

streaming::Settings stream_settings_of(const Json& held) {
    streaming::Settings settings;
    const std::string text = api::compact_json(members_like(defaults_of(Kind::kStream), held));
    // A stream that the hub lacks is no object, which leaves the defaults.
    static_cast<void>(rules::read_stream_settings(text, settings));
    return settings;
}

}  // namespace causeway::apply
