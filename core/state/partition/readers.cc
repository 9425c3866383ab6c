#include "core/state/partition/readers.h"

#include <algorithm>
#include <string>
#include <vector>

namespace causeway::state {
namespace {

constexpr SetMs kSendProgressMs = 1'000;
constexpr std::size_t kStreamsSentInStep = 64;

std::string unread_prefix() { return key_of(Table::kCursor, "u"); }

bool has_more_unread(const streaming::Unread& now, const streaming::Unread& before) {
    for (std::size_t i = 0; i <= std::max(now.from.size(), before.from.size()); ++i) {
        if (now.in(i) < before.in(i)) {
            return true;
        }
    }
    return false;
}

}  // namespace

bool can_send_to_other_sets(const Context& context, const Peers& peers) {
    return std::ranges::all_of(context.layout.others(),
                               [&](GroupId set) { return peers.has_room_for_control(set); });
}

bool UnreadTracker::load() {
    const std::string prefix = unread_prefix();
    return load_rows_with_prefix(context_.kv, prefix, [&](std::string_view key, auto row) {
        ByteReader in(key.substr(prefix.size()));
        const streaming::Id stream = in.key_u64();
        UnreadOffsetsRow& kept =
            unread_rows_[{stream, GroupId(static_cast<std::uint32_t>(in.key_u64()))}];
        const bool ok = read_row(row, kept);
        if (kept.send_reader_progress_at != 0) {
            send_reader_progress_timers_.emplace(kept.send_reader_progress_at, stream);
        }
        return ok;
    });
}

void UnreadTracker::store_unread_row(Key key, UnreadOffsetsRow row) {
    std::string stored = unread_prefix();
    ByteWriter(stored).key_u64(key.first);
    ByteWriter(stored).key_u64(key.second.value());
    const auto before = unread_rows_.extract(key);
    if (before) {
        send_reader_progress_timers_.erase({before.mapped().send_reader_progress_at, key.first});
    }
    if (row.send_reader_progress_at != 0) {
        send_reader_progress_timers_.emplace(row.send_reader_progress_at, key.first);
    }
    if (row.send_reader_progress_at != 0 || !row.unread.empty()) {
        put_row(context_.kv, stored, row);
        unread_rows_.emplace(key, std::move(row));
    } else if (before) {
        context_.kv.erase(stored);
    }
}

UnreadOffsetsRow UnreadTracker::unread_row_of_local_readers(streaming::Id stream) const {
    const auto found = unread_rows_.find({stream, GroupId()});
    return found == unread_rows_.end() ? UnreadOffsetsRow{} : found->second;
}

streaming::Offset UnreadTracker::first_unread_offset(streaming::PartitionId partition) const {
    streaming::Offset from = streaming::Unread::kNothing;
    for (auto at = unread_rows_.lower_bound({partition.stream, GroupId()});
         at != unread_rows_.end() && at->first.first == partition.stream; ++at) {
        from = std::min(from, at->second.unread.in(partition.index));
    }
    return from;
}

// A stream without a row has nothing unread, so no progress can change what other sets were sent.
void UnreadTracker::on_local_reader_advanced(streaming::Id stream) {
    const auto found = unread_rows_.find({stream, GroupId()});
    if (found != unread_rows_.end() && found->second.send_reader_progress_at == 0) {
        // The timer is rounded to whole seconds, so that one step serves many streams.
        const SetMs due = (context_.now() / kSendProgressMs + 1) * kSendProgressMs;
        store_unread_row(found->first, {found->second.unread, due});
    }
}

void UnreadTracker::on_readers_changed(streaming::Id stream) {
    // A set below level 22 may have received offsets from a set that reached it earlier.
    if (!context_.below_level_22() || !unread_rows_.empty()) {
        streams_with_changed_readers_.insert(stream);
    }
}

void UnreadTracker::end_entry() {
    for (const streaming::Id stream : std::exchange(streams_with_changed_readers_, {})) {
        if (definitions_.was_deleted(stream)) {
            for (auto at = unread_rows_.lower_bound({stream, GroupId()});
                 at != unread_rows_.end() && at->first.first == stream;) {
                store_unread_row(at++->first, {});
            }
        } else if (!context_.below_level_22()) {
            const streaming::Unread now = ports_.unread_by_local_readers(stream);
            streaming::Unread announced = unread_row_of_local_readers(stream).unread;
            if (has_more_unread(now, announced)) {
                announced.add(now);
                // A full peer channel gets one last notice, "all is unread", which stays safe.
                send_unread_offsets(stream, can_send_to_other_sets(context_, peers_)
                                                ? announced
                                                : streaming::Unread{.rest = true});
            }
            if (unread_row_of_local_readers(stream).unread != now) {
                on_local_reader_advanced(stream);
            }
        }
    }
}

void UnreadTracker::send_due_reader_progress() {
    for (std::size_t count = 0;
         count < kStreamsSentInStep && !send_reader_progress_timers_.empty() &&
         send_reader_progress_timers_.begin()->first <= context_.now();
         ++count) {
        const streaming::Id stream = send_reader_progress_timers_.begin()->second;
        store_unread_row({stream, GroupId()}, {unread_row_of_local_readers(stream).unread, 0});
        if (!can_send_to_other_sets(context_, peers_)) {
            on_local_reader_advanced(stream);
        } else if (const auto now = ports_.unread_by_local_readers(stream);
                   now != unread_row_of_local_readers(stream).unread) {
            send_unread_offsets(stream, now);
        }
    }
}

// A set without a partition may get one when the stream grows. So it must know whether there are
// readers, but not how far they are.
void UnreadTracker::send_unread_offsets(streaming::Id stream, const streaming::Unread& unread) {
    const UnreadOffsetsRow before = unread_row_of_local_readers(stream);
    const streaming::Definition* known = definitions_.find(stream);
    const bool to_all = known == nullptr || unread.from.size() > known->slots.size() ||
                        unread.empty() || unread.rest != before.unread.rest ||
                        has_more_unread(unread, before.unread);
    for (const GroupId set : context_.layout.others()) {
        const auto is_there = [&](Slot slot) { return context_.layout.owner(slot) == set; };
        if (to_all || std::ranges::any_of(known->slots, is_there)) {
            ports_.send_unread_offsets_to(set, {stream, unread});
        }
    }
    store_unread_row({stream, GroupId()}, {unread, before.send_reader_progress_at});
    ports_.recheck_stream_retention(stream);
}

void UnreadTracker::receive_unread_offsets(GroupId from, const streaming::Awaited& notice) {
    if (!definitions_.was_deleted(notice.stream)) {
        store_unread_row({notice.stream, from}, {notice.unread});
        ports_.recheck_stream_retention(notice.stream);
    }
}

void UnreadTracker::apply_split() {
    on_other_set_split(GroupId(), context_.half.other);
    std::vector<streaming::Id> streams;
    for (const auto& [key, row] : unread_rows_) {
        if (!key.second) {
            streams.push_back(key.first);
        }
    }
    for (const streaming::Id stream : streams) {
        on_local_reader_advanced(stream);
    }
}

void UnreadTracker::on_other_set_split(GroupId parent, GroupId child) {
    for (const auto& [key, row] : std::map(unread_rows_)) {
        if (key.second == parent) {
            store_unread_row({key.first, child}, {row.unread});
        }
    }
}

void UnreadTracker::copy_unread_offsets(GroupId set, const UnreadTracker& other) {
    for (auto at = unread_rows_.begin(); at != unread_rows_.end();) {
        if (const Key key = at++->first; key.second == set) {
            store_unread_row(key, {});
            ports_.recheck_stream_retention(key.first);
        }
    }
    for (const auto& [key, row] : other.unread_rows_) {
        if (!key.second) {
            receive_unread_offsets(set, {key.first, row.unread});
        }
    }
}

}  // namespace causeway::state
