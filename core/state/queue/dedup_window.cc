#include "core/state/queue/dedup_window.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/seeded_bug.h"
#include "core/state/table/budgets.h"

namespace causeway::state {
namespace {

// Rows stay a little longer than they count, so that one step erases many.
constexpr SetMs kForgetLaterMs = 1'000;

// Of a key that DedupWindow::key() has made.
std::uint64_t number_in(std::string_view key) { return ByteReader(key.substr(2)).key_u64(); }
std::string_view id_in(std::string_view key) { return key.substr(2 + sizeof(std::uint64_t)); }

constexpr Budget kIdsBudget = Budget::kQueueBytes;

// An id is in both of its rows.
std::uint64_t bytes_of(std::string_view id) { return 2 * id.size() + 64; }

}  // namespace

std::string DedupWindow::key(char kind, std::uint64_t number, std::string_view id) const {
    std::string whole = key_of(table_) + kind;
    ByteWriter(whole).key_u64(number);
    return whole.append(id);
}

bool DedupWindow::load() {
    get_row(context_.kv, key_of(table_), range_);
    bool ok = true;
    const std::string prefix = key_of(table_) + 't';
    context_.kv.scan(prefix, after_prefix(prefix), [&](std::string_view, std::string_view row) {
        RecollectionTally tally;
        ok = read_row(row, tally);
        set_bytes(tally, std::exchange(tally.bytes, 0));
        return ok;
    });
    return ok;
}

void DedupWindow::flush() {
    for (const auto& [scope, tally] : changed_) {
        if (tally.bytes != 0) {
            put_row(context_.kv, key('t', scope), tally);
        } else {
            context_.kv.erase(key('t', scope));
        }
    }
    changed_.clear();
    if (std::exchange(dirty_, false)) {
        put_row(context_.kv, key_of(table_), range_);
    }
}

std::optional<Recollection> DedupWindow::find(std::uint64_t scope, std::string_view id) const {
    Recollection found;
    // What a partner has held may also be older than what is remembered.
    const SetMs at = context_.accepted_at();
    if (id.empty() || !get_row(context_.kv, key('i', scope, id), found) || found.until <= at ||
        found.until >= at + 2 * window_ms_) {
        return std::nullopt;
    }
    return found;
}

bool DedupWindow::has_room(const Scope& scope, std::string_view id) const {
    if (id.empty() || !context_.since(kLevelOfOwners)) {
        return true;
    }
    Claim claim = claim_of(context_, kIdsBudget, scope.holder);
    if (limit_of(context_, kIdsBudget) == kNoLimit && claim.account[kIdsBudget].max == kNoLimit) {
        return true;
    }
    claim.member_held = tally_of(scope.id).bytes;
    return admits(context_, claim, bytes_of(id));
}

RecollectionTally DedupWindow::tally_of(std::uint64_t scope) const {
    if (const auto found = changed_.find(scope); found != changed_.end()) {
        return found->second;
    }
    RecollectionTally tally;
    get_row(context_.kv, key('t', scope), tally);
    return tally;
}

RecollectionTally& DedupWindow::changing(std::uint64_t scope) {
    const auto found = changed_.find(scope);
    return (found != changed_.end() ? found : changed_.emplace(scope, tally_of(scope)).first)
        ->second;
}

void DedupWindow::set_bytes(RecollectionTally& tally, std::uint64_t bytes) {
    if (bytes != tally.bytes) {
        context_.ledger.enter(context_.ledger.open(tally.holder), kIdsBudget,
                              member_in(tally.holder), {std::exchange(tally.bytes, bytes), bytes});
    }
}

void DedupWindow::charge(const Scope& scope, std::string_view id) {
    RecollectionTally& tally = changing(scope.id);
    const std::uint64_t bytes = tally.bytes + bytes_of(id);
    if (const std::string_view owner = owner_in(scope.holder);
        tally.holder.empty() || owner_in(tally.holder) != owner) {
        set_bytes(tally, 0);
        tally.holder.assign(owner).append("/").append(scope.name);
    }
    set_bytes(tally, bytes);
}

// Ids from below kLevelOfOwners were never charged.
void DedupWindow::refund(std::string_view by_id) {
    if (const std::uint64_t scope = number_in(by_id); tally_of(scope).bytes != 0) {
        RecollectionTally& tally = changing(scope);
        set_bytes(tally, tally.bytes - std::min(tally.bytes, bytes_of(id_in(by_id))));
    }
}

void DedupWindow::add(const Scope& scope, std::string_view id, std::uint64_t n, std::uint64_t uid) {
    if (id.empty()) {
        return;
    }
    // However fast they come, they go as fast.
    forget(2);
    const bool short_lived = CAUSEWAY_BUG(kForgetDeduplication) && table_ == Table::kDeduplication;
    const SetMs until = context_.accepted_at() + (short_lived ? window_ms_ / 1000 : window_ms_);
    const std::string by_id = key('i', scope.id, id);
    put_row(context_.kv, by_id, Recollection{until, n, uid});
    std::string row;
    ByteWriter(row).varint(until);
    context_.kv.put(key('n', range_.end++), row.append(by_id));
    range_.timer_at = earlier(range_.timer_at, until + kForgetLaterMs);
    dirty_ = true;
    if (context_.since(kLevelOfOwners)) {
        charge(scope, id);
    }
}

void DedupWindow::forget(std::uint32_t max) {
    std::string row;
    for (; max != 0 && range_.timer_at != 0 && range_.timer_at <= context_.now(); --max) {
        dirty_ = true;
        const std::string by_number = key('n', range_.first);
        if (!context_.kv.get(by_number, row)) {
            pass_gap();
            continue;
        }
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
        refund(in.rest());
        if (++range_.first == range_.end) {
            range_.timer_at = 0;
        }
    }
}

void DedupWindow::pass_gap() {
    const std::uint64_t from = std::exchange(range_.first, range_.end);
    context_.kv.scan(key('n', from), key('n', range_.end),
                     [this](std::string_view by_number, std::string_view) {
                         range_.first = number_in(by_number);
                         return false;
                     });
    if (range_.first == range_.end) {
        range_.timer_at = 0;
    }
}

std::uint64_t DedupWindow::erase_ghosts(std::uint64_t from, std::uint64_t end,
                                        absl::FunctionRef<bool(std::uint64_t scope)> is_ghost) {
    constexpr std::uint64_t kSlice = 1'024;
    from = std::min(std::max(from, range_.first), end);
    const std::uint64_t next = std::min(from + kSlice, end);
    std::vector<std::string> keys;
    context_.kv.scan(key('n', from), key('n', next),
                     [&](std::string_view by_number, std::string_view row) {
                         ByteReader in(row);
                         in.varint();
                         if (is_ghost(number_in(in.rest()))) {
                             keys.emplace_back(by_number);
                             keys.emplace_back(in.rest());
                             refund(in.rest());
                         }
                         return true;
                     });
    for (const std::string& one : keys) {
        context_.kv.erase(one);
    }
    return next;
}

}  // namespace causeway::state
