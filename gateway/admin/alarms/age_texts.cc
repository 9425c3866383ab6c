#include "gateway/admin/alarms/age_texts.h"

#include <cstddef>

#include "core/base/concat.h"
#include "core/base/one_line.h"

namespace causeway::alarms {

std::string expiry_subject(const state::RecentExpiryRow& row) {
    if (row.cause == state::ExpiryCause::kRetention) {
        return "queue:" + row.expired_source_name;
    }
    if (row.cause == state::ExpiryCause::kStream) {
        return "stream:" + row.expired_source_name;
    }
    return row.cause == state::ExpiryCause::kSession ? "sessions" : "publishes";
}

// An alarm keeps its first cause, and that of one set, so the count is a lower bound.
std::string expiry_text(const state::RecentExpiryRow& row) {
    constexpr std::size_t kNameBytesMax = 96;
    const char* how = "by the retention of the queue ";
    if (row.cause == state::ExpiryCause::kStream) {
        how = "by the retention of the stream ";
    } else if (row.cause != state::ExpiryCause::kRetention) {
        how = row.cause == state::ExpiryCause::kSession
                  ? "with sessions, such as that of the client "
                  : "by their Message Expiry Interval, such as on the topic ";
    }
    return concat("At least ", row.count, row.count == 1 ? " message" : " messages",
                  " expired unread ", how, first_words(row.expired_source_name, kNameBytesMax),
                  ".");
}

// This cause is stored whenever it changes, so it tells the absence in whole days.
std::string abandoned_text(std::uint64_t set, const state::AbandonedSessionsSummary& figures) {
    constexpr std::size_t kClientBytesMax = 36;
    const std::uint64_t days = figures.longest_offline_ms / 86'400'000;
    std::string text = concat(
        "Set ", set, " holds ",
        figures.sessions == state::AbandonedSessionsSummary::kCountMax ? "at least " : "",
        figures.sessions, figures.sessions == 1 ? " abandoned session" : " abandoned sessions",
        days < 2 ? "" : concat(", absent for up to ", days, " days"));
    const char* joint = ". Longest absent: ";
    for (const std::string& client : figures.longest_offline_client_ids) {
        append_all(text, joint, first_words(client, kClientBytesMax));
        joint = ", ";
    }
    return text + ".";
}

}  // namespace causeway::alarms
