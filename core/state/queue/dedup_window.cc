#include "core/state/queue/dedup_window.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/seeded_bug.h"
#include "core/state/table/budgets.h"

namespace causeway::state {
namespace {

// Rows are erased this long after they expire, so that one step erases many.
constexpr SetMs kForgetLaterMs = 1'000;

// These two return the parts of a key that DedupWindow::row_key() has made.
std::uint64_t number_in(std::string_view key) { return ByteReader(key.substr(2)).key_u64(); }
std::string_view id_in(std::string_view key) { return key.substr(2 + sizeof(std::uint64_t)); }

constexpr Budget kIdsBudget = Budget::kQueueBytes;

// Returns the stored size of an id, which is in both of its rows.
std::uint64_t bytes_of(std::string_view id) { return 2 * id.size() + 64; }

}  // namespace

std::string DedupWindow::row_key(char kind, std::uint64_t number, std::string_view id) const {
    std::string whole = key_of(table_) + kind;
    ByteWriter(whole).key_u64(number);
    return whole.append(id);
}

bool DedupWindow::load() {
    get_row(context_.kv, key_of(table_), arrival_numbers_);
    return load_rows_with_prefix(context_.kv, key_of(table_) + 't', [this](auto, auto row) {
        DedupScopeBytes usage;
        const bool ok = read_row(row, usage);
        set_charged_bytes(usage, std::exchange(usage.bytes, 0));
        return ok;
    });
}

void DedupWindow::flush() {
    for (const auto& [scope, usage] : changed_usage_by_scope_) {
        if (usage.bytes != 0) {
            put_row(context_.kv, row_key('t', scope), usage);
        } else {
            context_.kv.erase(row_key('t', scope));
        }
    }
    changed_usage_by_scope_.clear();
    if (std::exchange(has_unwritten_numbers_row_, false)) {
        put_row(context_.kv, key_of(table_), arrival_numbers_);
    }
}

std::optional<DedupEntry> DedupWindow::find_id(std::uint64_t scope, std::string_view id) const {
    DedupEntry found;
    // A message that a partner set has held may be older than the remembered id.
    const SetMs at = context_.accepted_at();
    if (id.empty() || !get_row(context_.kv, row_key('i', scope, id), found) ||
        found.expires_at <= at || found.expires_at >= at + 2 * window_ms_) {
        return std::nullopt;
    }
    return found;
}

bool DedupWindow::fits_tenant_budget(const Scope& scope, std::string_view id) const {
    if (id.empty() || context_.below_level_21()) {
        return true;
    }
    BudgetClaim claim = claim_for_owner(context_, kIdsBudget, scope.tenant);
    if (limit_of(context_, kIdsBudget) == kNoLimit &&
        claim.account[kIdsBudget].owner_quota == kNoLimit) {
        return true;
    }
    claim.claimant_usage = usage_of(scope.id).bytes;
    return is_within_share_and_quota(context_, claim, bytes_of(id));
}

DedupScopeBytes DedupWindow::usage_of(std::uint64_t scope) const {
    if (const auto found = changed_usage_by_scope_.find(scope);
        found != changed_usage_by_scope_.end()) {
        return found->second;
    }
    DedupScopeBytes usage;
    get_row(context_.kv, row_key('t', scope), usage);
    return usage;
}

DedupScopeBytes& DedupWindow::mutable_usage(std::uint64_t scope) {
    const auto found = changed_usage_by_scope_.find(scope);
    return (found != changed_usage_by_scope_.end()
                ? found
                : changed_usage_by_scope_.emplace(scope, usage_of(scope)).first)
        ->second;
}

void DedupWindow::set_charged_bytes(DedupScopeBytes& usage, std::uint64_t bytes) {
    if (bytes != usage.bytes) {
        context_.ledger.record_change(context_.ledger.open_account(usage.ledger_key), kIdsBudget,
                                      member_in(usage.ledger_key),
                                      {std::exchange(usage.bytes, bytes), bytes});
    }
}

void DedupWindow::charge_id_to_tenant(const Scope& scope, std::string_view id) {
    DedupScopeBytes& usage = mutable_usage(scope.id);
    const std::uint64_t bytes = usage.bytes + bytes_of(id);
    if (const std::string_view owner = owner_in(scope.tenant);
        usage.ledger_key.empty() || owner_in(usage.ledger_key) != owner) {
        set_charged_bytes(usage, 0);
        usage.ledger_key.assign(owner).append("/").append(scope.name);
    }
    set_charged_bytes(usage, bytes);
}

// Ids from below level 21 were never charged.
void DedupWindow::refund_id_to_tenant(std::string_view by_id) {
    if (const std::uint64_t scope = number_in(by_id); usage_of(scope).bytes != 0) {
        DedupScopeBytes& usage = mutable_usage(scope);
        set_charged_bytes(usage, usage.bytes - std::min(usage.bytes, bytes_of(id_in(by_id))));
    }
}

void DedupWindow::remember_id(const Scope& scope, std::string_view id, std::uint64_t number,
                              std::uint64_t uid) {
    if (id.empty()) {
        return;
    }
    // Each new id erases up to two expired ones, so that erasing keeps up with any rate.
    erase_expired_ids(2);
    const bool short_lived = CAUSEWAY_BUG(kForgetDeduplication) && table_ == Table::kDeduplication;
    const SetMs until = context_.accepted_at() + (short_lived ? window_ms_ / 1000 : window_ms_);
    const std::string by_id = row_key('i', scope.id, id);
    put_row(context_.kv, by_id, DedupEntry{until, number, uid});
    std::string row;
    ByteWriter(row).varint(until);
    context_.kv.put(row_key('n', arrival_numbers_.end_number++), row.append(by_id));
    arrival_numbers_.next_erasure_at =
        earlier(arrival_numbers_.next_erasure_at, until + kForgetLaterMs);
    has_unwritten_numbers_row_ = true;
    if (!context_.below_level_21()) {
        charge_id_to_tenant(scope, id);
    }
}

void DedupWindow::erase_expired_ids(std::uint32_t max) {
    std::string row;
    for (; max != 0 && arrival_numbers_.next_erasure_at != 0 &&
           arrival_numbers_.next_erasure_at <= context_.now();
         --max) {
        has_unwritten_numbers_row_ = true;
        const std::string by_number = row_key('n', arrival_numbers_.first_number);
        if (!context_.kv.get(by_number, row)) {
            skip_erased_arrival_numbers();
            continue;
        }
        ByteReader in(row);
        const SetMs until = in.varint();
        if (until > context_.now()) {
            arrival_numbers_.next_erasure_at = until + kForgetLaterMs;
            return;
        }
        // The id may have been added again since, with a later expiry.
        if (DedupEntry held; get_row(context_.kv, in.rest(), held) && held.expires_at == until) {
            context_.kv.erase(in.rest());
        }
        context_.kv.erase(by_number);
        refund_id_to_tenant(in.rest());
        if (++arrival_numbers_.first_number == arrival_numbers_.end_number) {
            arrival_numbers_.next_erasure_at = 0;
        }
    }
}

void DedupWindow::skip_erased_arrival_numbers() {
    const std::uint64_t from =
        std::exchange(arrival_numbers_.first_number, arrival_numbers_.end_number);
    context_.kv.scan(row_key('n', from), row_key('n', arrival_numbers_.end_number),
                     [this](std::string_view by_number, std::string_view) {
                         arrival_numbers_.first_number = number_in(by_number);
                         return false;
                     });
    if (arrival_numbers_.first_number == arrival_numbers_.end_number) {
        arrival_numbers_.next_erasure_at = 0;
    }
}

std::uint64_t DedupWindow::erase_orphaned_rows(
    std::uint64_t from, std::uint64_t end,
    absl::FunctionRef<bool(std::uint64_t scope)> is_orphaned) {
    constexpr std::uint64_t kSlice = 1'024;
    from = std::min(std::max(from, arrival_numbers_.first_number), end);
    const std::uint64_t next = std::min(from + kSlice, end);
    std::vector<std::string> keys;
    context_.kv.scan(row_key('n', from), row_key('n', next),
                     [&](std::string_view by_number, std::string_view row) {
                         ByteReader in(row);
                         in.varint();
                         if (is_orphaned(number_in(in.rest()))) {
                             keys.emplace_back(by_number);
                             keys.emplace_back(in.rest());
                             refund_id_to_tenant(in.rest());
                         }
                         return true;
                     });
    for (const std::string& one : keys) {
        context_.kv.erase(one);
    }
    return next;
}

}  // namespace causeway::state
