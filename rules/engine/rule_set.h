// A rule set: the rules, sinks and queues of a number of JSON files, checked and compiled.
// Immutable after compile(), so any number of threads evaluate one set at once (each with its own
// Evaluator). Made by the server when a set is applied and by the command-line tools. Pure: the
// texts are given. Source: docs/formats/rule-file.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <tl/expected.hpp>

#include "core/keyed/model.h"
#include "core/message/event.h"
#include "core/streaming/model.h"
#include "rules/engine/evaluation.h"
#include "rules/kinds/kinds.h"

namespace causeway::rules {

inline constexpr std::size_t kFileBytesMax = std::size_t{16} * 1024 * 1024;
inline constexpr std::size_t kRulesMax = 100'000;
inline constexpr std::size_t kRulesWithMemoryMax = 1'000;
inline constexpr std::size_t kActionsMax = 16;
inline constexpr std::size_t kDiagnosticsMax = 100;

struct SourceFile {
    std::string path;  // as it is to stand in messages
    std::string text;
};

struct Diagnostic {
    std::string file;
    std::uint32_t line = 1;    // from 1
    std::uint32_t column = 1;  // from 1, in characters
    std::string message;

    friend bool operator==(const Diagnostic&, const Diagnostic&) = default;
};
// "file:line:column: message".
[[nodiscard]] std::string to_string(const Diagnostic& diagnostic);

// "file:line:column: message", and if one of `files` is meant, that line with a caret below the
// place. Of a long line the part around it.
[[nodiscard]] std::string to_string(const Diagnostic& diagnostic,
                                    std::span<const SourceFile> files);

// A value that may be a secret: the text itself, or where to read it when it is needed.
struct SecretText {
    enum class From : std::uint8_t { kText, kEnv, kFile };
    From from = From::kText;
    std::string text;  // the value, the variable's name, or the file's path

    friend bool operator==(const SecretText&, const SecretText&) = default;
};

struct SinkHeader {
    std::string name;
    SecretText value;
};

struct RetryConfig {
    std::uint32_t initial_ms = 1'000;
    std::uint32_t max_ms = 60'000;
    std::uint32_t max_attempts = 0;  // 0: as long as max_age_s allows
    std::uint32_t max_age_s = 86'400;
    bool age_is_written = false;
    // Of HTTP, tried again besides all of 500 to 599.
    std::vector<std::uint16_t> statuses = {408, 425, 429};
    std::uint32_t retry_after_max_ms = 300'000;  // a longer Retry-After is taken for this
};

// Of connections to a sink.
struct TlsConfig {
    bool given = false;     // the sink has the key
    std::string ca_file;    // PEM; empty: the server's default
    std::string cert_file;  // PEM of the client certificate; empty: none
    std::string key_file;   // its key
    bool verify = true;
};

// A header with a MAC of the body, so that the receiver knows who sent it.
struct SignatureConfig {
    std::string header = "Causeway-Signature";
    std::string algorithm = "sha256";  // sha1, sha256, sha512
    SecretText key;                    // empty: no signature
};

// Deliveries in one request, as a JSON array.
struct BatchConfig {
    std::uint32_t items_max = 1;  // 1: none
    std::uint32_t wait_ms = 50;   // for more, after the first
    std::uint32_t bytes_max = 1'048'576;
};

struct BreakerConfig {
    std::uint32_t failures = 5;     // in a row; 0: never opens
    std::uint32_t open_ms = 0;      // 0: retry.initial_ms; doubles each time up to
    std::uint32_t open_max_ms = 0;  // 0: retry.max_ms
};

// Of a file sink: when the file is larger, it becomes path.1, that path.2, …
struct FileConfig {
    std::string path;
    std::uint64_t rotate_bytes = 67'108'864;
    std::uint32_t keep = 0;  // rotated files; 0: all
};

struct SinkConfig {
    std::string id;
    ActionKind type = ActionKind::kHttp;  // or one behind it
    SecretText url;                       // http:// or https://
    TlsConfig tls;
    SignatureConfig signature;
    BatchConfig batch;
    bool gzip = false;  // the request's body
    BreakerConfig breaker;
    FileConfig file;
    std::string method = "POST";
    std::vector<SinkHeader> headers;
    std::uint32_t timeout_ms = 10'000;
    std::uint32_t max_in_flight = 32;
    bool ordered_by_key = false;
    RetryConfig retry;
    std::string dead_letter;  // a queue; empty: none
    // Of a sink that writes to a destination.
    SinkSettings settings;
    std::vector<SinkHeader> secrets;  // those of the settings that the file names
    std::uint32_t connections = 1;    // of each node
    bool keep_original = false;

