// A rule as it is kept in a RuleSet, and the set behind the public class. Internal to rules/engine.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/message/event.h"
#include "core/message/trie.h"
#include "rules/engine/capture.h"
#include "rules/engine/json_text.h"
#include "rules/engine/program.h"
#include "rules/engine/rule_set.h"
#include "rules/engine/template.h"
#include "rules/kinds/bridge.h"
#include "rules/sql/ast.h"

namespace causeway::rules {

struct Action {
    ActionKind kind = ActionKind::kQueue;
    std::string target;  // queue, stream or sink; of a republish: the topic template as written
    Template topic;      // republish; of a shadow: its device
    Template key;        // queue, stream, http; of a shadow: its name
    Template body;
    Template path;       // http
    std::string method;  // http; empty: the sink's
    std::vector<std::pair<std::string, Template>> properties;
    std::vector<Template> tags;  // queue
    bool reported = false;       // shadow: else the body is for "desired"
    std::uint32_t delay_s = 0;
    struct Qos {
        std::uint8_t fixed = 0;
        std::optional<Template> text;
        bool of_message = false;  // none is written
        bool of_window = false;   // the rule has a window
    } qos;                        // republish
    bool retain = false;
    Missing missing = Missing::kUnsaid;
    bool body_is_json = false;  // certainly
    Diagnostic where;           // message empty

    struct OfSink {
        bool keeps_original = false;
        std::uint32_t gives_way_after_s = 0;
    } of_sink;

    std::string bridge;              // mqtt: the name of its sink's bridge
    std::vector<TopicWay> forwards;  // mqtt: the message goes on as it is, by these
};

// A case of a rule's "tests".
struct TestStep {
    std::optional<CapturedMessage> message;
    bool has_time = false;  // the message has a time stamp of its own
    std::uint64_t wait_ms = 0;
    std::string expect = "[]";  // JSON; as a tree it would be many times as large
};
struct TestCase {
    std::string name;
    std::vector<TestStep> steps;
    Diagnostic where;
};

struct Rule {
    std::string id;
    std::string description;
    std::uint64_t id_hash = 0;
    bool enabled = true;
    bool implied = false;     // by the `out` maps of a bridge
    std::string written_sql;  // the JSON string as it stands in the file, with its quotes
    Diagnostic sql_where;
    sql::Query query;
    Program program;
    std::vector<Action> actions;
    std::vector<Action> error_actions;
    bool reads_payload = false;  // as a value, in its SQL or its actions
    bool rejects = false;        // It has the action reject, and so runs before the others.
    std::vector<TestCase> tests;
    Diagnostic where;
    std::vector<Diagnostic> source_where;
    Diagnostic condition_where;  // of WHERE's expression
    std::vector<Diagnostic> other_meanings;
    std::vector<Diagnostic> suspicions;
    std::vector<Diagnostic> mistakes;  // for which RuleSet::compile_new() refuses it
};

struct RuleSetImpl {
    std::vector<Rule> rules;
    std::vector<RuleInfo> infos;
    std::vector<SinkConfig> sinks;
    std::vector<Diagnostic> sink_where;
    std::vector<QueueConfig> queues;
    std::vector<StreamConfig> streams;
    std::vector<Diagnostic> warnings;
    std::map<std::uint32_t, Diagnostic> novelties;  // the first thing that needs each level
    absl::flat_hash_map<std::string, std::uint32_t> with_memory;  // enabled rules, by id
    absl::flat_hash_map<std::string, std::uint32_t> of_messages;  // enabled and with a topic, by id
    // The enabled rules that may ask for a Sparkplug birth, by the hash of their id.
    absl::flat_hash_map<std::uint64_t, std::uint32_t> with_births;
    std::shared_ptr<const Definitions> definitions;  // may be null
    absl::flat_hash_map<std::string, std::uint32_t> sink_index;
    absl::flat_hash_map<std::string, std::uint32_t> queue_index;
    absl::flat_hash_map<std::string, std::uint32_t> stream_index;
    TopicTrie<std::uint32_t> trie;                                        // of enabled rules
    std::array<std::vector<std::uint32_t>, kEventNames.size()> of_event;  // by kind; ascending
    EventMask events = 0;                                                 // those with a rule
    bool rejects = false;  // Some rule does.
    std::uint64_t version = 0;
};

}  // namespace causeway::rules
