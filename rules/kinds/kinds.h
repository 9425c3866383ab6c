// The kinds of sink that write batches to a destination, such as a database or a broker: which
// keys such a sink and its action have. The reader of rule files, the API and the console's forms
// all go by these tables. Pure; any thread. Source: docs/rules/sinks.md.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "rules/kinds/settings.h"

namespace causeway::rules {

enum class SettingType : std::uint8_t {
    kText,    // without control characters
    kUrl,     // http:// or https://, without a user or a query
    kSecret,  // {"env": name} or {"file": path}, never the value itself
    kNumber,
    kFlag,
    kChoice,
    kTexts,
    kTopicMaps,
};

struct SettingKey {
    std::string_view name;
    SettingType type = SettingType::kText;
    std::string_view help;  // one sentence, for a form and for the error if it is missing
    bool required = false;
    std::string_view fallback{};
    std::string_view choices{};  // with blanks between them
    std::uint32_t low = 0;
    std::uint32_t high = 0;
};

// A template of an action. What it makes is the delivery's property ":name".
struct ActionKey {
    std::string_view name;
    std::string_view fallback{};  // a template; empty: there is no such property then
    bool is_topic = false;        // a value cannot add a level or a wildcard
};

struct BatchDefaults {
    std::uint32_t items_max = 1'000;
    std::uint32_t wait_ms = 20;
    std::uint32_t bytes_max = 1U << 20U;
};

// What is wrong with settings as a whole, and the key at which it is reported.
struct SettingFault {
    std::string key;
    std::string message;
};

struct SinkKind {
    std::string_view name;   // the sink's "type", and the name of its action
    std::string_view title;  // for people
    std::span<const SettingKey> settings;
    std::span<const ActionKey> action_keys{};
    std::string_view action_map{};   // the action's key for an object of templates; may be empty
    std::string_view body = "${.}";  // of an action that names none
    bool json_only = false;          // the body must be JSON
    BatchDefaults batch{};
    // Checks the settings as a whole, in which secrets that the file names are "?". May be null.
    std::optional<SettingFault> (*check)(const SinkSettings&) = nullptr;
    // Returns where deliveries go, without any secret, for lists of sinks.
    std::string (*target)(const SinkSettings&) = nullptr;
};

// In the order of ActionKind, from kPostgres on.
[[nodiscard]] std::span<const SinkKind> sink_kinds();
// Null: there is no kind of that name.
[[nodiscard]] const SinkKind* find_sink_kind(std::string_view name);

}  // namespace causeway::rules
