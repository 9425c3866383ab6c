// One page of connected clients out of those of several loops or nodes. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace causeway::sessions {

// Of one question or answer. They keep it below what api::Questions carries, whatever the ids are.
inline constexpr std::size_t kRowsAskedMax = 1'024;
inline constexpr std::size_t kIdBytesAskedMax = std::size_t{512} * 1024;

// A row has a `client_id` and an `epoch`.
template <typename Row>
struct ConnectedPage {
    std::vector<Row> rows;
    bool more = false;  // behind the last row
};

// In the order of ids, with the newest connection of each. It ends where a part with more ends, so
// that the next page skips nobody.
template <typename Row>
[[nodiscard]] ConnectedPage<Row> merge_connected(std::vector<ConnectedPage<Row>> parts,
                                                 std::size_t limit) {
    ConnectedPage<Row> page;
    std::string last;
    std::vector<Row*> all;
    for (ConnectedPage<Row>& part : parts) {
        if (part.more && !part.rows.empty()) {
            const std::string& end = part.rows.back().client_id;
            last = page.more ? std::min(last, end) : end;
            page.more = true;
        }
        for (Row& row : part.rows) {
            all.push_back(&row);
        }
    }
    std::sort(all.begin(), all.end(), [](const Row* a, const Row* b) {
        return std::tie(a->client_id, b->epoch) < std::tie(b->client_id, a->epoch);
    });
    std::size_t bytes = 0;
    for (Row* row : all) {
        if (!page.rows.empty() && page.rows.back().client_id == row->client_id) {
            continue;
        }
        bytes += row->client_id.size();
        if (page.rows.size() == limit || bytes > kIdBytesAskedMax ||
            (page.more && row->client_id > last)) {
            page.more = true;
            break;
        }
        page.rows.push_back(std::move(*row));
    }
    return page;
}

}  // namespace causeway::sessions
