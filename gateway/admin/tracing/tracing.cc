#include "gateway/admin/tracing/tracing.h"

#include <absl/strings/str_cat.h>

#include "gateway/admin/tracing/descriptions.h"
#include "gateway/admin/tracing/exporter.h"
#include "gateway/admin/tracing/messages_api.h"
#include "gateway/http/routes.h"

namespace causeway::tracing {

Tracing::Tracing(const Options& options, const Parts& parts)
    : ring_(parts.ring),
      traces_(std::make_unique<TracesApi>(parts.loop, parts.node, parts.ring, options)),
      messages_(std::make_unique<MessagesApi>(parts.questions, parts.ring, *traces_)) {
    if (!options.otlp_url.empty()) {
        exporter_ = std::make_unique<Exporter>(parts.loop, parts.ring, options,
                                               parts.questions.node_name(), parts.warn);
    }
    using api::by, api::kReader;
    constexpr api::Right kSteer = api::changes(api::Area::kDevices);
    const api::Handler tell = by(messages_.get(), &MessagesApi::handle);
    // clang-format off
    parts.routes.describe(kTraceDescriptions);
    parts.routes.add("reference/monitoring-api.md", {
        {"GET /v1/traces?limit", kReader, by(traces_.get(), &TracesApi::list), "List traces",
         "{traces!:[{id!}]}"},
        {"POST /v1/traces", kSteer, by(traces_.get(), &TracesApi::begin), "Start a trace", "{id!}",
         "{client topic one_in:1..1000000000 for_s:1..604800}"},
        {"GET /v1/traces/{id}", kReader, by(traces_.get(), &TracesApi::show_or_stop),
         "Show a trace", "{id! running!:bool}"},
        {"DELETE /v1/traces/{id}", kSteer, by(traces_.get(), &TracesApi::show_or_stop),
         "Stop a trace", "{id!}"},
        {"GET /v1/traces/messages?trace client topic message after changed limit:1..200 "
         "format:json|jsonl|otlp gaps_since_ms:int", kReader, tell, "List stories",
         "{messages:[{id! client topic state verdict steps:[{}]}]}"},
        {"GET /v1/traces/messages/{id}?format:json|jsonl|otlp", kReader, tell, "Tell a story",
         "{id client topic state verdict steps:[{}]}"},
    });
    // clang-format on
}

Tracing::~Tracing() = default;

std::string Tracing::metrics() const {
    std::string text;
    const auto add = [&text](const std::string& name, std::uint64_t value, const char* help) {
        absl::StrAppend(&text, "# HELP ", name, " ", help, "\n# TYPE ", name,
                        name.ends_with("_total") ? " counter\n" : " gauge\n", name, " ", value,
                        "\n");
    };
    const RingCounts ring = ring_.counts();
    const ExportCounts spans = exporter_ ? exporter_->counts() : ExportCounts{};
    add("causeway_traces_running", traces_->running(), "Traces that are running");
    add("causeway_trace_messages_total", ring.messages, "Messages that this node began to trace");
    add("causeway_trace_passed_over_total", ring.passed_over,
        "Messages that were not traced because of trace.messages_per_s_max");
    add("causeway_trace_ring_bytes", ring.bytes, "The memory of the steps that are kept");
    add("causeway_trace_steps_total", ring.steps, "Steps of traced messages that were recorded");
    add("causeway_trace_steps_lost_total", ring.overwritten + ring.cut,
        "Steps that made way for newer ones");
    add("causeway_trace_spans_exported_total", spans.exported, "Spans that the collector took");
    add("causeway_trace_spans_dropped_total", spans.rejected + ring.unexported,
        "Spans that the collector rejected, or that made way while they waited for it");
    add("causeway_trace_export_failures_total", spans.failures,
        "Requests to the collector that failed");
    return text;
}

}  // namespace causeway::tracing
