#include "core/state/shadow/table.h"

#include <utility>

#include "core/base/concat.h"
#include "core/message/records.h"
#include "core/message/topic.h"
#include "core/shadow/texts.h"
#include "core/state/table/budgets.h"
#include "core/state/table/tables.h"

namespace causeway::state {

bool ShadowTable::load() {
    return !context_.kv.get(key_of(Table::kShadowTotals), encoded_row_) ||
           decode(encoded_row_, totals_);
}

void ShadowTable::flush() {
    if (std::exchange(has_unwritten_totals_, false)) {
        encoded_row_.clear();
        encode(totals_, encoded_row_);
        context_.kv.put(key_of(Table::kShadowTotals), encoded_row_);
    }
}

std::string ShadowTable::row_key(Kind kind, std::string_view subject, std::string_view name) {
    std::string key;
    key.reserve(kSubjectOffsetInKey + subject.size() + 1 + name.size());
    key += static_cast<char>(Table::kShadow);
    key += static_cast<char>(kind);
    key.append(subject).append(1, '/').append(name);
    return key;
}

std::string_view ShadowTable::subject_of_key(std::string_view key) {
    return device_key(key.substr(kSubjectOffsetInKey));
}

std::string_view ShadowTable::name_of_key(std::string_view key) {
    return key.substr(kSubjectOffsetInKey + subject_of_key(key).size() + 1);
}

bool ShadowTable::has_capacity(std::uint64_t more_bytes, std::string_view device) const {
    return is_within_share_and_quota(
        context_, {Budget::kShadowBytes, totals_.bytes, context_.ledger.find_account(device)},
        more_bytes);
}

// A rule may name devices of products that do not exist, so the tenants here are bounded.
void ShadowTable::update_ledger(std::string_view key, UsageChange bytes) {
    constexpr std::size_t kTenantsMax = 16'384;
    constexpr Budget kBudget = Budget::kShadowBytes;
    const auto kind = static_cast<Kind>(key[kSubjectOffsetInKey - 1]);
    const std::string_view tenant = context_.holder_of(owner_in(key.substr(kSubjectOffsetInKey)));
    UsageLedger& ledger = context_.ledger;
    if ((kind == Kind::kShadow || kind == Kind::kCommand) && !tenant.empty() &&
        bytes.before != bytes.after &&
        (ledger.active_account_count(kBudget) < kTenantsMax ||
         ledger.find_account(tenant)[kBudget].used != 0)) {
        ledger.record_change(ledger.open_account(tenant), kBudget, bytes);
    }
}

void ShadowTable::put_encoded_row(const StoredRow& stored_row) {
    update_ledger(stored_row.key,
                  {stored_row.bytes.empty() ? 0 : stored_row.key.size() + stored_row.bytes.size(),
                   stored_row.key.size() + encoded_row_.size()});
    shadow::Totals& totals = mutable_totals();
    totals.rows += stored_row.bytes.empty() ? 1 : 0;
    totals.bytes += encoded_row_.size() + (stored_row.bytes.empty() ? stored_row.key.size() : 0);
    totals.bytes -= stored_row.bytes.size();
    context_.kv.put(stored_row.key, encoded_row_);
}

void ShadowTable::erase_row(const StoredRow& stored_row) {
    update_ledger(stored_row.key, {stored_row.key.size() + stored_row.bytes.size(), 0});
    --mutable_totals().rows;
    mutable_totals().bytes -= stored_row.key.size() + stored_row.bytes.size();
    context_.kv.erase(stored_row.key);
}

void ShadowTable::scan_subject_rows(Kind kind, std::string_view subject, std::string_view after,
                                    Kv::Visitor visitor) const {
    const std::string all = row_key(kind, subject, {});
    context_.kv.scan(after.empty() ? all : row_key(kind, subject, after) + '\0', after_prefix(all),
                     [&](std::string_view at, std::string_view value) {
                         return visitor(at.substr(all.size()), value);
                     });
}

shadow::Answer ShadowTable::json_page(Kind kind, const shadow::Query& query, std::string_view list,
                                      RowToJson row_to_json) const {
    constexpr std::size_t kLookedAtBytesMax = 16 * kRecordScanBytes;
    constexpr std::size_t kAroundRow = 256;
    std::string json = concat("{\"", list, "\":[");
    std::string last;
    std::size_t looked_at = 0;
    std::uint32_t found = 0;
    bool more = false;
    scan_subject_rows(kind, query.subject, query.name,
                      [&](std::string_view name, std::string_view row) {
                          const std::string one = row_to_json(name, row);
                          more = (found >= query.max && !one.empty()) ||
                                 json.size() > kRecordScanBytes || looked_at > kLookedAtBytesMax;
                          if (!more) {
                              last = name;
                              looked_at += row.size() + kAroundRow;
                              if (!one.empty()) {
                                  append_all(json, found++ == 0 ? "" : ",", one);
                              }
                          }
                          return !more;
                      });
    return {200, json + (more ? concat(R"(],"next":")", shadow::escaped(last), "\"}") : "]}")};
}

bool ShadowTable::has_device_record(std::string_view key) const {
    std::string record;
    return context_.kv.get(key_of(Table::kRecord, key), record);
}

}  // namespace causeway::state
