#include "gateway/admin/tracing/otlp.h"

#include <algorithm>

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include "core/base/digits.h"
#include "core/base/hash.h"
#include "gateway/admin/tracing/story_text.h"
#include "gateway/http/fast_json.h"

namespace causeway::tracing {
namespace {

void put_attribute(std::string_view key, std::string_view text, std::string& out) {
    if (!text.empty()) {
        api::put_comma(out);
        api::put_utf8(R"({"key":)", key, out);
        api::put_text(R"(,"value":{"stringValue":)", text, out);
        out += "}}";
    }
}

void put_attribute(std::string_view key, std::uint64_t number, std::string& out) {
    api::put_comma(out);
    api::put_utf8(R"({"key":)", key, out);
    absl::StrAppend(&out, R"(,"value":{"intValue":")", number, R"("}})");
}

// An old and a new leader that both export a step give it the same id.
std::uint64_t span_id_of(const Story& story, const Event& event) {
    std::string name = identity_of(event.step);
    if (is_of_replicas(event.step) && event.step.kind != trace::StepKind::kDurable) {
        absl::StrAppend(&name, " ",
                        std::count_if(story.events.data(), &event, [&event](const Event& other) {
                            return other.step.kind == event.step.kind &&
                                   other.step.subject == event.step.subject &&
                                   identity_of(other.step) == identity_of(event.step);
                        }));
    } else {
        absl::StrAppend(&name, " ", event.seen.front().node, " ", event.seen.front().number);
    }
    return hash64(name, event.step.mark.message) | 1U;
}

void put_times(std::int64_t from_us, std::int64_t to_us, std::string& out) {
    absl::StrAppend(&out, R"(,"startTimeUnixNano":")", from_us, R"(000","endTimeUnixNano":")",
                    to_us, R"(000")");
}

void put_status(const trace::Step& step, std::string& out) {
    if (step.outcome == trace::Outcome::kFailed) {
        api::put_text(R"(,"status":{"code":2,"message":)", step.detail, out);
        out += "}";
    }
}

void put_message_span(const Story& story, const Event& received, std::string& out) {
    const trace::Step& step = received.step;
    const Event* answered = story.first(trace::StepKind::kAnswered);
    api::put_utf8(R"(,"name":"publish","kind":2,"spanId":)", hex_of(step.mark.message), out);
    if (step.parent != 0) {
        api::put_utf8(R"(,"parentSpanId":)", hex_of(step.parent), out);
    }
    put_times(received.at_us, answered == nullptr ? story.ended_us : answered->at_us, out);
    put_status(answered == nullptr ? step : answered->step, out);
    out += R"(,"attributes":[)";
    put_attribute("messaging.system", "mqtt", out);
    put_attribute("messaging.destination.name", step.topic, out);
    put_attribute("messaging.client.id", step.subject, out);
    put_attribute("messaging.message.body.size", step.payload_bytes, out);
    put_attribute("causeway.qos", step.qos, out);
    put_attribute("causeway.detail", step.detail, out);
    out += "]";
}

void put_step_span(const Story& story, const Event& event, std::string& out) {
    const trace::Step& step = event.step;
    api::put_utf8(R"(,"name":)", name_of(step.kind), out);
    api::put_utf8(R"(,"kind":1,"spanId":)", hex_of(span_id_of(story, event)), out);
    api::put_utf8(R"(,"parentSpanId":)", hex_of(step.mark.message), out);
    put_times(event.at_us - story.delay_us(event), event.at_us, out);
    put_status(step, out);
    out += R"(,"attributes":[)";
    put_attribute("causeway.outcome", name_of(step.outcome), out);
    put_attribute("causeway.branch", name_of(step.branch), out);
    put_attribute("causeway.subject", step.subject, out);
    put_attribute("causeway.detail", step.detail, out);
    if (step.index != 0) {
        put_attribute("causeway.set", step.set, out);
        put_attribute("causeway.index", step.index, out);
    }
    out += "]";
}

}  // namespace

void Spans::add(const Story& story, const Event& event) {
    std::string& out = by_node_[event.seen.front().node];
    api::put_utf8(out.empty() ? R"({"traceId":)" : R"(,{"traceId":)",
                  absl::BytesToHexString(trace_id_of(story.mark())), out);
    if (event.step.kind == trace::StepKind::kReceived) {
        put_message_span(story, event, out);
    } else {
        put_step_span(story, event, out);
    }
    out += "}";
    ++count_;
}

std::string Spans::body() const {
    std::string out = R"({"resourceSpans":[)";
    for (const auto& [node, spans] : by_node_) {
        api::put_comma(out);
        out += R"({"resource":{"attributes":[)";
        put_attribute("service.name", "causeway", out);
        put_attribute("service.instance.id", node, out);
        absl::StrAppend(&out, R"(]},"scopeSpans":[{"scope":{"name":"causeway"},"spans":[)", spans,
                        "]}]}");
    }
    return out + "]}\n";
}

}  // namespace causeway::tracing
