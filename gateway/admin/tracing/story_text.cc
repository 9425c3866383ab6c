#include "gateway/admin/tracing/story_text.h"

#include <array>

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include "core/base/digits.h"
#include "gateway/admin/tracing/verdict.h"
#include "gateway/http/fast_json.h"

namespace causeway::tracing {
namespace {

struct StepWords {
    const char* name;
    const char* phrase;
};

constexpr auto kStepWords = std::to_array<StepWords>({
    {"received", "received"},
    {"permission", "permission"},
    {"rule", "rule"},
    {"proposed", "proposed"},
    {"durable", "durable"},
    {"applied", "applied"},
    {"answered", "answered"},
    {"forwarded", "forwarded to set"},
    {"retained", "retained at"},
    {"republished", "republished to"},
    {"stored", "stored in the inbox"},
    {"delivered", "delivered"},
    {"acknowledged", "acknowledged"},
    {"queued", "queued"},
    {"queue_received", "received by a consumer"},
    {"queue_released", "released"},
    {"queue_acknowledged", "acknowledged"},
    {"sink_queued", "stored in the outbox"},
    {"sink_attempt", "called"},
    {"expired", "expired"},
    {"dropped", "dropped"},
    {"dead_lettered", "dead-lettered"},
    {"appended", "appended"},
});
static_assert(kStepWords.size() == static_cast<std::size_t>(trace::StepKind::kAppended) + 1);

std::string phrase_of(const trace::Step& step) {
    using enum trace::StepKind;
    const auto by_outcome = [&step](const char* ok, const char* skipped, const char* failed) {
        return std::array{ok, skipped, failed}.at(static_cast<std::size_t>(step.outcome));
    };
    const char* phrase = kStepWords.at(static_cast<std::size_t>(step.kind)).phrase;
    if (step.kind == kForwarded && step.branch == trace::Branch::kStream) {
        return "forwarded";
    }
    switch (step.kind) {
        case kPermission:
            return by_outcome("permitted", "permitted", "not permitted");
        case kRule:
            return absl::StrCat("rule ", step.subject,
                                by_outcome(" fired", " did not fire", " failed"));
        case kProposed:
            return absl::StrCat("proposed as entry ", step.index, " of set ", step.set);
        case kDurable:
        case kApplied:
            return absl::StrCat(by_outcome(phrase, phrase, "refused"),
                                step.index == 0 ? "" : absl::StrCat(" in set ", step.set));
        case kAnswered:
            return by_outcome("acknowledged to the publisher", "not answered",
                              "refused to the publisher");
        case kForwarded:
        case kRetained:
        case kRepublished:
            return absl::StrCat(by_outcome("", "not ", "not "), phrase, " ", step.subject);
        case kQueued:
            return by_outcome(phrase, "not queued", "not queued");
        default:
            return phrase;
    }
}

void put_event(const Story& story, const Event& event, std::string& out) {
    const trace::Step& step = event.step;
    api::put_comma(out);
    api::put_utf8(R"({"step":)", name_of(step.kind), out);
    api::put_utf8(R"(,"outcome":)", name_of(step.outcome), out);
    api::put_utf8(R"(,"branch":)", name_of(step.branch), out);
    api::put_text(R"(,"subject":)", step.subject, out);
    api::put_text(R"(,"detail":)", step.detail, out);
    api::put_text(R"(,"text":)",
                  absl::StrCat(phrase_of(step), step.detail.empty() ? "" : ": ", step.detail), out);
    absl::StrAppend(&out, R"(,"set":)", step.index == 0 ? 0 : step.set, R"(,"index":)", step.index,
                    R"(,"after_us":)", event.at_us - story.began_us, R"(,"delay_us":)",
                    story.delay_us(event), R"(,"cause":)",
                    event.cause ? std::to_string(*event.cause) : "null",
                    step.replayed ? R"(,"replayed":true)" : "", R"(,"nodes":[)");
    for (const Sighting& seen : event.seen) {
        api::put_comma(out);
        api::put_text(R"({"node":)", seen.node, out);
        absl::StrAppend(&out, R"(,"after_us":)", seen.at_us - story.began_us,
                        seen.replayed ? R"(,"replayed":true})" : "}");
    }
    out += "]}";
}

void put_beginning(const trace::Step& step, std::string& out) {
    if (step.parent != 0) {
        api::put_utf8(R"(,"parent_id":)", hex_of(step.parent), out);
    }
    api::put_text(R"(,"client":)", step.subject, out);
    api::put_text(R"(,"topic":)", step.topic, out);
    api::put_number(R"(,"qos":)", step.qos, out);
    api::put_number(R"(,"payload_bytes":)", step.payload_bytes, out);
    out += R"(,"traces":[)";
    for (const std::uint64_t id : step.wanted) {
        api::put_comma(out);
        api::put_utf8("", hex_of(id), out);
    }
    out += "]";
}

}  // namespace

std::string_view name_of(trace::StepKind kind) {
    return kStepWords.at(static_cast<std::size_t>(kind)).name;
}

std::string_view name_of(trace::Branch branch) {
    constexpr std::array kNames{"", "subscriber", "queue", "sink", "stream"};
    return kNames.at(static_cast<std::size_t>(branch));
}

std::string_view name_of(trace::Outcome outcome) {
    return std::array{"ok", "skipped", "failed"}.at(static_cast<std::size_t>(outcome));
}

std::string identity_of(const trace::Step& step) {
    return absl::StrCat(step.set, " ", step.index, " ", static_cast<int>(step.kind), " ",
                        static_cast<int>(step.branch), " ", step.subject.size(), " ", step.subject,
                        step.detail);
}

std::string delay_text(std::int64_t delay_us) {
    const bool seconds = delay_us >= 1'000'000;
    const std::int64_t hundredths = delay_us / (seconds ? 10'000 : 10);
    return absl::StrCat(hundredths / 100, ".", absl::Dec(hundredths % 100, absl::kZeroPad2),
                        seconds ? " s" : " ms");
}

void put_story(const Story& story, std::string& out) {
    api::put_utf8(R"({"id":)", hex_of(story.mark().message), out);
    api::put_utf8(R"(,"trace_id":)", absl::BytesToHexString(trace_id_of(story.mark())), out);
    if (const Event* received = story.first(trace::StepKind::kReceived)) {
        put_beginning(received->step, out);
    }
    absl::StrAppend(&out, R"(,"at_ms":)", story.began_us / 1000, R"(,"duration_us":)",
                    story.ended_us - story.began_us);
    const Verdict verdict = judge(story);
    api::put_utf8(R"(,"answer":)", verdict.answer, out);
    api::put_utf8(R"(,"state":)", verdict.state, out);
    api::put_text(R"(,"verdict":)", verdict.text, out);
    out += R"(,"steps":[)";
    for (const Event& event : story.events) {
        put_event(story, event, out);
    }
    out += R"(],"gaps":)";
    put_gaps(story.gaps, out);
    out += R"(,"notes":[)";
    for (const std::string& note : story.notes) {
        api::put_comma(out);
        api::put_text("", note, out);
    }
    out += "]}";
}

void put_gaps(const std::vector<Gap>& gaps, std::string& out) {
    out += "[";
    for (const Gap& gap : gaps) {
        api::put_comma(out);
        api::put_text(R"({"node":)", gap.node, out);
        api::put_utf8(R"(,"why":)", gap.why, out);
        api::put_text(R"(,"text":)", gap.text, out);
        out += "}";
    }
    out += "]";
}

}  // namespace causeway::tracing
