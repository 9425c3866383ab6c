#include "core/state/table/expiries.h"

#include <algorithm>

namespace causeway::state {

void RecentExpiries::record_expiry(ExpiryCause cause, std::string_view expired_source_name,
                                   std::uint64_t count, SetMs now) {
    constexpr std::size_t kSubjectNameBytesMax = 128;
    constexpr SetMs kCountedForMs = 86'400'000;
    expired_source_name = expired_source_name.substr(0, kSubjectNameBytesMax);
    const bool has_own_row = cause == ExpiryCause::kRetention || cause == ExpiryCause::kStream;
    auto row = std::ranges::find_if(rows, [&](const RecentExpiryRow& one) {
        return one.cause == cause &&
               (!has_own_row || one.expired_source_name == expired_source_name);
    });
    if (row == rows.end()) {
        if (rows.size() == kRowsMax) {
            rows.erase(std::ranges::min_element(rows, {}, &RecentExpiryRow::last_at));
        }
        row = rows.insert(rows.end(), {cause});
    }
    row->expired_source_name = expired_source_name;
    row->count = count + (row->last_at + kCountedForMs > now ? row->count : 0);
    row->last_at = now;
}

}  // namespace causeway::state
