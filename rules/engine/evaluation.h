// What evaluation gives back: outputs for the log entry, failures, and counters that add up. Plain
// values owned by the caller. Source: docs/rules/rules.md, "What happens when".
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rules/engine/recent_failures.h"

namespace causeway::rules {

// Those from kHttp on are deliveries to a sink of that type. Those from kPostgres on go to a
// destination, and rules/kinds describes them.
enum class ActionKind : std::uint8_t {
    kQueue,
    kRepublish,
    kStream,
    kShadow,
    kReject,
    kHttp,
    kFile,
    kConsole,
    kPostgres,
    kMysql,
    kKafka,
    kMqtt,
    kInfluxdb,
    kS3,
};
[[nodiscard]] std::string_view name(ActionKind kind);

// Why a rule or an action failed.
enum class FailReason : std::uint8_t {
    kType,        // a wrong type: 'abc' * 2, a WHERE that is no boolean
    kArithmetic,  // integer overflow, division by zero, a decimal out of range
    kBudget,      // steps, memory, output bytes or number of outputs
    kMissing,     // a template's value is undefined, in a URL or with "missing": "error"
    kTemplate,    // a value may not stand where the template puts it (topic, header, qos, key)
    kLate,        // the time of TIME BY has kept the message out
};
inline constexpr std::size_t kFailReasons = 6;
[[nodiscard]] std::string_view name(FailReason reason);

struct Property {
    std::string name;
    std::string value;

    friend bool operator==(const Property&, const Property&) = default;
};

// One thing to do. Fields that a kind does not have are empty or zero.
struct Output {
    ActionKind kind = ActionKind::kQueue;
    std::uint32_t rule = 0;    // index in the RuleSet
    std::uint32_t action = 0;  // index in the rule's actions, or error actions
    bool error_action = false;
    std::string target;                // queue or stream, topic name, device, or sink id
    std::string key;                   // ordering key, key of a record, name of a shadow, or empty
    std::string body;                  // republish: the payload; shadow: the update; reject: why
    std::uint32_t delay_s = 0;         // queue
    std::vector<std::string> tags;     // queue
    std::uint8_t qos = 0;              // republish
    bool retain = false;               // republish
    std::uint8_t hops = 0;             // republish: pass on in MessageView
    std::vector<std::uint64_t> trail;  // republish: pass on in MessageView
    // Republish: user properties. HTTP: headers. A destination: see Record::properties.
    std::vector<Property> properties;
    std::string method;                   // http
    std::string path;                     // http: appended to the sink's url; percent-encoded
    std::string forwarded;                // stream: the message's MQTT properties, encoded
    std::string original;                 // of a delivery whose sink keeps that (original.h)
    std::uint32_t gives_way_after_s = 0;  // of a delivery: SinkConfig::gives_way_after_s()
};

// `resource` is what the action names: queue, topic template, sink; empty when the SQL failed.
struct Failure {
    std::uint32_t rule = 0;
    FailReason reason = FailReason::kType;
    std::string action;  // "sql", or the name of the action's kind
    std::string resource;
    std::string error;
    bool in_error_action = false;
    std::uint32_t at = 0;  // the byte of the SQL, or the index of the action
};

// What a rule with memory has to tell the state of a key.
struct Remembered {
    std::string key;
    std::string observation;  // an encoded keyed::Observation
};

// A message that a rule has failed on, and that no error action has taken.
struct Parked {
    std::uint32_t rule = 0;
    std::string cause;
    std::string original;         // original.h
    std::uint32_t republish = 0;  // It is the one with this ordinal, counted from 1; 0: none.
    std::optional<std::string> payload{};  // if the log has no body of it
    bool filtered = false;  // the rule has not failed, but made nothing of it in a redrive
};

// The outcome of one evaluate(). Reuse one object to keep its memory.
struct Evaluation {
    std::vector<Output> outputs;  // in the order of evaluation: message, rule, action
    std::vector<Failure> failures;
    std::vector<Remembered> remembered;
    std::vector<Parked> parked;
    std::uint32_t unparked = 0;       // So many more had no room,
    std::uint32_t unparked_rule = 0;  // and this is the rule of the last.
    std::uint32_t messages = 0;   // evaluated: 1, and 1 for every republish and failed rule here
    std::uint32_t loops_cut = 0;  // rules not run again, and republishes not made, to end a loop
    bool rejected = false;        // Only the rules that can reject have had the message.

    // The output that says by whom and why. Precondition: `rejected`.
    [[nodiscard]] const Output& rejection() const;
    void clear();
};

// The rule's outputs = sent + failed + cut; of an error action: its runs.
struct ActionCounters {
    std::uint64_t sent = 0;
    std::uint64_t failed = 0;
    std::uint64_t cut = 0;  // a republish beyond the hop limit, or what a redrive need not repeat
};

// matched + recalled = passed + no_result + failed + cut + suspended + remembered;
// failed = the sum of failed_by_reason.
struct RuleCounters {
    std::uint64_t matched = 0;         // a message on one of its sources
    std::uint64_t passed = 0;          // WHERE was true and something was made
    std::uint64_t no_result = 0;       // WHERE was not true, or FOREACH made nothing
    std::uint64_t failed = 0;          // the SQL failed, be it for one element of FOREACH
    std::uint64_t cut = 0;             // it had made this message before: a loop
    std::uint64_t suspended = 0;       // not run, because it kept going over its budget
    std::uint64_t remembered = 0;      // the run ended with an observation
    std::uint64_t recalled = 0;        // runs that the rule's state asked for
    std::uint64_t outputs = 0;         // = passed, and more with FOREACH: each runs the actions
    std::uint64_t not_json = 0;        // of matched: it looked into a payload that is not JSON
    std::uint64_t number_as_text = 0;  // of matched: it compared a number with one in a text
    std::uint64_t unborn = 0;          // of matched: a Sparkplug metric was not in a known birth
    std::array<std::uint64_t, kFailReasons> failed_by_reason{};
    std::vector<ActionCounters> actions;
    std::vector<ActionCounters> error_actions;
    // Evaluations in a row that went over the rule's own budget. At EvalLimits::suspend_after the
    // rule is suspended. It stays below that while few clients are behind them.
    std::uint32_t over_budget_in_row = 0;
    std::uint64_t over_budget_clients = 0;  // a bit for the hash of each
    RecentFailures lately;                  // of the messages that WHERE let through
};

// What a rule's counters say, with the names that make them readable.
struct RuleStatistics {
    std::string id;
    std::vector<ActionKind> actions;
    std::vector<ActionKind> error_actions;
    RuleCounters counters;
    bool enabled = true;
};

}  // namespace causeway::rules
