#include "gateway/access/history/lasting.h"

#include <algorithm>

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"

namespace causeway::history {
namespace {

static_assert(kFoldMs == DeviceEvent::kFoldMs);
static_assert(static_cast<int>(Kind::kDenied) == static_cast<int>(DeviceEvent::Kind::kDenied));

}  // namespace

DeviceEvent lasting_event_of(const Note& note, std::string_view node, std::string& details) {
    details.clear();
    flat::write(EventDetails{.node = node,
                             .listener = note.listener,
                             .code = note.code,
                             .client = note.client,
                             .client_id_cut = note.client_id.size() > kIdBytesMax,
                             .detail_cut = note.detail.size() > kIdBytesMax,
                             .detail = cut_to(note.detail, kIdBytesMax),
                             .objection = note.objection,
                             .matched = note.matched.size() > kIdBytesMax ? "" : note.matched},
                details);
    return {.kind = static_cast<DeviceEvent::Kind>(note.kind),
            .is_proven = !note.device().empty(),
            .cause = note.kind == Kind::kConnected ? "" : name(note.cause),
            .client_id = cut_to(note.client_id, kIdBytesMax),
            .address = cut_to(note.address, kIdBytesMax),
            .details = details,
            .first_epoch = note.epoch,
            .epoch = note.epoch};
}

Event event_of(const DeviceEvent& stored, std::string_view device) {
    EventDetails details;
    // The set's own events have no details, and those of a later version may not be readable.
    if (!flat::read<flat::Refuse::kOverflow>(stored.details, details)) {
        details = {
            .client = {.login = stored.is_proven ? Client::Login::kDevice : Client::Login::kNone}};
    }
    Event event;
    event.kind = static_cast<Kind>(stored.kind);
    event.cause = cause_named(stored.cause);
    event.code = details.code;
    event.client_id = stored.client_id;
    event.name = stored.client_id == device ? "" : device;
    event.detail = details.detail;
    event.address = stored.address;
    event.listener = details.listener;
    event.epoch = stored.epoch;
    event.time_ms = stored.last_ms;
    event.client = details.client;
    event.objection = details.objection;
    event.matched = details.matched;
    event.first_epoch = stored.first_epoch;
    event.first_ms = stored.last_ms - std::min(stored.last_ms, stored.span_ms);
    event.count = stored.count;
    event.client_id_cut = details.client_id_cut;
    event.detail_cut = details.detail_cut;
    event.node = details.node;
    return event;
}

}  // namespace causeway::history
