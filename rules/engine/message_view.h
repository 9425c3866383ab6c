// What a rule reads: one message, as views, and what evaluation may ask of its surroundings. Filled
// by the caller of Evaluator::evaluate for the time of the call. Plain values. Source:
// docs/rules/rules.md, "Fields".
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "core/base/random.h"
#include "core/message/event.h"
#include "core/message/level.h"
#include "core/shadow/topics.h"

namespace causeway::rules {

struct UserProperty {
    std::string_view name;
    std::string_view value;
};

struct Failure;
class Witness;

// What an event has besides the fields of its message. nullopt is *undefined* in SQL.
struct EventView {
    EventKind kind{};
    std::optional<std::string_view> reason;
    std::optional<std::string_view> from_clientid;
    std::optional<bool> session_present;
    std::optional<bool> clean_start;
    std::optional<std::uint32_t> session_expiry_s;
    std::optional<std::string_view> queue;
    std::optional<std::string_view> sink;
    std::optional<std::string_view> dead_letter;
    std::optional<std::string_view> key;
    std::optional<std::string_view> rule;
    std::optional<std::span<const Failure>> failures;
    bool has_message = false;  // topic, payload, qos and retain are of a message
    std::optional<std::string_view> cause{};
};

// nullopt is *undefined* in SQL.
struct MessageView {
    std::string_view id;
    std::string_view trace_id;
    std::string_view clientid;
    std::optional<std::string_view> username;
    // What the registry knows of the publisher.
    struct {
        std::optional<std::string_view> product;
        std::optional<std::string_view> device;
        std::string_view tags;  // as in core/message/device_facts.h
    } registry{};
    std::string_view topic;        // a valid topic name, unless it is an event
    std::string_view payload;
    std::uint8_t qos = 0;
    bool retain = false;
    bool dup = false;
    std::uint64_t timestamp_ms = 0;    // set time, since the Unix epoch
    std::uint64_t received_at_ms = 0;  // gateway's wall clock, since the Unix epoch
    std::optional<std::string_view> peerhost;
    std::string_view node;
    // Those of MQTT 5.
    struct {
        std::span<const UserProperty> user;
        std::optional<std::string_view> content_type;
        std::optional<std::string_view> response_topic;
        std::optional<std::string_view> correlation_data;
        std::optional<std::uint32_t> message_expiry_s;
        std::optional<bool> payload_is_utf8;  // only a bridge passes it on
    } properties{};
    std::uint64_t session_epoch = 0;

    // Of an event: rules are picked by it and not by `topic`, which may be a filter or empty then.
    const EventView* event = nullptr;

    // A message that a rule republished carries how often that happened and which rules made it
    // (Output::hops and Output::trail of the republish); otherwise 0 and empty.
    struct {
        std::uint8_t hops = 0;
        std::span<const std::uint64_t> trail;
    } republished{};

    std::string_view mark;  // of a traced message: what its body begins with

    // What the Sparkplug birth of its topic says about its metrics, once that has been asked.
    std::optional<std::string_view> birth;
};

inline constexpr std::uint8_t kHopsMax = 8;

struct EvalContext {
    std::uint64_t now_ms = 0;  // since the Unix epoch: now_timestamp(), now_rfc3339()
    Random& random;            // random(), uuid_v4()
    std::uint8_t hops_max = kHopsMax;

    // Whether a republish to this topic is evaluated in the same call and joins its outputs; false:
    // only the republish itself is output, and evaluated by whoever owns that topic.
    absl::FunctionRef<bool(std::string_view topic)> evaluates_here = everywhere;

    // Evaluates this rule alone (by index), as if it were the only one of the set.
    std::uint32_t only_rule = kAllRules;

    Witness* witness = nullptr;  // is told of each rule that runs

    // Observations hold nothing of a higher one. A rule that needs more fails.
    std::uint32_t level = kLevel;
    bool knows_births = true;  // false: a Sparkplug message is read by itself, and at once
    // No rule republishes to the topics that these reserve. Null: there are none.
    const shadow::FeaturesOf* features_of = nullptr;

    bool parks = false;  // Evaluation::parked is wanted, and so are the originals of deliveries

    static constexpr std::uint32_t kAllRules = std::numeric_limits<std::uint32_t>::max();
    static bool everywhere(std::string_view) { return true; }
};

}  // namespace causeway::rules
