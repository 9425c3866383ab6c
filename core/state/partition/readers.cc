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

bool Readers::load() {
    bool ok = true;
    const std::string prefix = unread_prefix();
    context_.kv.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view row) {
        ByteReader in(key.substr(prefix.size()));
        const streaming::Id stream = in.key_u64();
        UnreadRow& kept = rows_[{stream, GroupId(static_cast<std::uint32_t>(in.key_u64()))}];
        ok = read_row(row, kept);
        if (kept.due != 0) {
            due_.emplace(kept.due, stream);
        }
        return ok;
    });
    return ok;
}

void Readers::put(Key key, UnreadRow row) {
    std::string stored = unread_prefix();
    ByteWriter(stored).key_u64(key.first);
    ByteWriter(stored).key_u64(key.second.value());
    const auto before = rows_.extract(key);
    if (before) {
        due_.erase({before.mapped().due, key.first});
    }
    if (row.due != 0) {
        due_.emplace(row.due, key.first);
    }
    if (row.due != 0 || !row.unread.empty()) {
        put_row(context_.kv, stored, row);
        rows_.emplace(key, std::move(row));
    } else if (before) {
        context_.kv.erase(stored);
    }
}

UnreadRow Readers::own_row(streaming::Id stream) const {
    const auto found = rows_.find({stream, GroupId()});
    return found == rows_.end() ? UnreadRow{} : found->second;
}

streaming::Offset Readers::unread_from(streaming::PartitionId partition) const {
    streaming::Offset from = streaming::Unread::kNothing;
    for (auto at = rows_.lower_bound({partition.stream, GroupId()});
         at != rows_.end() && at->first.first == partition.stream; ++at) {
        from = std::min(from, at->second.unread.in(partition.index));
    }
    return from;
}

// A stream without a row has nothing unread, so no progress can change what other sets were sent.
void Readers::note_progress(streaming::Id stream) {
    const auto found = rows_.find({stream, GroupId()});
    if (found != rows_.end() && found->second.due == 0) {
        // The timer is rounded to whole seconds, so that one step serves many streams.
        const SetMs due = (context_.now() / kSendProgressMs + 1) * kSendProgressMs;
        put(found->first, {found->second.unread, due});
    }
}

void Readers::note_change(streaming::Id stream) {
    // A set below level 22 may have received offsets from a set that reached it earlier.
    if (!context_.below_level_22() || !rows_.empty()) {
        changed_.insert(stream);
    }
}

bool Readers::can_broadcast() const {
    return std::ranges::all_of(context_.layout.others(),
                               [this](GroupId set) { return peers_.has_room_for_control(set); });
}

void Readers::end_entry() {
    for (const streaming::Id stream : std::exchange(changed_, {})) {
        if (definitions_.was_deleted(stream)) {
            for (auto at = rows_.lower_bound({stream, GroupId()});
                 at != rows_.end() && at->first.first == stream;) {
                put(at++->first, {});
            }
        } else if (!context_.below_level_22()) {
            const streaming::Unread now = ports_.collect(stream);
            streaming::Unread announced = own_row(stream).unread;
            if (has_more_unread(now, announced)) {
                announced.add(now);
                // A full peer channel gets one last notice, "all is unread", which stays safe.
                send_unread(stream, can_broadcast() ? announced : streaming::Unread{.rest = true});
            }
            if (own_row(stream).unread != now) {
                note_progress(stream);
            }
        }
    }
}

void Readers::step() {
    for (std::size_t count = 0;
         count < kStreamsSentInStep && !due_.empty() && due_.begin()->first <= context_.now();
         ++count) {
        const streaming::Id stream = due_.begin()->second;
        put({stream, GroupId()}, {own_row(stream).unread, 0});
        if (!can_broadcast()) {
            note_progress(stream);
        } else if (const auto now = ports_.collect(stream); now != own_row(stream).unread) {
            send_unread(stream, now);
        }
    }
}

// A set without a partition may get one when the stream grows. So it must know whether there are
// readers, but not how far they are.
void Readers::send_unread(streaming::Id stream, const streaming::Unread& unread) {
    const UnreadRow before = own_row(stream);
    const streaming::Definition* known = definitions_.find(stream);
    const bool to_all = known == nullptr || unread.from.size() > known->slots.size() ||
                        unread.empty() || unread.rest != before.unread.rest ||
                        has_more_unread(unread, before.unread);
    for (const GroupId set : context_.layout.others()) {
        const auto is_there = [&](Slot slot) { return context_.layout.owner(slot) == set; };
        if (to_all || std::ranges::any_of(known->slots, is_there)) {
            ports_.send_to(set, {stream, unread});
        }
    }
    put({stream, GroupId()}, {unread, before.due});
    ports_.changed(stream);
}

void Readers::receive_unread(GroupId from, const streaming::Awaited& notice) {
    if (!definitions_.was_deleted(notice.stream)) {
        put({notice.stream, from}, {notice.unread});
        ports_.changed(notice.stream);
    }
}

void Readers::apply_split() {
    observe_split(GroupId(), context_.half.other);
    std::vector<streaming::Id> streams;
    for (const auto& [key, row] : rows_) {
        if (!key.second) {
            streams.push_back(key.first);
        }
    }
    for (const streaming::Id stream : streams) {
        note_progress(stream);
    }
}

void Readers::observe_split(GroupId parent, GroupId child) {
    for (const auto& [key, row] : std::map(rows_)) {
        if (key.second == parent) {
            put({key.first, child}, {row.unread});
        }
    }
}

void Readers::copy_unread_offsets(GroupId set, const Readers& other) {
    for (auto at = rows_.begin(); at != rows_.end();) {
        if (const Key key = at++->first; key.second == set) {
            put(key, {});
            ports_.changed(key.first);
        }
    }
    for (const auto& [key, row] : other.rows_) {
        if (!key.second) {
            receive_unread(set, {key.first, row.unread});
        }
    }
}

}  // namespace causeway::state
