// The values of a set's tables as bytes and back; row_fields.h describes them. The functions for
// meta, sessions, subscriptions and items are declared beside their types. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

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

struct PublisherFenceRow {
    std::uint64_t epoch = 0;
    SetMs published_at = 0;  // The client's last publish came at most kRefreshMs (fences.cc) later.
};
struct PublisherFenceAgeRow {
    SetMs leader_since = 0;
    SetMs newest_forgotten_fence_at = 0;
};
struct SessionLoginRow {
    std::string_view username;
    std::string_view peer_host;
    std::string_view device{};
};
struct SessionUserRow {
    std::string user_key;     // This is empty if the session has no user.
    std::string read_filter;  // core/message/read_filter.h has the encoding.
    // This was the inbox's tail when `read_filter` last changed. Items up to it may be unreadable.
    std::uint64_t inbox_tail_at_filter_change = 0;
};
// This row names the device that last opened a persistent session, as its Opener described it.
struct SessionDeviceRow {
    std::string device;
    std::uint64_t registration_id = 0;
    bool accepts_device_commands = false;

    friend bool operator==(const SessionDeviceRow&, const SessionDeviceRow&) = default;
};
struct FormerOwnerRow {
    std::uint64_t epoch = 0;
    StreamId command_channel = 0;
    SetMs wait_ends_at = 0;
};
// This row identifies a refused publish by the hashes of its PublishMark.
struct RefusedPublishRow {
    std::uint64_t refusal_number = 0;
    std::uint64_t client_and_packet_id_hash = 0;
    std::uint64_t connection_topic_qos_hash = 0;
    std::uint64_t content_hash = 0;
    bool overtaken = false;
};
struct SharedSubscriptionTurnRow {
    std::uint64_t last_chosen_session_or_set = 0;
    std::uint32_t consecutive_turns_of_remote_set = 0;
    std::uint64_t last_session_chosen_for_forwarded = 0;
    std::optional<Presence> last_sent_subscriber_counts{};
    bool has_backlog_at_offline_member = false;
};
// An inbox in which messages of a shared subscription wait for any member.
struct BacklogHolder {
    std::uint64_t session_id = 0;
    std::uint64_t after = 0;  // No item up to this number is left to hand out.
    // Items up to this number may go to another set although one has passed them on.
    std::uint64_t retry_up_to = 0;
};
struct SharedBacklogRow {
    std::vector<BacklogHolder> holders;  // The one with the oldest messages is first.
    bool has_work_item = false;
};
// What an audience's log had taken up to some moment.
struct LogPlace {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
};
struct AudienceRow {
    std::string subscriptions;  // Each is two strings: its filter and its row.
    std::uint64_t first = 1;    // This is the lowest position that is still stored.
    LogPlace end{};
    LogPlace end_at_last_settling{};
    LogPlace end_at_split{};
    std::uint64_t last_traced_position = 0;
    std::uint64_t last_position_from_event = 0;  // A rule of an event has made that message.
    bool is_settling = false;                    // The work list has a kSettleAudience.
    bool is_trimming = false;                    // The work list has a kTrimAudience.
};
struct AudienceMemberRow {
    std::uint64_t audience_id = 0;
    LogPlace place{};
};
struct AudienceLogRow {
    std::uint64_t bytes_before = 0;
    std::string_view item;
};
struct DeviceRecordRow {
    std::uint64_t revision = 0;
    std::string_view value;
};
struct DeviceLastSeenRow {
    std::uint64_t at_s = 0;  // This is in set time.
    // These three are of the certificate that the device has shown last, if any.
    std::string certificate_fingerprint{};
    std::uint64_t certificate_ends_s = 0;
    std::uint64_t certificate_shown_ms = 0;  // This is 0 if the date of that login is not known.
    std::string recent_events{};             // These are encoded DeviceEvents (device_history.h).
};
struct DeviceRecordTotalsRow {
    std::uint64_t next_revision = 1;
    std::uint64_t count = 0;
    std::uint64_t bytes = 0;
    std::uint64_t first_revision_with_owner = 0;  // This is 0 if the ledger counts no record.
};
struct RetainedRow {
    std::string_view body;
    std::string_view client_id;
    SetMs expires_at = 0;
    std::uint8_t qos = 0;
    SetMs accepted_at = 0;
    std::string_view owner_and_member{};
    // This is Meta::next_work when subscribers were sent the message, or 0 if unsent or unknown.
    std::uint64_t first_replay_id_after_fanout = 0;
};
struct RetainedOrBirthUsageRow {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
};
struct RetainedExpiryTimerRow {
    SetMs next_check_at = 0;
};

struct LastAlarmAnnouncementRow {
    std::uint64_t announcement_number = 0;
};

template <typename Row, typename... Rows>
concept IsOneOfRows = (std::is_same_v<Row, Rows> || ...);

// These rows need nothing but their description. rows.cc instantiates their functions.
template <typename Row>
concept PlainRow =
    IsOneOfRows<Row, Stream, Queue, Peer, WaitingSubscribe, PeerItemRefs, ItemMessage,
                RefusedPublishRow, PublisherFenceRow, FormerOwnerRow, SessionLoginRow, SplitRow,
                MirrorRow, SessionDeviceRow, SessionUserRow, DeviceRecordTotalsRow, DeviceRecordRow,
                RetainedRow, RetainedExpiryTimerRow, LastAlarmAnnouncementRow, RuleStateRow,
                RuleKeyRow, SharedSubscriptionTurnRow, SharedBacklogRow, AudienceRow,
                AudienceMemberRow, AudienceLogRow>;

template <PlainRow Row>
void encode(const Row& row, std::string& out);
void encode(const PublisherFenceAgeRow& row, std::string& out);
void encode(const WorkItem& row, bool parked, std::string& out);

// Each returns false if `in` is damaged. Views point into `in`, and absent members stay unchanged.
template <PlainRow Row>
bool decode(std::string_view in, Row& out);
bool decode(std::string_view in, PublisherFenceAgeRow& out);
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
