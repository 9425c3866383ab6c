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

template <PlainRow Row>
void encode(const Row& row, std::string& out) {
    flat::write(row, out);
}

template <PlainRow Row>
bool decode(std::string_view in, Row& out) {
    return flat::read<kRowsRefuse>(in, out);
}

template void encode(const Stream&, std::string&);
template bool decode(std::string_view, Stream&);
template void encode(const Queue&, std::string&);
template bool decode(std::string_view, Queue&);
template void encode(const Peer&, std::string&);
template bool decode(std::string_view, Peer&);
template void encode(const WaitingSubscribe&, std::string&);
template bool decode(std::string_view, WaitingSubscribe&);
template void encode(const PeerItemRefs&, std::string&);
template bool decode(std::string_view, PeerItemRefs&);
template void encode(const ItemMessage&, std::string&);
template bool decode(std::string_view, ItemMessage&);
template void encode(const RefusedPublishRow&, std::string&);
template bool decode(std::string_view, RefusedPublishRow&);
template void encode(const PublisherFenceRow&, std::string&);
template bool decode(std::string_view, PublisherFenceRow&);
template void encode(const FormerOwnerRow&, std::string&);
template bool decode(std::string_view, FormerOwnerRow&);
template void encode(const SessionLoginRow&, std::string&);
template bool decode(std::string_view, SessionLoginRow&);
template void encode(const SplitRow&, std::string&);
template bool decode(std::string_view, SplitRow&);
template void encode(const MirrorRow&, std::string&);
template bool decode(std::string_view, MirrorRow&);
template void encode(const SessionDeviceRow&, std::string&);
template bool decode(std::string_view, SessionDeviceRow&);
template void encode(const SessionUserRow&, std::string&);
template bool decode(std::string_view, SessionUserRow&);
template void encode(const DeviceRecordTotalsRow&, std::string&);
template bool decode(std::string_view, DeviceRecordTotalsRow&);
template void encode(const DeviceRecordRow&, std::string&);
template bool decode(std::string_view, DeviceRecordRow&);
template void encode(const RetainedRow&, std::string&);
template bool decode(std::string_view, RetainedRow&);
template void encode(const RetainedExpiryTimerRow&, std::string&);
template bool decode(std::string_view, RetainedExpiryTimerRow&);
template void encode(const LastAlarmAnnouncementRow&, std::string&);
template bool decode(std::string_view, LastAlarmAnnouncementRow&);
template void encode(const RuleStateRow&, std::string&);
template bool decode(std::string_view, RuleStateRow&);
template void encode(const RuleKeyRow&, std::string&);
template bool decode(std::string_view, RuleKeyRow&);
template void encode(const SharedSubscriptionTurnRow&, std::string&);
template bool decode(std::string_view, SharedSubscriptionTurnRow&);
template void encode(const SharedBacklogRow&, std::string&);
template bool decode(std::string_view, SharedBacklogRow&);
template void encode(const AudienceRow&, std::string&);
template bool decode(std::string_view, AudienceRow&);
template void encode(const AudienceMemberRow&, std::string&);
template bool decode(std::string_view, AudienceMemberRow&);
template void encode(const AudienceLogRow&, std::string&);
template bool decode(std::string_view, AudienceLogRow&);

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
