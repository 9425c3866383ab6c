#include "rules/engine/memory/kept_message.h"

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "rules/engine/memory/kept_message_fields.h"

namespace causeway::rules {

keyed::SavedMessage keep_message(const MessageView& message, bool with_payload) {
    KeptMessage kept;
    kept.view = message;
    kept.view.payload = with_payload ? message.payload : std::string_view();
    kept.view.birth = with_payload ? message.birth : std::nullopt;
    kept.properties.assign(message.properties.user.begin(), message.properties.user.end());
    kept.trail.assign(message.republished.trail.begin(), message.republished.trail.end());
    kept.is_event = message.event != nullptr;
    if (kept.is_event) {
        kept.event = *message.event;
        const auto failures = kept.event.failures.value_or(std::span<const Failure>());
        kept.failures.assign(failures.begin(), failures.end());
    }
    keyed::SavedMessage out{std::string(message.topic), std::string(message.clientid), {}};
    flat::write(kept, out.encoded_for_rules);
    return out;
}

bool read_kept_message(const keyed::SavedMessage& message, KeptMessage& out) {
    ByteReader in(message.encoded_for_rules);
    flat::Reader<flat::Refuse::kNothingMore> reader(in);
    fields(reader, out);
    out.view.topic = message.topic;
    out.view.clientid = message.client_id;
    out.view.trace_id = out.view.id;
    out.view.properties.user = out.properties;
    out.view.republished.trail = out.trail;
    out.view.event = out.is_event ? &out.event : nullptr;
    out.event.failures.reset();
    if (out.event.kind == EventKind::kRuleFailed) {
        out.event.failures = out.failures;
    }
    return !in.failed();
}

}  // namespace causeway::rules