    // The age at which a delivery gives way in a full outbox. 0: its age ends it in any case.
    [[nodiscard]] std::uint32_t gives_way_after_s() const {
        return retry.age_is_written || !dead_letter.empty() ? 0 : retry.max_age_s;
    }
};

// Null: it does not write to a destination.
[[nodiscard]] const SinkKind* kind_of(ActionKind type);
[[nodiscard]] ActionKind type_of(const SinkKind& kind);

// A setting without a value is left out. One that is written as null has its default, which is 0 or
// empty for all but the visibility timeout.
struct QueueConfig {
    std::string name;
    std::optional<std::uint32_t> visibility_timeout_s;
    std::optional<std::uint32_t> retention_s;
    std::optional<std::uint64_t> max_messages;
    std::optional<std::uint64_t> max_bytes;
    std::optional<std::string> dead_letter;          // a queue
    std::optional<std::uint32_t> max_receive_count;  // then to dead_letter
};

struct StreamConfig {
    std::string name;
    streaming::Settings settings;
    std::uint32_t left_out = 0;  // as in streaming::Declare
};

// What can be told of a rule without running it.
struct ActionInfo {
    ActionKind kind = ActionKind::kQueue;
    std::string target;  // queue, topic template, or sink
};
// Of a rule with memory.
struct StateInfo {
    std::uint64_t grouping = 0;
    std::string key;  // its expressions
    bool key_is_of_one_client = false;
    std::vector<std::pair<std::uint64_t, SetMs>> cells;  // with their periods
    keyed::RuleStateLimits budget;
};
struct RuleInfo {
    std::string id;
    std::string description;
    bool enabled = true;
    std::string sql;  // as print() writes it
    std::vector<std::string> sources;
    std::vector<ActionInfo> actions;
    std::vector<ActionInfo> error_actions;
    std::size_t tests = 0;
    Diagnostic where_defined;  // message empty
    std::optional<StateInfo> state;
};
struct DecoderInfo {
    std::string product;
    std::string decoder;
};

struct RuleSetImpl;

class RuleSet {
public:
    // Effect: reads, checks and compiles all files as one set. A file is one object or an array of
    // objects: rules, sinks, queues, tables, schemas, products. Errors: everything found wrong, in
    // the order of the files, at most kDiagnosticsMax; then nothing is made.
    [[nodiscard]] static tl::expected<std::shared_ptr<const RuleSet>, std::vector<Diagnostic>>
    compile(std::span<const SourceFile> files);
    // The same for files that somebody checks or applies. It also refuses the mistakes that an
    // earlier version took. In a set that a hub already has, those fail only their own rule.
    [[nodiscard]] static tl::expected<std::shared_ptr<const RuleSet>, std::vector<Diagnostic>>
    compile_new(std::span<const SourceFile> files);

    explicit RuleSet(std::unique_ptr<const RuleSetImpl> impl);
    ~RuleSet();
    RuleSet(const RuleSet&) = delete;
    RuleSet& operator=(const RuleSet&) = delete;

    // A hash of the texts in the order of their paths: equal texts, equal version. Never 0.
    [[nodiscard]] std::uint64_t version() const;
    // In the order of files and of rules in a file; Output::rule is an index into it.
    [[nodiscard]] std::span<const RuleInfo> rules() const;
    [[nodiscard]] std::span<const SinkConfig> sinks() const;
    // The declared ones; an action may name others, which have the defaults.
    [[nodiscard]] std::span<const QueueConfig> queues() const;
    [[nodiscard]] std::span<const StreamConfig> streams() const;
    // What is taken and may not be what was meant, rule by rule; at most
    // kDiagnosticsMax.
    [[nodiscard]] std::span<const Diagnostic> warnings() const;
    // Something that a program of this level would refuse. The message names it and says when it
    // can be used.
    [[nodiscard]] std::optional<Diagnostic> novelty(std::uint32_t level) const;
    // A rule has memory, or may ask for a Sparkplug birth.
    [[nodiscard]] bool has_memory() const;
    // An action fills a stream, or one is declared.
    [[nodiscard]] bool has_streams() const;
    // The enabled rule that can go on with this recall. Nothing: there is none of that id, or it
    // has another key or other functions by now.
    [[nodiscard]] std::optional<std::uint32_t> rule_for(const keyed::DeferredRun& recall) const;
    [[nodiscard]] std::vector<DecoderInfo> decoders() const;
    [[nodiscard]] const SinkConfig* find_sink(std::string_view id) const;
    // Where each of sinks() is defined; the messages are empty.
    [[nodiscard]] std::span<const Diagnostic> sink_places() const;
    [[nodiscard]] const QueueConfig* find_queue(std::string_view name) const;
    [[nodiscard]] const StreamConfig* find_stream(std::string_view name) const;

    // True when an enabled rule has a source that matches. Precondition: valid_topic_name(topic).
    [[nodiscard]] bool interested(std::string_view topic) const;

    // The events that enabled rules have among their sources.
    [[nodiscard]] EventMask events() const;
    // Some enabled rule has a source that is no event.
    [[nodiscard]] bool reads_messages() const;

    // Zeroed counters with the shape of this set, one per rule.
    [[nodiscard]] std::vector<RuleCounters> make_counters() const;

    // For the modules of this folder.
    [[nodiscard]] const RuleSetImpl& impl() const { return *impl_; }

private:
    std::unique_ptr<const RuleSetImpl> impl_;
};

}  // namespace causeway::rules
