#include "gateway/admin/tracing/testimony.h"

#include <charconv>

#include "core/base/digits.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"

namespace causeway::tracing {
namespace {

constexpr std::uint8_t kFormat = 1;
constexpr std::size_t kItemsMax = 65'536;
constexpr std::size_t kIdDigits = 16;

std::optional<std::uint64_t> from_digits(std::string_view text) {
    std::uint64_t number = 0;
    const char* end = text.data() + text.size();
    const bool whole =
        text.size() == kIdDigits && std::from_chars(text.data(), end, number, 16).ptr == end;
    return whole ? std::optional(number) : std::nullopt;
}

}  // namespace

void fields(auto& a, flat::Is<Question> auto& v) {
    a.constant("format", kFormat);
    a.fixed("ask", v.ask);
    a.check("known", v.ask <= Ask::kSteps);
    a.varint("limit", v.limit);
    a.fixed("trace", v.filter.trace);
    a.string("client", v.filter.client);
    a.string("topic", v.filter.topic);
    a.list("messages", v.filter.messages, kMessagesOfAnswerMax,
           [&a](auto& id) { a.fixed("", id); });
    a.list("trace ids", v.filter.trace_ids, kMessagesOfAnswerMax,
           [&a](auto& id) { a.string("", id); });
    a.list("cursor", v.cursor, kPlacesMax, [&a](auto& place) {
        a.fixed("ring", place.ring);
        a.varint("number", place.number);
    });
    a.trailing("among traces", !v.filter.among_traces.empty(), [&a, &v] {
        a.list("traces", v.filter.among_traces, kItemsMax, [&a](auto& id) { a.fixed("", id); });
    });
}

void fields(auto& a, flat::Is<Noted> auto& v) {
    auto& step = v.step;
    a.varint("number", v.number);
    a.fixed("at", v.at_us);
    for (auto& byte : step.mark.trace) {
        a.fixed("trace id", byte);
    }
    a.fixed("message", step.mark.message);
    a.fixed("kind", step.kind);
    a.fixed("branch", step.branch);
    a.fixed("outcome", step.outcome);
    a.check("known", step.kind <= trace::StepKind::kAppended &&
                         step.branch <= trace::Branch::kStream &&
                         step.outcome <= trace::Outcome::kFailed);
    a.string("subject", step.subject);
    a.string("detail", step.detail);
    a.varint("set", step.set);
    a.varint("index", step.index);
    a.fixed("qos", step.qos);
    a.boolean("replayed", step.replayed);
    a.when("received", step.kind == trace::StepKind::kReceived, [&a, &step] {
        a.string("topic", step.topic);
        a.fixed("parent", step.parent);
        a.varint("payload bytes", step.payload_bytes);
        a.list("traces", step.wanted, kItemsMax, [&a](auto& id) { a.fixed("", id); });
    });
}

void fields(auto& a, flat::Is<Testimony> auto& v) {
    a.constant("format", kFormat);
    a.fixed("ring", v.ring);
    a.varint("number", v.number);
    a.fixed("now", v.now_us);
    a.fixed("started", v.started_us);
    a.fixed("marking", v.marking_us);
    a.fixed("forgotten", v.forgotten_us);
    a.boolean("more", v.more);
    a.list("hits", v.hits, kMessagesOfAnswerMax, [&a](auto& hit) {
        a.fixed("message", hit.message);
        a.varint("number", hit.number);
        a.fixed("at", hit.at_us);
    });
    a.list("records", v.records, kMessagesOfAnswerMax, [&a](auto& record) {
        a.varint("cut", record.cut);
        a.fixed("forgotten", record.forgotten_us);
        a.list("steps", record.steps, kItemsMax, [&a](auto& noted) { fields(a, noted); });
    });
}

std::string encode(const Question& question) {
    std::string bytes;
    flat::write(question, bytes);
    return bytes;
}

std::string encode(const Testimony& testimony) {
    std::string bytes;
    flat::write(testimony, bytes);
    return bytes;
}

std::optional<Question> decode_question(std::string_view bytes) {
    Question question;
    if (!flat::read<flat::Refuse::kOutOfRange>(bytes, question)) {
        return std::nullopt;
    }
    return question;
}

std::optional<Testimony> decode_testimony(std::string_view bytes) {
    Testimony testimony;
    if (!flat::read<flat::Refuse::kOutOfRange>(bytes, testimony)) {
        return std::nullopt;
    }
    return testimony;
}

std::optional<std::uint64_t> parse_id(std::string_view text) {
    const auto id = from_digits(text);
    return id == 0U ? std::nullopt : id;
}

std::string trace_id_of(const trace::Mark& mark) {
    return {reinterpret_cast<const char*>(mark.trace.data()), mark.trace.size()};
}

std::string cursor_text(const Cursor& cursor) {
    std::string text;
    for (const Place& place : cursor) {
        text.append(hex_of(place.ring)).append(hex_of(place.number));
    }
    return text;
}

std::optional<Cursor> parse_cursor(std::string_view text) {
    Cursor cursor;
    for (; !text.empty(); text.remove_prefix(2 * kIdDigits)) {
        const auto ring = from_digits(text.substr(0, kIdDigits));
        const auto number = ring ? from_digits(text.substr(kIdDigits, kIdDigits)) : std::nullopt;
        if (!number || cursor.size() == kPlacesMax) {
            return std::nullopt;
        }
        cursor.push_back({*ring, *number});
    }
    return cursor;
}

}  // namespace causeway::tracing
