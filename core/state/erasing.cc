#include "core/state/erasing.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/concat.h"
#include "core/state/table/rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// A slice examines so many rows or bytes, or four times as many sessions, which are in memory.
constexpr std::size_t kErasureRowsMax = 4'096;
constexpr std::size_t kErasureBytesMax = 4U << 20;

// Visits a slice of the table's rows after the key `after`, and moves that on. Returns whether the
// table has ended.
bool scan_erasure_slice(const Context& context, Table table, std::string& after,
                        absl::FunctionRef<void(std::string_view, std::string_view)> visit) {
    std::size_t rows = 0;
    std::size_t bytes = 0;
    bool is_full = false;
    context.kv.scan(key_of(table, after) + '\0', after_prefix(key_of(table)),
                    [&](std::string_view key, std::string_view value) {
                        visit(key.substr(1), value);
                        bytes += value.size();
                        is_full = ++rows == kErasureRowsMax || bytes >= kErasureBytesMax;
                        if (is_full) {
                            after = key.substr(1);
                        }
                        return !is_full;
                    });
    context.spend(rows * kApplyCostPerSlice / kErasureRowsMax);
    return !is_full;
}

// An account keeps the name of its largest member even when that holds nothing any more.
void forget_largest_members(UsageLedger& ledger, const std::vector<ErasedDevice>& devices,
                            const ErasedNames& names) {
    for (const ErasedDevice& device : devices) {
        const std::string_view product = owner_in(device.key);
        for (const Budget budget : kStoredBudgets) {
            const BudgetUsage& usage = ledger.find_account(product)[budget];
            if (!usage.largest_member.empty() && usage.largest_member_usage == 0 &&
                names.has_key(concat(product, "/", usage.largest_member))) {
                OwnerAccount& account = ledger.open_account(product);
                account[budget].largest_member.clear();
                ledger.record_change(account, budget, UsageChange{});  // This has it written.
            }
        }
    }
}

}  // namespace

ResultCode Erasing::apply(std::string& detail) {
    using Stage = ErasureCursor::Stage;
    if (context_.below_level_22()) {
        return ResultCode::kInvalid;
    }
    ErasureCursor& cursor = slice_.cursor = command_.cursor;
    const auto end_stage_if = [&cursor](bool is_over, Stage next, std::uint64_t number = 0) {
        if (is_over) {
            cursor = {next, number, {}};
        }
    };
    switch (cursor.stage) {
        case Stage::kSessions:
            if (cursor.number == 0) {
                erase_by_key();
            }
            end_stage_if(erase_sessions(), Stage::kRetained);
            break;
        case Stage::kRetained:
            end_stage_if(erase_retained(), Stage::kRules);
            break;
        case Stage::kRules:
            end_stage_if(erase_rule_keys(), Stage::kJobs);
            break;
        case Stage::kJobs:
            end_stage_if(uses_.shadows.anonymize_in_jobs(command_, slice_), Stage::kInboxes,
                         context_.meta.next_work);
            break;
        case Stage::kInboxes:
        case Stage::kDone:
            forget_largest_members(context_.ledger, command_.devices, names_);
            end_stage_if(are_inboxes_purged(), Stage::kDone);
            break;
    }
    encode(slice_, detail);
    return ResultCode::kOk;
}

void Erasing::erase_by_key() {
    constexpr std::string_view kErasedName = "(erased)";
    std::string record;
    for (const ErasedDevice& device : command_.devices) {
        // A device without a record may have shadows. The others lose theirs with the record.
        if (context_.layout.owns(device.key) &&
            !context_.kv.get(key_of(Table::kRecord, device.key), record)) {
            uses_.shadows.erase_device_rows(device.key);
        }
    }
    uses_.fences.forget([this](std::string_view client_id) { return names_.owns(client_id); });
    for (LossRow& row : context_.meta.losses.rows) {
        if (names_.owns(row.whose)) {
            row.whose = kErasedName;
        }
    }
    for (RecentExpiryRow& row : context_.meta.expiries.rows) {
        if (names_.owns(row.expired_source_name)) {
            row.expired_source_name = kErasedName;
        }
    }
}

