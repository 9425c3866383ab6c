#include "gateway/admin/sessions/page.h"

#include <algorithm>
#include <string>

namespace causeway::sessions {
namespace {

constexpr std::size_t kPageRoundsMax = 4;
constexpr std::size_t kPageNamesBytesMax = 512U << 10;

const std::string& page_key(const session_admin::SessionView& row) { return row.client_id; }
const std::string& page_key(const session_admin::MessageView& row) { return row.topic; }

std::size_t page_bytes(const session_admin::MessageView& row) {
    return row.topic.size() + row.publisher.size();
}
std::size_t page_bytes(const session_admin::SessionView& row) {
    std::size_t bytes = row.client_id.size();
    for (const session_admin::SubscriptionView& one : row.subscriptions) {
        bytes += row.client_id.size() + one.filter.size();  // each is shown with its client
    }
    return bytes;
}

}  // namespace

bool Page::full() const { return rows_ >= query_.max || bytes_ >= kPageNamesBytesMax; }

std::optional<session_admin::Query> Page::next_round(std::size_t sets) const {
    if (sets == 0 || full() || rounds_ == kPageRoundsMax ||
        (rounds_ != 0 && view_.stopped_at.empty())) {
        return std::nullopt;
    }
    session_admin::Query query = query_;
    if (rounds_ == 0) {
        query.max = std::min(query.max, static_cast<std::uint32_t>(query.max / sets * 2 + 8));
    } else {
        query.max -= static_cast<std::uint32_t>(rows_);
        query.after = view_.stopped_at;
    }
    return query;
}

template <typename Row>
void Page::merge(std::vector<session_admin::View>& parts,
                 std::vector<Row> session_admin::View::* list) {
    std::vector<Row*> rows;
    for (session_admin::View& part : parts) {
        for (Row& row : part.*list) {
            if (view_.stopped_at.empty() || page_key(row) <= view_.stopped_at) {
                rows.push_back(&row);
            }
        }
    }
    std::sort(rows.begin(), rows.end(),
              [](const Row* a, const Row* b) { return page_key(*a) < page_key(*b); });
    std::vector<Row>& shown = view_.*list;
    for (Row* row : rows) {
        if (full() && !shown.empty()) {
            view_.stopped_at = page_key(shown.back());
            return;
        }
        ++rows_;
        bytes_ += page_bytes(*row);
        shown.push_back(std::move(*row));
    }
}

void Page::add(std::vector<session_admin::View> parts) {
    ++rounds_;
    std::string& first = view_.stopped_at;
    first.clear();
    for (const session_admin::View& part : parts) {
        if (!part.stopped_at.empty() && (first.empty() || part.stopped_at < first)) {
            first = part.stopped_at;
        }
    }
    merge(parts, &session_admin::View::sessions);
    merge(parts, &session_admin::View::retained);
}

}  // namespace causeway::sessions
