// Encodes and decodes all rows that row_fields.h describes.
#include "core/state/table/rows.h"

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/state/table/row_codec.h"
#include "core/state/table/row_fields.h"

namespace causeway::state {
namespace {

// Decoding needs no further checks, as the hub wrote the rows and the store has checksums.
constexpr flat::Refuse kRowsRefuse = flat::Refuse::kNothingMore;

}  // namespace

template struct RowCodec<DeviceLastSeenRow>;

Counters& Counters::operator+=(const Counters& other) {
    for_each_meta_counter([](const char*, auto& sum, const auto& more) { sum += more; }, *this,
                          other);
    inbox.moved += other.inbox.moved;
    queue.moved += other.queue.moved;
    cover_held += other.cover_held;
    cover_returned += other.cover_returned;
    cover_late += other.cover_late;
    return *this;
}

std::string encode_limits(const StateLimits& limits) {
    std::string out;
    causeway::encode(CommandHeader{}, limits, out);
    return out;
}
bool decode_limits(std::string_view in, StateLimits& out) {
    ByteReader reader(in);
    CommandHeader header;
    return decode_header(reader, header) && causeway::decode(reader, out);
}

void encode(const Meta& meta, std::string& out) { flat::write(meta, out, meta.limits.level); }
bool decode(std::string_view in, Meta& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const RuleStateRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, RuleStateRow& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const RuleKeyRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, RuleKeyRow& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const SplitRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, SplitRow& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const MirrorRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, MirrorRow& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const SessionDeviceRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, SessionDeviceRow& out) { return flat::read<kRowsRefuse>(in, out); }
void encode(const SessionUserRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, SessionUserRow& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const Session& session, std::string& out) { flat::write(session, out); }
bool decode(std::string_view in, Session& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const Subscription& subscription, std::string& out) { flat::write(subscription, out); }
bool decode(std::string_view in, Subscription& out) {
    out.waiting = 0;
    return flat::read<kRowsRefuse>(in, out);
}

void encode(const Item& item, std::string& out) { flat::write(item, out); }
bool decode(std::string_view in, Item& out) {
    out = Item{};
    return flat::read<kRowsRefuse>(in, out);
}

void encode(const Stream& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, Stream& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const Queue& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, Queue& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const Peer& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, Peer& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const WaitingSubscribe& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, WaitingSubscribe& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const PeerItemRefs& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, PeerItemRefs& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const ItemMessage& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, ItemMessage& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const RefusedPublishRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, RefusedPublishRow& out) {
    return flat::read<kRowsRefuse>(in, out);
}

void encode(const PublisherFenceRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, PublisherFenceRow& out) {
    return flat::read<kRowsRefuse>(in, out);
}

void encode(const FormerOwnerRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, FormerOwnerRow& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const SessionLoginRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, SessionLoginRow& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const RecordTotalsRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, RecordTotalsRow& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const RecordRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, RecordRow& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const RetainedRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, RetainedRow& out) { return flat::read<kRowsRefuse>(in, out); }

void encode(const RetainedExpiryTimerRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, RetainedExpiryTimerRow& out) {
    return flat::read<kRowsRefuse>(in, out);
}

void encode(const LastAlarmAnnouncementRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, LastAlarmAnnouncementRow& out) {
    return flat::read<kRowsRefuse>(in, out);
}

void encode(const SharedSubscriptionTurnRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, SharedSubscriptionTurnRow& out) {
    return flat::read<kRowsRefuse>(in, out);
}

void encode(const PublisherFenceAgeRow& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, PublisherFenceAgeRow& out) { return flat::read_exactly(in, out); }

void encode(const WorkItem& row, bool parked, std::string& out) {
    flat::Append sink(out);
    flat::Writer writer(sink);
    fields(writer, row, parked);
}
bool decode(std::string_view in, WorkItem& out, bool& parked) {
    ByteReader bytes(in);
    flat::Reader<kRowsRefuse> reader(bytes);
    fields(reader, out, parked);
    return !bytes.failed();
}

}  // namespace causeway::state