// Only the login row names a device whose client id is not its key.
bool Erasing::is_of_erased_device(const Session& session) const {
    std::string row;
    SessionLoginRow login;
    if (session.login.has_row && context_.kv.get(key_of(Table::kLogin, session.id), row) &&
        decode(row, login) && !login.device.empty()) {
        return names_.has_key(login.device);
    }
    return session.holder != nullptr && session.holder->is_device_or_user
               ? names_.has_key(session.holder->name)
               : names_.owns(session.client_id);
}

bool Erasing::erase_sessions() {
    constexpr std::size_t kUnitsMax = 4 * kErasureRowsMax;
    constexpr std::size_t kUnitsOfRow = 4;
    constexpr std::size_t kUnitsOfEnd = 32;
    SessionParts& sessions = uses_.sessions;
    for (std::size_t units = 0; units < kUnitsMax; ++units) {
        const auto next = sessions.table.all().upper_bound(slice_.cursor.number);
        if (next == sessions.table.all().end()) {
            return true;
        }
        slice_.cursor.number = next->first;
        Session& session = *next->second;
        units += session.login.has_row ? kUnitsOfRow : 0;
        if (is_of_erased_device(session) && !context_.is_ghost(session.client_id)) {
            units += kUnitsOfEnd;
            ++slice_.sessions;
            sessions.wills.cancel_will(session);
            sessions.subscriptions.audiences().leave(session);
            sessions.lifecycle.end_now(session);
        }
    }
    context_.spend(kApplyCostPerSlice);
    return false;
}

bool Erasing::erase_retained() {
    std::vector<std::string> topics;
    const bool is_over = scan_erasure_slice(
        context_, Table::kRetained, slice_.cursor.after, [&](auto topic, std::string_view value) {
            RetainedRow row;
            decode(value, row);
            const bool names_device = !member_in(row.owner_and_member).empty();
            if (names_.owns_topic(topic) || (names_device ? names_.has_key(row.owner_and_member)
                                                          : names_.owns(row.client_id))) {
                topics.emplace_back(topic);
            }
        });
    for (const std::string& topic : topics) {
        // The request of an open command goes with the device's record.
        if (!context_.is_ghost(topic) && !is_topic_of_unfinished_command(context_.kv, topic) &&
            uses_.retained.erase(topic)) {
            uses_.retained.note_cleared(topic, context_.now());
            ++slice_.retained;
        }
    }
    return is_over;
}

bool Erasing::erase_rule_keys() {
    std::vector<std::string> rows;  // Each is a rule's storage id, and then a key.
    const bool is_over =
        scan_erasure_slice(context_, Table::kKeptKey, slice_.cursor.after,
                           [&rows](auto row, auto /*value*/) { rows.emplace_back(row); });
    std::string sender;
    for (const std::string& row : rows) {
        ByteReader in(row);
        const std::uint64_t storage = in.key_u64();
        const std::string_view key = in.rest();
        const std::string_view rule = uses_.keyed_state.rule_with_storage(storage);
        if (rule.empty() || context_.is_ghost(key)) {
            continue;  // Steps erase these anyway.
        }
        if (names_.owns_rule_key(key) ||
            (rule == keyed::kSparkplugBirthsRuleId &&
             context_.kv.get(key_of(Table::kBirthHolder, row), sender) && names_.has_key(sender))) {
            slice_.rule_keys += uses_.keyed_state.forget_stored_key(storage, key) ? 1 : 0;
        } else if (std::vector<std::string>& left = slice_.rules_left;
                   names_.may_own_rule_key(key) && left.size() < ErasedSlice::kRulesMax &&
                   std::ranges::count(left, rule) == 0) {
            left.emplace_back(rule);
        }
    }
    return is_over;
}

bool Erasing::are_inboxes_purged() const {
    const auto is_earlier_purge = [this](const WorkItem& item) {
        return item.kind == WorkItem::Kind::kPurge && item.seq < slice_.cursor.number;
    };
    return std::ranges::none_of(uses_.work_list.quiet(), is_earlier_purge) &&
           std::ranges::none_of(uses_.work_list.sending(), is_earlier_purge);
}

}  // namespace causeway::state
