// The settings of a queue from JSON and to JSON (docs/reference/queue-api.md, "Settings"). For
// this module and for `causeway apply`. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/http/fast_json.h"
#include "gateway/http/json_body.h"
#include "gateway/json/json_fields.h"
#include "gateway/queues/client/catalog.h"
#include "rules/engine/rule_set.h"

namespace causeway::api {

// Only operators see the path of an endpoint's URL.
enum class UrlPath : std::uint8_t { kHidden, kShown };

// Effect: `wanted` gets the settings that `body` names. Hidden secrets are taken from `held`. The
// other members of a queue's description are ignored.
void read_settings(JsonFields& body, const queues::Document& held, queues::Definition& wanted);
// The JSON leaves out secrets.
[[nodiscard]] Json settings_json(queues::Definition definition, UrlPath path = UrlPath::kHidden);

// The settings that a rule file writes for the queue, as settings_json() would show them. The
// object is empty if `rules` is null or does not declare the queue.
[[nodiscard]] Json declared_json(const rules::RuleSet* rules, std::string_view queue);
// The key of a setting in `declared` that a change would give another value; empty: none.
[[nodiscard]] std::string contradicted_key(const Json& declared, const queues::Definition& held,
                                           const queues::Definition& wanted);

// The keys of an endpoint in `fields`, which may have others. Hidden secrets are taken from `held`.
[[nodiscard]] queues::Endpoint read_endpoint(JsonFields& fields,
                                             const std::optional<queues::Endpoint>& held);
// The JSON leaves out secrets.
[[nodiscard]] Json endpoint_json(const queues::Endpoint& endpoint, UrlPath path);

// The subscription of a URL has no queue yet, and read_endpoint() reads its other keys.
[[nodiscard]] mq::Subscription read_subscription(JsonFields& body, const std::string& name);
// Returns what is wrong with the queue's settings for dead letters, or an empty text.
[[nodiscard]] std::string_view dead_letter_problem(std::string_view queue,
                                                   const mq::Settings& settings);

// Effect: `document` gets the "owner", "rights", "description" and "labels" that `body` names.
void read_ownership(JsonFields& body, queues::Document& document);
[[nodiscard]] Json ownership_json(const queues::Document& document);
// `right` is one of queues::kMaySend, kMayReceive and kMayManage.
[[nodiscard]] std::string_view right_name(std::uint8_t right);

}  // namespace causeway::api
