// From the configuration of a sink, as the rule set has it, to its policy and its Sink.
#include <algorithm>
#include <utility>

#include "core/io/text_file.h"
#include "rules/runner/runner.h"
#include "rules/runner/sink_budget.h"
#include "rules/sink/console_sink.h"
#include "rules/sink/file_sink.h"
#include "rules/sink/http_sink.h"

namespace causeway::rules {
namespace {

// Deliveries held for batches: beyond max_in_flight they only wait in memory.
constexpr std::uint32_t kBatchedInFlightMax = 4'096;
constexpr std::uint32_t kNextBatchBytesMax = 1U << 20U;
constexpr std::size_t kPemBytesMax = 4U << 20U;

}  // namespace

SecretSource source_of(const SecretText& text) {
    switch (text.from) {
        case SecretText::From::kEnv:
            return {SecretSource::From::kEnv, text.text};
        case SecretText::From::kFile:
            return {SecretSource::From::kFile, text.text};
        case SecretText::From::kText:
            break;
    }
    return {SecretSource::From::kText, text.text};
}

SinkPolicy policy_of(const SinkConfig& config, bool parks) {
    SinkPolicy policy;
    // The limit counts requests, and a batch is one.
    policy.max_in_flight =
        std::min<std::uint32_t>(config.max_in_flight * config.batch.items_max,
                                std::max<std::uint32_t>(config.max_in_flight, kBatchedInFlightMax));
    if (kind_of(config.type) != nullptr) {
        // One batch is written while the next waits, unless batches are large.
        policy.in_order = true;
        policy.max_in_flight =
            config.batch.items_max + std::min(config.batch.items_max, 2 * kBatchedInFlightMax);
        policy.bytes_in_flight_max =
            config.batch.bytes_max + std::min(config.batch.bytes_max, kNextBatchBytesMax);
    }
    policy.ordered_by_key = config.ordered_by_key;
    policy.backoff_initial_ms = config.retry.initial_ms;
    policy.backoff_max_ms = config.retry.max_ms;
    policy.attempts_max = config.retry.max_attempts;
    policy.parks = parks;
    policy.age_is_written = config.retry.age_is_written;
    const bool gives_way = parks && config.gives_way_after_s() != 0;  // Apply sees to that.
    policy.age_max_ms = gives_way ? 0 : std::uint64_t{config.retry.max_age_s} * 1000;
    policy.dead_letter = config.dead_letter;
    policy.by_evidence = config.dead_letter.empty() && config.retry.max_attempts == 0;
    const BreakerConfig& breaker = config.breaker;
    policy.breaker.failures = breaker.failures;
    policy.breaker.open_initial_ms =
        breaker.open_ms != 0 ? breaker.open_ms : config.retry.initial_ms;
    policy.breaker.open_max_ms =
        breaker.open_max_ms != 0 ? breaker.open_max_ms : config.retry.max_ms;
    return policy;
}

namespace {

HttpSinkOptions http_options(const SinkConfig& config, const HttpSinkDefaults& defaults) {
    HttpSinkOptions options;
    options.url = source_of(config.url);
    options.method = config.method;
    for (const SinkHeader& header : config.headers) {
        options.headers.push_back({header.name, source_of(header.value)});
    }
    options.timeout_ms = config.timeout_ms;
    options.connections_max = config.max_in_flight;
    options.ca_file = config.tls.ca_file.empty() ? defaults.ca_file : config.tls.ca_file;
    options.cert_file = config.tls.cert_file;
    options.key_file = config.tls.key_file;
    options.verify_tls = config.tls.verify;
    options.gzip = config.gzip;
    if (!config.signature.key.text.empty()) {
        options.signature.header = config.signature.header;
        options.signature.digest = config.signature.algorithm == "sha1" ? SignatureDigest::kSha1
                                   : config.signature.algorithm == "sha512"
                                       ? SignatureDigest::kSha512
                                       : SignatureDigest::kSha256;
        options.signature.key = source_of(config.signature.key);
    }
    options.batch = {config.batch.items_max, config.batch.wait_ms, config.batch.bytes_max};
    options.retry = {config.retry.statuses, config.retry.retry_after_max_ms};
    options.user_agent = defaults.user_agent;
    return options;
}

}  // namespace

Result<DestinationOptions> destination_options(const SinkConfig& config, const std::string& node) {
    const TlsConfig& tls = config.tls;
    DestinationOptions options{
        .sink = config.id,
        .kind = std::string(name(config.type)),
        .node = node,
        .settings = config.settings,
        .secrets = {},
        .tls = {tls.given, tls.ca_file, tls.cert_file, tls.key_file, tls.verify},
        .timeout_ms = config.timeout_ms,
        .items_max = config.batch.items_max,
        .bytes_max = config.batch.bytes_max,
        .wait_ms = config.batch.wait_ms,
        .keeps_refused = !config.dead_letter.empty(),
        .per_s_max = config.settings.number("max_per_s"),
        .files_max = files_of_connection(config.type)};
    for (const auto& [key, named] : config.secrets) {
        auto value = resolve(source_of(named));
        if (!value) {
            return fail(key + ": " + value.error().message);
        }
        options.secrets.push_back(*value);
        options.settings.values[key] = std::move(*value);
    }
    for (const std::string* file : {&tls.ca_file, &tls.cert_file, &tls.key_file}) {
        if (const auto text = file->empty() ? "" : io::read_text(*file, kPemBytesMax); !text) {
            return fail("tls: " + text.error().message);
        }
    }
    return options;
}

MakeSink all_sinks(io::Loop& loop, HttpSinkDefaults defaults, ConsoleWrite console,
                   Destinations destinations) {
    auto write = std::make_shared<ConsoleWrite>(std::move(console));
    return [&loop, defaults = std::move(defaults), to = std::move(destinations),
            write = std::move(write)](const SinkConfig& config) -> Result<std::unique_ptr<Sink>> {
        if (kind_of(config.type) != nullptr) {
            auto options = destination_options(config, to.node);
            if (!options || to.pool == nullptr) {
                return fail(options ? "there are no destinations here" : options.error().message);
            }
            options->connection = static_cast<std::uint32_t>(to.set.value() % config.connections);
            options->node_number = to.node_number;
            options->keeps_refused = options->keeps_refused || to.parks;
            return to.pool->sink_for(loop, *options);
        }
        if (config.type == ActionKind::kConsole) {
            return std::unique_ptr<Sink>(std::make_unique<ConsoleSink>(
                loop, [write](std::string_view line) { (*write)(line); }));
        }
        if (config.type == ActionKind::kFile) {
            auto sink = FileSink::make(
                loop, {config.file.path, config.file.rotate_bytes, config.file.keep});
            return sink ? Result<std::unique_ptr<Sink>>(std::move(*sink))
                        : fail(sink.error().message);
        }
        auto sink = HttpSink::make(loop, http_options(config, defaults));
        return sink ? Result<std::unique_ptr<Sink>>(std::move(*sink)) : fail(sink.error().message);
    };
}

}  // namespace causeway::rules
