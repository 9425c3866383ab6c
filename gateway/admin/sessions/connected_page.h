// One page of connected clients out of those of several loops or nodes. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace causeway::sessions {

// Limits of one question or answer, so that api::Questions can carry it whatever the ids are.
inline constexpr std::size_t kRowsAskedMax = 1'024;
inline constexpr std::size_t kIdBytesAskedMax = std::size_t{512} * 1024;
// Of one device's connections, `client why` is told this many.
inline constexpr std::size_t kDeviceConnectionsMax = 10;

// A row has a `client_id` and an `epoch`.
template <typename Row>
struct ConnectedPage {
    std::vector<Row> rows;
    bool more = false;  // there are rows after the last one
};

// Merges pages in the order of client ids, with the newest connection of each id. The result ends
// where the first part that has more rows ends, so that the next page skips no client.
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
