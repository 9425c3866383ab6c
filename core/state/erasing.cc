#include "core/state/erasing.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/concat.h"
#include "core/base/encoding.h"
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

// Returns the key of the device that has sent the message, or else its client id. It reads the
// start of a kept message (docs/formats/rule-state.md), whose codec is in the rule engine.
std::string sender_of(const keyed::SavedMessage& message) {
    ByteReader in(message.encoded_for_rules);
    const auto optional_text = [&in] { return in.u8() != 0 ? in.string() : std::string_view(); };
    in.u8();
    for (int text = 0; text < 4; ++text) {
        in.string();  // the id, node, payload and mark
    }
    for (int number = 0; number < 3; ++number) {
        in.varint();  // two times and the epoch
    }
    optional_text();  // the user name
    optional_text();  // the address
    const std::string_view product = optional_text();
    const std::string_view name = optional_text();
    return in.failed() || name.empty() ? message.client_id : concat(product, "/", name);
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
    if (session.holder != nullptr && session.holder->is_device_or_user) {
        return names_.has_key(session.holder->name);
    }
    // A session from before level 22 has neither an identity nor the device in its login row.
    if (const auto opener =
            session.identity == 0 ? uses_.sessions.users.device_row_of(session) : std::nullopt) {
        return names_.has_key(opener->device);
    }
    const std::string_view id = session.client_id;
    if (names_.has_key(id)) {
        return true;
    }
    if (session.login.of_device &&
        (names_.has_client_id(id) ||
         (member_in(id).empty() && names_.has_key(device_key_of(session))))) {
        return true;
    }
    // An id below the key is a further connection's, unless it is its client's own name.
    return (session.login.of_device || session.identity > kAnonymous) &&
           !session.login.by_own_name && names_.owns_topic(id);
}

bool Erasing::has_other_clients_session(std::string_view client_id) const {
    const Session* session = uses_.sessions.table.find_by_client_id(client_id);
    return session != nullptr && !is_of_erased_device(*session);
}

// A slot goes by the first two levels, so this set has all that is named like the start of `text`.
bool Erasing::is_below_other_client(std::string_view text, std::string_view sender) const {
    std::string row;
    for (; !member_in(text).empty() && !names_.has_key(text);
         text = text.substr(0, text.rfind('/'))) {
        if (text.size() <= kRecordKeyBytesMax &&
            (text == sender || has_other_clients_session(text) ||
             context_.kv.get(key_of(Table::kRetainer, text), row) ||
             context_.kv.get(key_of(Table::kRecord, text), row))) {
            return true;
        }
    }
    return false;
}

// A key knows who has sent its last message only while a timer or a window runs.
bool Erasing::is_rule_key_of_erased_device(std::string_view row, std::string_view key) const {
    const bool has_key = names_.has_key_within(key);
    if (!has_key && !names_.has_short_name(key)) {
        return false;
    }
    std::string bytes;
    RuleKeyRow stored;
    keyed::KeyState state;
    const bool is_read = context_.kv.get(key_of(Table::kKeptKey, row), bytes) &&
                         decode(bytes, stored) && keyed::decode(stored.encoded_state, state);
    const std::string sender = is_read ? sender_of(state.message) : std::string();
    if (names_.has_key(sender)) {
        return has_key || !has_other_clients_session(key);
    }
    return has_key && !is_below_other_client(key, sender);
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
    std::vector<std::pair<std::string, std::string>> found;  // topics and their senders
    const bool is_over = scan_erasure_slice(
        context_, Table::kRetained, slice_.cursor.after, [&](auto topic, std::string_view value) {
            RetainedRow row;
            decode(value, row);
            const std::string_view sender =
                member_in(row.owner_and_member).empty() ? row.client_id : row.owner_and_member;
            if (names_.has_key(sender) || names_.owns_topic(topic)) {
                found.emplace_back(topic, sender);
            }
        });
    for (const auto& [topic, sender] : found) {
        // The request of an open command goes with the device's record.
        if (!context_.is_ghost(topic) && !is_topic_of_unfinished_command(context_.kv, topic) &&
            (names_.has_key(sender) || !is_below_other_client(topic, sender)) &&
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
        if (is_rule_key_of_erased_device(row, key) ||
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
