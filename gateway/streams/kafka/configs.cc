#include "gateway/streams/kafka/configs.h"

#include <algorithm>
#include <array>
#include <set>

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "core/base/one_line.h"

namespace causeway::broker {
namespace {

using kafka::Error;
using streaming::Settings;
using Operation = kafka::ConfigChange::Operation;

constexpr std::size_t kQuotedBytesMax = 80;
constexpr std::size_t kValueBytesMax = 4'096;

std::set<std::string> words_of_list(const std::string& text) {
    std::set<std::string> words;
    for (const absl::string_view word : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
        words.emplace(absl::StripAsciiWhitespace(word));
    }
    return words;
}

std::optional<std::int64_t> integer_in(const std::string& text) {
    std::int64_t number = 0;
    return absl::SimpleAtoi(text, &number) ? std::optional(number) : std::nullopt;
}

// The values that a config takes.
struct Form {
    const char* expected = "";
    bool (*takes)(const std::string& text) = nullptr;
    bool list = false;
};
constexpr Form kIntegerForm{"a whole number",
                            [](const std::string& text) { return integer_in(text).has_value(); }};
constexpr Form kCountForm{"a whole number from 0",
                          [](const std::string& text) { return integer_in(text) >= 0; }};
constexpr Form kLimitForm{"a whole number, or -1 for no limit",
                          [](const std::string& text) { return integer_in(text) >= -1; }};
constexpr Form kListForm{"a list", [](const std::string& text) { return one_line(text) == text; },
                         true};

bool is_flag(const std::string& text) {
    return absl::EqualsIgnoreCase(text, "true") || absl::EqualsIgnoreCase(text, "false");
}
bool is_ratio(const std::string& text) {
    double ratio = 0;
    return absl::SimpleAtod(text, &ratio) && ratio >= 0 && ratio <= 1;
}
bool is_policy(const std::string& text) {
    const auto words = words_of_list(text);
    return words.size() == words.count("compact") + words.count("delete");
}
bool is_codec(const std::string& text) {
    return words_of_list("producer,uncompressed,gzip,snappy,lz4,zstd").contains(text);
}
bool is_create_time(const std::string& text) { return text == "CreateTime"; }

constexpr Form kFlagForm{"true or false", is_flag};
constexpr Form kRatioForm{"a number from 0 to 1", is_ratio};
constexpr Form kPolicyForm{"delete, compact or both", is_policy, true};
constexpr Form kCodecForm{"producer, uncompressed, gzip, snappy, lz4 or zstd", is_codec};
constexpr Form kTimeForm{"CreateTime, since records keep their producer's time", is_create_time};

struct KnownConfig {
    const char* name = "";
    Form form{};
    const char* kafka_default = "";  // of one that has no effect here
    const char* broker_name = nullptr;
    // Null: it has no effect here, and is kept in Settings::foreign.
    std::string (*get)(const Settings& settings) = nullptr;
    void (*set)(const std::string& text, Settings& settings) = nullptr;
};

template <auto Member>
std::string get_number(const Settings& settings) {
    const std::optional<std::uint64_t> number = settings.*Member;
    return number ? absl::StrCat(*number) : "-1";
}
template <auto Member>
void set_number(const std::string& text, Settings& settings) {
    settings.*Member = {};
    if (const std::int64_t number = integer_in(text).value_or(-1); number >= 0) {
        settings.*Member = static_cast<std::uint64_t>(number);
    }
}
template <auto Member>
constexpr KnownConfig numeric(const char* name, Form form, const char* broker_name) {
    return {name, form, "", broker_name, get_number<Member>, set_number<Member>};
}

std::string get_policy(const Settings& settings) {
    return absl::StrCat(settings.compacts ? "compact" : "",
                        settings.compacts && settings.deletes ? "," : "",
                        settings.deletes ? "delete" : "");
}
void set_policy(const std::string& text, Settings& settings) {
    const auto words = words_of_list(text);
    settings.compacts = words.contains("compact");
    settings.deletes = words.contains("delete");
}
void set_batch_bytes(const std::string& text, Settings& settings) {
    settings.batch_bytes_max = static_cast<std::uint32_t>(std::min<std::int64_t>(
        integer_in(text).value_or(0), std::numeric_limits<std::uint32_t>::max()));
}

constexpr const char* kLongMax = "9223372036854775807";
constexpr auto kKnownConfigs = std::to_array<KnownConfig>({
    {"cleanup.policy", kPolicyForm, "", "log.cleanup.policy", get_policy, set_policy},
    {"max.message.bytes", kCountForm, "", "message.max.bytes",
     get_number<&Settings::batch_bytes_max>, set_batch_bytes},
    numeric<&Settings::retention_ms>("retention.ms", kLimitForm, "log.retention.ms"),
    numeric<&Settings::retention_bytes>("retention.bytes", kLimitForm, "log.retention.bytes"),
    numeric<&Settings::compaction_lag_ms>("min.compaction.lag.ms", kCountForm,
                                          "log.cleaner.min.compaction.lag.ms"),
    numeric<&Settings::tombstone_retention_ms>("delete.retention.ms", kCountForm,
                                               "log.cleaner.delete.retention.ms"),
    {"compression.gzip.level", kIntegerForm, "-1"},
    {"compression.lz4.level", kIntegerForm, "9"},
    {"compression.type", kCodecForm, "producer", "compression.type"},
    {"compression.zstd.level", kIntegerForm, "3"},
    {"file.delete.delay.ms", kCountForm, "60000"},
    {"flush.messages", kCountForm, kLongMax},
    {"flush.ms", kCountForm, kLongMax},
    {"follower.replication.throttled.replicas", kListForm},
    {"index.interval.bytes", kCountForm, "4096"},
    {"leader.replication.throttled.replicas", kListForm},
    {"local.retention.bytes", kIntegerForm, "-2"},
    {"local.retention.ms", kIntegerForm, "-2"},
    {"max.compaction.lag.ms", kCountForm, kLongMax},
    {"message.timestamp.after.max.ms", kCountForm, "3600000"},
    {"message.timestamp.before.max.ms", kCountForm, kLongMax},
    {"message.timestamp.type", kTimeForm, "CreateTime", "log.message.timestamp.type"},
    {"min.cleanable.dirty.ratio", kRatioForm, "0.5"},
    {"min.insync.replicas", kCountForm, "1", "min.insync.replicas"},
    {"preallocate", kFlagForm, "false"},
    {"remote.log.copy.disable", kFlagForm, "false"},
    {"remote.log.delete.on.disable", kFlagForm, "false"},
    {"remote.storage.enable", kFlagForm, "false"},
    {"segment.bytes", kCountForm, "1073741824"},
    {"segment.index.bytes", kCountForm, "10485760"},
    {"segment.jitter.ms", kCountForm, "0"},
    {"segment.ms", kCountForm, "604800000"},
    {"unclean.leader.election.enable", kFlagForm, "false"},
});

std::string default_of(const KnownConfig& config) {
    return config.get != nullptr ? config.get({}) : config.kafka_default;
}

bool is_age(const KnownConfig& config) { return std::string_view(config.name) == "retention.ms"; }

// Whether the config decides which records are deleted.
bool guards_records(const KnownConfig& config) {
    return config.set != nullptr && config.set != set_batch_bytes;
}

// Nothing: it has its default.
kafka::NullableString chosen_value(const KnownConfig& config, const Settings& settings) {
    if (config.get != nullptr && (config.get(settings) != default_of(config) ||
                                  (is_age(config) && has_written_age(settings)))) {
        return config.get(settings);
    }
    for (const streaming::ForeignSetting& foreign : settings.foreign) {
        if (foreign.name == config.name) {
            return foreign.value;
        }
    }
    return std::nullopt;
}

void choose_value(const KnownConfig& config, const kafka::NullableString& value,
                  Settings& settings) {
    if (config.set != nullptr) {
        config.set(value.value_or(default_of(config)), settings);
        if (is_age(config)) {
            using streaming::RetentionKind;
            settings.retention_kind = value ? RetentionKind::kWritten : RetentionKind::kDefault;
        }
        return;
    }
    std::erase_if(settings.foreign,
                  [&](const auto& foreign) { return foreign.name == config.name; });
    if (value) {
        settings.foreign.push_back({config.name, *value});
    }
}

Refusal change_config(const kafka::ConfigChange& change, Settings& settings) {
    const auto* const config =
        std::find_if(kKnownConfigs.begin(), kKnownConfigs.end(),
                     [&](const KnownConfig& known) { return change.name == known.name; });
    if (config == kKnownConfigs.end()) {
        return {Error::kInvalidConfig,
                "there is no topic config " + first_words(change.name, kQuotedBytesMax)};
    }
    if (change.operation == Operation::kDelete) {
        choose_value(*config, std::nullopt, settings);
        return {};
    }
    if (!change.value || change.value->size() > kValueBytesMax) {
        return {Error::kInvalidConfig,
                absl::StrCat(change.name, " needs a value of at most ", kValueBytesMax, " bytes")};
    }
    std::string value(absl::StripAsciiWhitespace(*change.value));
    if (change.operation == Operation::kAppend || change.operation == Operation::kSubtract) {
        if (!config->form.list) {
            return {Error::kInvalidConfig, change.name + " is no list; set or delete it"};
        }
        auto words = words_of_list(chosen_value(*config, settings).value_or(default_of(*config)));
        const auto named = words_of_list(value);
        if (change.operation == Operation::kAppend) {
            words.insert(named.begin(), named.end());
        } else {
            std::erase_if(words, [&](const std::string& word) { return named.contains(word); });
        }
        value = absl::StrJoin(words, ",");
    } else if (change.operation != Operation::kSet) {
        return {Error::kInvalidRequest, "the operation on " + change.name + " is not known"};
    }
    if (!config->form.takes(value)) {
        return {Error::kInvalidConfig,
                absl::StrCat(change.name, " is \"", first_words(value, kQuotedBytesMax),
                             "\", but must be ", config->form.expected)};
    }
    choose_value(*config, value, settings);
    if (const std::string problem = streaming::problem_of(settings); !problem.empty()) {
        return {Error::kInvalidConfig, absl::StrCat(change.name, ": ", problem)};
    }
    return {};
}

}  // namespace

ConfigEntries topic_configs(const Settings& settings) {
    ConfigEntries entries;
    for (const KnownConfig& config : kKnownConfigs) {
        auto& entry = entries.emplace_back();
        const kafka::NullableString chosen = chosen_value(config, settings);
        entry.config = {config.name, chosen.value_or(default_of(config))};
        if (chosen) {
            entry.source = kafka::ConfigSource::kTopic;
            entry.synonyms.push_back({entry.config, entry.source});
        }
        if (config.broker_name != nullptr) {
            entry.synonyms.push_back({{config.broker_name, default_of(config)}});
        }
    }
    return entries;
}

ConfigEntries broker_configs(std::int32_t broker) {
    ConfigEntries entries;
    const auto add = [&](const char* name, const std::string& value) {
        entries.push_back({{name, value}, true});
    };
    add("broker.id", absl::StrCat(broker));
    add("node.id", absl::StrCat(broker));
    add("auto.create.topics.enable", "true");
    add("delete.topic.enable", "true");
    add("default.replication.factor", "1");
    add("num.partitions", absl::StrCat(Settings{}.partitions));
    for (const KnownConfig& config : kKnownConfigs) {
        if (config.broker_name != nullptr) {
            add(config.broker_name, default_of(config));
        }
    }
    return entries;
}

Refusal change_configs(const std::vector<kafka::ConfigChange>& changes, Settings& settings) {
    std::set<std::string_view> named;
    for (const kafka::ConfigChange& change : changes) {
        if (!named.insert(change.name).second) {
            return {Error::kInvalidRequest, change.name + " is named twice"};
        }
        if (Refusal refusal = change_config(change, settings); refusal.error != Error::kNone) {
            return refusal;
        }
    }
    return {};
}

Refusal change_configs(const std::vector<kafka::Config>& configs, Settings& settings) {
    for (const KnownConfig& config : kKnownConfigs) {
        if (!guards_records(config)) {
            choose_value(config, std::nullopt, settings);
        }
    }
    std::vector<kafka::ConfigChange> changes;
    changes.reserve(configs.size());
    for (const kafka::Config& config : configs) {
        changes.push_back({config.name, Operation::kSet, config.value});
    }
    return change_configs(changes, settings);
}

}  // namespace causeway::broker
