// The values of a set's tables as bytes and back; row_fields.h describes them. The functions for
// meta, sessions, subscriptions and items are declared beside their types. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "core/state/table/kv.h"
#include "core/state/table/peers.h"

namespace causeway::state {

struct RuleKeyRow;
struct RuleStateRow;
struct Queue;
struct Stream;
struct WaitingSubscribe;
struct WorkItem;

struct FenceRow {
    std::uint64_t epoch = 0;
    SetMs at = 0;  // of a publish at most kRefreshMs (fences.cc) before the last one
};
struct FenceLeaderRow {
    SetMs led_since = 0;
    SetMs forgotten_at = 0;
};
struct LoginRow {
    std::string_view username;
    std::string_view peer_host;
    std::string_view device{};
};
struct UserRow {
    std::string user;      // the key of a device; empty: none
    std::string readable;  // core/message/read_filter.h
    // This was the inbox's tail when `readable` last changed. Items up to it may be unreadable.
    std::uint64_t changed_at = 0;
};
// The device that last opened a persistent session, as its Opener described it.
struct OwnerRow {
    std::string device;
    std::uint64_t incarnation = 0;
    bool takes_commands = false;

    friend bool operator==(const OwnerRow&, const OwnerRow&) = default;
};
struct FormerOwnerRow {
    std::uint64_t epoch = 0;
    StreamId stream = 0;
    SetMs until = 0;
};
// The hashes are those of PublishMark.
struct RefusedRow {
    std::uint64_t n = 0;
    std::uint64_t packet = 0;
    std::uint64_t flow = 0;
    std::uint64_t content = 0;
    bool overtaken = false;
};
struct GroupRow {
    std::uint64_t last = 0;
    std::uint32_t repeats = 0;
    std::uint64_t last_own = 0;
    std::optional<Presence> told{};
    bool stranded = false;
};
struct RecordRow {
    std::uint64_t revision = 0;
    std::string_view value;
};
struct LastSeenRow {
    std::uint64_t at_s = 0;  // set time
};
struct RecordTotalsRow {
    std::uint64_t next_revision = 1;
    std::uint64_t count = 0;
    std::uint64_t bytes = 0;
    std::uint64_t first_owned = 0;  // The records from this revision on are in the ledger; 0: none.
};
struct RetainedRow {
    std::string_view body;
    std::string_view client_id;
    SetMs expires_at = 0;
    std::uint8_t qos = 0;
    SetMs at = 0;
    std::string_view holder{};
    // This is Meta::next_work when subscribers were sent the message, or 0 if unsent or unknown.
    std::uint64_t sent_at = 0;
};
// Counts the retained messages, or the Sparkplug births, of one device.
struct DeviceUsageRow {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
};
struct RetainedTimerRow {
    SetMs at = 0;
};

struct AnnouncedRow {
    std::uint64_t number = 0;
};

void encode(const Stream& row, std::string& out);
void encode(const Queue& row, std::string& out);
void encode(const Peer& row, std::string& out);
void encode(const WaitingSubscribe& row, std::string& out);
void encode(const PeerItemRefs& row, std::string& out);
void encode(const ItemMessage& row, std::string& out);
void encode(const RefusedRow& row, std::string& out);
void encode(const FenceRow& row, std::string& out);
void encode(const FormerOwnerRow& row, std::string& out);
void encode(const LoginRow& row, std::string& out);
void encode(const SplitRow& row, std::string& out);
void encode(const MirrorRow& row, std::string& out);
void encode(const OwnerRow& row, std::string& out);
void encode(const UserRow& row, std::string& out);
void encode(const RecordTotalsRow& row, std::string& out);
void encode(const RecordRow& row, std::string& out);
void encode(const RetainedRow& row, std::string& out);
void encode(const RetainedTimerRow& row, std::string& out);
void encode(const AnnouncedRow& row, std::string& out);
void encode(const RuleStateRow& row, std::string& out);
void encode(const RuleKeyRow& row, std::string& out);
void encode(const GroupRow& row, std::string& out);
void encode(const FenceLeaderRow& row, std::string& out);
void encode(const WorkItem& row, bool parked, std::string& out);

// Each returns false if `in` is damaged. Views point into `in`, and absent members stay unchanged.
bool decode(std::string_view in, Stream& out);
bool decode(std::string_view in, Queue& out);
bool decode(std::string_view in, Peer& out);
bool decode(std::string_view in, WaitingSubscribe& out);
bool decode(std::string_view in, PeerItemRefs& out);
bool decode(std::string_view in, ItemMessage& out);
bool decode(std::string_view in, RefusedRow& out);
bool decode(std::string_view in, FenceRow& out);
bool decode(std::string_view in, FormerOwnerRow& out);
bool decode(std::string_view in, LoginRow& out);
bool decode(std::string_view in, SplitRow& out);
bool decode(std::string_view in, MirrorRow& out);
bool decode(std::string_view in, OwnerRow& out);
bool decode(std::string_view in, UserRow& out);
bool decode(std::string_view in, RecordTotalsRow& out);
bool decode(std::string_view in, RecordRow& out);
bool decode(std::string_view in, RetainedRow& out);
bool decode(std::string_view in, RetainedTimerRow& out);
bool decode(std::string_view in, AnnouncedRow& out);
bool decode(std::string_view in, RuleStateRow& out);
bool decode(std::string_view in, RuleKeyRow& out);
bool decode(std::string_view in, GroupRow& out);
bool decode(std::string_view in, FenceLeaderRow& out);
bool decode(std::string_view in, WorkItem& out, bool& parked);

// Encodes the rows of queues and streams. A source that instantiates it includes row_codec.h.
template <typename Row>
struct RowCodec {
    static void write(const Row& row, std::string& out);
    static bool read(ByteReader& in, Row& row);
};

template <typename Row>
bool read_row(std::string_view bytes, Row& row) {
    ByteReader in(bytes);
    return RowCodec<Row>::read(in, row);
}

template <typename Row>
void put_row(Kv& kv, std::string_view key, const Row& row) {
    std::string bytes;
    RowCodec<Row>::write(row, bytes);
    kv.put(key, bytes);
}

// Returns false if there is no such row. Not for rows with views. The store has checksums, so bytes
// that do not decode are a bug of the hub.
template <typename Row>
bool get_row(Kv& kv, std::string_view key, Row& row) {
    std::string bytes;
    const bool found = kv.get(key, bytes);
    CW_CHECK(!found || read_row(bytes, row));
    return found;
}

}  // namespace causeway::state
