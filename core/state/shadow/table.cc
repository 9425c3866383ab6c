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
    return !context_.kv.get(key_of(Table::kShadowTotals), scratch_) || decode(scratch_, totals_);
}

void ShadowTable::flush() {
    if (std::exchange(dirty_, false)) {
        scratch_.clear();
        encode(totals_, scratch_);
        context_.kv.put(key_of(Table::kShadowTotals), scratch_);
    }
}

std::string ShadowTable::key(Kind kind, std::string_view subject, std::string_view name) {
    std::string key;
    key.reserve(kSubjectAt + subject.size() + 1 + name.size());
    key += static_cast<char>(Table::kShadow);
    key += static_cast<char>(kind);
    key.append(subject).append(1, '/').append(name);
    return key;
}

std::string_view ShadowTable::subject_in(std::string_view key) {
    return device_key(key.substr(kSubjectAt));
}

std::string_view ShadowTable::name_in(std::string_view key) {
    return key.substr(kSubjectAt + subject_in(key).size() + 1);
}

bool ShadowTable::has_capacity(std::uint64_t more_bytes, std::string_view device) const {
    return admits(context_, {Budget::kShadowBytes, totals_.bytes, context_.ledger.find(device)},
                  more_bytes);
}

// A rule may name devices of products that do not exist, so the tenants here are bounded.
void ShadowTable::update_ledger(std::string_view key, Change bytes) {
    constexpr std::size_t kTenantsMax = 16'384;
    constexpr Budget kBudget = Budget::kShadowBytes;
    const auto kind = static_cast<Kind>(key[kSubjectAt - 1]);
    const std::string_view tenant = context_.holder_of(owner_in(key.substr(kSubjectAt)));
    Ledger& ledger = context_.ledger;
    if ((kind == Kind::kShadow || kind == Kind::kCommand) && !tenant.empty() &&
        bytes.before != bytes.after &&
        (ledger.users(kBudget) < kTenantsMax || ledger.find(tenant)[kBudget].held != 0)) {
        ledger.enter(ledger.open(tenant), kBudget, bytes);
    }
}

void ShadowTable::put_scratch(const StoredRow& place) {
    update_ledger(place.key, {place.bytes.empty() ? 0 : place.key.size() + place.bytes.size(),
                              place.key.size() + scratch_.size()});
    shadow::Totals& totals = mutable_totals();
    totals.rows += place.bytes.empty() ? 1 : 0;
    totals.bytes += scratch_.size() + (place.bytes.empty() ? place.key.size() : 0);
    totals.bytes -= place.bytes.size();
    context_.kv.put(place.key, scratch_);
}

void ShadowTable::erase(const StoredRow& place) {
    update_ledger(place.key, {place.key.size() + place.bytes.size(), 0});
    --mutable_totals().rows;
    mutable_totals().bytes -= place.key.size() + place.bytes.size();
    context_.kv.erase(place.key);
}

void ShadowTable::scan(Kind kind, std::string_view subject, std::string_view after,
                       Kv::Visitor visitor) const {
    const std::string all = key(kind, subject, {});
    context_.kv.scan(after.empty() ? all : key(kind, subject, after) + '\0', after_prefix(all),
                     [&](std::string_view at, std::string_view value) {
                         return visitor(at.substr(all.size()), value);
                     });
}

shadow::Answer ShadowTable::page(Kind kind, const shadow::Query& query, std::string_view list,
                                 Item item) const {
    constexpr std::size_t kLookedAtBytesMax = 16 * kRecordScanBytes;
    constexpr std::size_t kAroundRow = 256;
    std::string json = concat("{\"", list, "\":[");
    std::string last;
    std::size_t looked_at = 0;
    std::uint32_t found = 0;
    bool more = false;
    scan(kind, query.subject, query.name, [&](std::string_view name, std::string_view row) {
        more =
            found >= query.max || json.size() > kRecordScanBytes || looked_at > kLookedAtBytesMax;
        if (!more) {
            last = name;
            looked_at += row.size() + kAroundRow;
            if (const std::string one = item(name, row); !one.empty()) {
                append_all(json, found++ == 0 ? "" : ",", one);
            }
        }
        return !more;
    });
    return {200, json + (more ? concat(R"(],"next":")", shadow::escaped(last), "\"}") : "]}")};
}

bool ShadowTable::has_device(std::string_view key) const {
    std::string record;
    return context_.kv.get(key_of(Table::kRecord, key), record);
}

}  // namespace causeway::state
