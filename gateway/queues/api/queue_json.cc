#include "gateway/queues/api/queue_json.h"

#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include <absl/strings/numbers.h>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/message/body.h"
#include "core/trace/context.h"
#include "gateway/queues/client/message_parts.h"

namespace causeway::api {
namespace {

constexpr std::size_t kMessageAttributesMax = 32;
constexpr std::size_t kFilterTextBytesMax = 1'024;
constexpr std::string_view kAttributeOfSqs = "AWS.";

void put_base64(std::string_view before, std::string_view bytes, std::string& out) {
    put_utf8(before, to_base64(bytes), out);
}

void put_unless_empty(std::string_view before, std::string_view text, std::string& out) {
    if (!text.empty()) {
        put_text(before, text, out);
    }
}

std::string_view word_at(auto value, std::initializer_list<std::string_view> words) {
    const auto index = static_cast<std::size_t>(value);
    return index < words.size() ? words.begin()[index] : "unknown";
}

void read_attribute(JsonFields all, const JsonView& member, std::string& out) {
    if (member.key.starts_with(kAttributeOfSqs)) {
        all.refuse(member.key, "needs another name: AWS. is reserved for the protocol of SQS");
    }
    if (member.kind != JsonView::Kind::kObject) {
        mq::append(mq::Attribute{member.key, "String", all.text(member.key)}, out);
        return;
    }
    JsonFields typed = all.inner(member.key);
    typed.only({"type", "value"}).require("value");
    const std::string_view type = typed.text("type", mq::kIdBytesMax);
    const std::string_view base = type.substr(0, type.find('.'));
    const std::string value =
        base == "Binary" ? typed.base64("value") : std::string(typed.text("value"));
    if (base != "String" && base != "Number" && base != "Binary") {
        typed.refuse("type", "must be String, Number or Binary, perhaps with a dot and a word");
    } else if (double read = 0;
               base == "Number" && !(absl::SimpleAtod(value, &read) && std::isfinite(read))) {
        typed.refuse("value", "must be a decimal number in a string");
    }
    mq::append(mq::Attribute{member.key, type, value}, out);
}

void put_attributes(std::string_view attributes, std::string& out) {
    bool any = false;
    mq::Attribute one;
    for (ByteReader in(attributes); mq::next_attribute(in, one);) {
        if (one.name.starts_with(kAttributeOfSqs)) {
            continue;
        }
        put_text(std::exchange(any, true) ? "," : R"(,"attributes":{)", one.name, out);
        if (one.type == "String") {
            put_text(":", one.value, out);
            continue;
        }
        put_text(R"(:{"type":)", one.type, out);
        (one.type.starts_with("Binary") ? put_base64 : put_text)(R"(,"value":)", one.value, out);
        out.push_back('}');
    }
    out.append(any ? "}" : "");
}

void put_attempts(std::string_view attempts, std::string& out) {
    out.append(R"(,"attempts":[)");
    for (const mq::Attempt& attempt : mq::attempts_of(attempts)) {
        put_comma(out);
        put_number(R"({"received_at_ms":)", attempt.received_at, out);
        put_number(R"(,"ended_at_ms":)", attempt.ended_at, out);
        put_utf8(R"(,"end":)",
                 word_at(attempt.end, {"timed_out", "released", "retried", "rejected"}), out);
        put_unless_empty(R"(,"consumer":)", attempt.consumer, out);
        put_unless_empty(R"(,"note":)", attempt.note, out);
        out.push_back('}');
    }
    out.push_back(']');
}

// A uid of 0 is none.
void put_ids(GroupId set, std::uint64_t n, std::uint64_t uid, std::string& out) {
    put_number(R"({"id":)", n, out);
    put_number(R"(,"set":)", set.value(), out);
    if (uid != 0) {
        put_utf8(R"(,"uid":)", hex_of(uid), out);
    }
}

}  // namespace

std::string_view MessageReader::keep(std::string bytes) {
    return bytes.empty() ? std::string_view() : kept_.emplace_front(std::move(bytes));
}

mq::Message MessageReader::read(JsonFields& fields) {
    const std::array<std::string_view, 8> keys = {"payload",    "encoding",  "key",
                                                  "delay_s",    "tags",      "deduplication_id",
                                                  "attributes", further_key_};
    fields.only_of({keys.data(), keys.size() - (further_key_.empty() ? 1 : 0)}).require("payload");
    mq::Message message;
    if (fields.find("encoding") == nullptr || fields.text("encoding") == "utf8") {
        message.body = keep(make_body({}, fields.text("payload")));
    } else if (fields.text("encoding") == "base64") {
        message.body = keep(make_body({}, fields.base64("payload")));
    } else {
        fields.refuse("encoding", "must be utf8 or base64");
    }
    message.key = fields.text("key");
    message.delay_s = fields.number("delay_s", 0, kQueueDelayMaxS);
    message.deduplication_id = fields.text("deduplication_id", mq::kIdBytesMax);
    message.topic = fields.text("routing_key", mq::kIdBytesMax);
    std::string tags;
    for (const std::string_view tag : fields.texts("tags", mq::kTagsMax, mq::kIdBytesMax)) {
        if (!mq::has_tag(tags, tag)) {
            ByteWriter(tags).string(tag);
        }
    }
    message.tags = keep(std::move(tags));
    std::string attributes;
    for (const JsonView& member : fields.members("attributes", kMessageAttributesMax)) {
        read_attribute(fields.inner("attributes"), member, attributes);
    }
    message.attributes = keep(std::move(attributes));
    return message;
}

MessageReader::Batch MessageReader::read_batch(JsonFields& body) {
    if (!body.names("messages")) {
        return {true, {read(body)}, {std::string()}};
    }
    const auto entries = body.only({"messages"}).list("messages", 1, mq::kBatchMax);
    Batch batch;
    batch.problems.resize(entries.size());
    batch.messages.reserve(entries.size());
    for (std::size_t i = 0; i < entries.size(); ++i) {
        JsonFields fields(entries[i], item_place("messages", i), batch.problems[i]);
        if (const mq::Message message = read(fields); !fields.failed()) {
            batch.messages.push_back(message);
        }
    }
    return batch;
}

void MessageReader::deduplicate_by_content(mq::Message& message) {
    if (message.deduplication_id.empty()) {
        message.deduplication_id =
            keep(to_hex(crypto::sha256(causeway::parse_body(message.body).payload)));
    }
}

void put_message(GroupId set, const mq::Held& held, std::string& out) {
    const mq::Message& message = held.message;
    put_ids(set, held.n, message.uid, out);
    if (held.lease != 0) {
        put_utf8(R"(,"receipt":)", queues::receipt_text(set, held), out);
    } else {
        put_utf8(R"(,"state":)",
                 word_at(held.standing, {"ready", "leased", "delayed", "behind", "kept"}), out);
    }
    if (const auto payload = causeway::parse_body(message.body).payload; is_text(payload)) {
        put_utf8(R"(,"encoding":"utf8","payload":)", payload, out);
    } else {
        put_base64(R"(,"encoding":"base64","payload":)", payload, out);
    }
    put_number(R"(,"receive_count":)", held.receive_count, out);
    put_number(R"(,"sent_at_ms":)", held.sent_at, out);
    put_number(R"(,"first_received_at_ms":)", held.first_received_at, out);
    put_number(R"(,"visible_at_ms":)", held.visible_at, out);
    if (message.first_sent_at != held.sent_at || !message.source.empty()) {
        put_number(R"(,"first_sent_at_ms":)", message.first_sent_at, out);
    }
    put_unless_empty(R"(,"key":)", message.key, out);
    put_unless_empty(R"(,"deduplication_id":)", message.deduplication_id, out);
    put_unless_empty(R"(,"topic":)", message.topic, out);
    put_unless_empty(R"(,"clientid":)", message.client_id, out);
    put_unless_empty(R"(,"reason":)", message.reason, out);
    put_unless_empty(R"(,"source":)", message.source, out);
    if (!message.tags.empty()) {
        out.append(R"(,"tags":[)");
        for (ByteReader in(message.tags); !in.at_end() && !in.failed();) {
            put_comma(out);
            put_text("", in.string(), out);
        }
        out.push_back(']');
    }
    put_attributes(message.attributes, out);
    if (!message.body.starts_with('\0')) {  // it has a mark or properties
        const trace::Context context = trace::onward_context(message.body);
        put_unless_empty(R"(,"traceparent":)", context.parent, out);
        put_unless_empty(R"(,"tracestate":)", context.state, out);
    }
    if (!message.attempts.empty()) {
        put_attempts(message.attempts, out);
    }
    out.push_back('}');
}

void put_sent(GroupId set, const mq::Outcome& outcome, std::string& out) {
    put_ids(set, outcome.n, outcome.uid, out);
    out.append(outcome.duplicate ? R"(,"duplicate":true})" : R"(,"duplicate":false})");
}

void put_all_sent(GroupId set, std::span<const mq::Outcome> outcomes, std::string& out) {
    out.push_back('[');
    for (const mq::Outcome& outcome : outcomes) {
        put_comma(out);
        put_sent(set, outcome, out);
    }
    out.push_back(']');
}

void put_transaction(const mq::Transaction& transaction, std::string& out) {
    put_text(R"({"id":)", transaction.id, out);
    put_utf8(R"(,"state":)",
             word_at(transaction.decision, {"prepared", "committed", "rolled_back"}), out);
    if (transaction.decision == mq::Decision::kPrepared) {
        put_number(R"(,"prepared_at_ms":)", transaction.prepared_at, out);
        put_number(R"(,"check_at_ms":)", transaction.check_at, out);
        put_number(R"(,"checks":)", transaction.checks, out);
        put_number(R"(,"messages":)", transaction.messages, out);
        put_number(R"(,"bytes":)", transaction.bytes, out);
        put_text(R"(,"key":)", transaction.key, out);
    }
    out.push_back('}');
}

std::vector<std::uint64_t> dotted_numbers(std::string_view text, std::size_t count) {
    std::vector<std::uint64_t> numbers(count);
    for (std::size_t i = 0; i < count; ++i) {
        const auto read = std::from_chars(text.data(), text.data() + text.size(), numbers[i]);
        text.remove_prefix(read.ptr - text.data());
        if (read.ec != std::errc{} || !(i + 1 == count ? text.empty() : text.starts_with('.'))) {
            return {};
        }
        text.remove_prefix(text.empty() ? 0 : 1);
    }
    return numbers;
}

mq::Filter read_filter(JsonFields& fields, std::uint64_t now_ms) {
    mq::Filter filter;
    filter.sent_from = fields.time("from", now_ms).at_ms;
    filter.sent_before = fields.time("before", now_ms).at_ms;
    filter.key = fields.text("key", kFilterTextBytesMax);
    filter.tag = fields.text("tag", kFilterTextBytesMax);
    filter.reason = fields.text("reason", kFilterTextBytesMax);
    filter.source = fields.text("source", kFilterTextBytesMax);
    return filter;
}

GroupId read_message_id(JsonFields& fields, const std::vector<GroupId>& sets, mq::Filter& filter) {
    const JsonView* id = fields.find("id");
    if (id == nullptr) {
        return {};
    }
    const auto numbers = dotted_numbers(id->text, 2);
    for (const GroupId set : sets) {
        if (!numbers.empty() && numbers[0] == set.value() && numbers[1] != 0) {
            filter.n = numbers[1];
            return set;
        }
    }
    fields.refuse("id", "must be the set and the id of a message, in a string such as \"1.42\"");
    return {};
}

}  // namespace causeway::api
