// What each caller of the API holds at this node: its connections, its requests under way and its
// rates (docs/reference/limits.md, "Shares of a node"). The guard asks it, on any loop.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "core/io/http_server.h"
#include "gateway/access/auth/rate_book.h"
#include "gateway/access/identity/product_counts.h"
#include "gateway/http/error.h"

namespace causeway::api {

struct CallerShares {
    // Both are the gateway's. Null: nothing is counted.
    identity::ProductCounts* counts = nullptr;
    auth::RateBook* rates = nullptr;
    std::size_t connections_max = 0;

    // How many connections apps may have beyond connections_max, where one has nearly all.
    [[nodiscard]] std::size_t reserve() const {
        return connections_max / (identity::kNodeReserveParts - 1) + 1;
    }
    // Effect: the connection counts for the caller until it ends or another uses it. Error: the
    // caller has too many.
    [[nodiscard]] std::optional<Error> count_connection(const std::string& caller,
                                                        io::HttpKept& kept) const;
    // The same for the request, against the quota; null: there is none.
    [[nodiscard]] std::optional<Error> count_request(const auth::Quota* quota,
                                                     io::HttpKept& kept) const;
};

}  // namespace causeway::api
