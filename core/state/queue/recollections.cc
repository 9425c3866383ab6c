#include "core/state/queue/recollections.h"

#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::state {
namespace {

// Rows stay a little longer than they count, so that one step erases many.
constexpr SetMs kForgetLaterMs = 1'000;

}  // namespace

std::string Recollections::key(char kind, std::uint64_t number, std::string_view id) const {
    std::string whole = key_of(table_) + kind;
    ByteWriter(whole).key_u64(number);
    return whole.append(id);
}

void Recollections::flush() {
    if (std::exchange(dirty_, false)) {
        put_row(context_.kv, key_of(table_), range_);
    }
}

std::optional<Recollection> Recollections::find(std::uint64_t owner, std::string_view id) const {
    Recollection found;
    if (id.empty() || !get_row(context_.kv, key('i', owner, id), found) ||
        found.until <= context_.now()) {
        return std::nullopt;
    }
    return found;
}

void Recollections::add(std::uint64_t owner, std::string_view id, std::uint64_t n,
                        std::uint64_t uid) {
    if (id.empty()) {
        return;
    }
    // However fast they come, they go as fast.
    forget(2);
    const bool short_lived = CAUSEWAY_BUG(kForgetDeduplication) && table_ == Table::kDeduplication;
    const SetMs until = context_.now() + (short_lived ? window_ms_ / 1000 : window_ms_);
    const std::string by_id = key('i', owner, id);
    put_row(context_.kv, by_id, Recollection{until, n, uid});
    std::string row;
    ByteWriter(row).varint(until);
    context_.kv.put(key('n', range_.end++), row.append(by_id));
    range_.timer_at = earlier(range_.timer_at, until + kForgetLaterMs);
    dirty_ = true;
}

void Recollections::forget(std::uint32_t max) {
    std::string row;
    for (; max != 0 && range_.timer_at != 0 && range_.timer_at <= context_.now(); --max) {
        dirty_ = true;
        const std::string by_number = key('n', range_.first);
        CW_CHECK(context_.kv.get(by_number, row));
        ByteReader in(row);
        const SetMs until = in.varint();
        if (until > context_.now()) {
            range_.timer_at = until + kForgetLaterMs;
            return;
        }
        // The id may have come again since.
        if (Recollection held; get_row(context_.kv, in.rest(), held) && held.until == until) {
            context_.kv.erase(in.rest());
        }
        context_.kv.erase(by_number);
        if (++range_.first == range_.end) {
            range_.timer_at = 0;
        }
    }
}

}  // namespace causeway::state
