#include "gateway/admin/api/guard/caller_shares.h"

#include <memory>
#include <utility>

#include "core/io/descriptors.h"
#include "gateway/access/auth/quota.h"

namespace causeway::api {
namespace {

using identity::ProductCounts;

struct CallerSeat {
    std::string caller;
    ProductCounts::Place place;
};

// Devices may have taken the descriptors. A caller with few goes on in those kept for the API.
bool leaves_descriptors(std::uint64_t own) {
    if (own < identity::kNodeReserveParts) {
        return true;
    }
    const io::ClientDescriptors files = io::client_descriptors();
    return own < files.capacity / 4 || identity::has_fair_place(files.capacity, files.used, own);
}

}  // namespace

std::optional<Error> CallerShares::count_connection(const std::string& caller,
                                                    io::HttpKept& kept) const {
    if (const auto* seat = static_cast<const CallerSeat*>(kept.of_connection.get());
        seat != nullptr && seat->caller == caller) {
        return std::nullopt;
    }
    kept.of_connection.reset();
    constexpr auto kKind = ProductCounts::Kind::kApiConnection;
    constexpr std::uint64_t kParts = identity::kNodeReserveParts;
    ProductCounts::Place place = counts->enter(caller, 0, kKind);
    const std::uint64_t own = place.beside();
    // In parts of a connection, so that a small limit has a reserve too.
    const Gauge gauge{(counts->total(kKind) - 1) * kParts, connections_max * kParts};
    if (fair_capacity(gauge, own * kParts, kParts - 1) == 0 || !leaves_descriptors(own)) {
        return Error{
            503, "unavailable",
            "too many connections are open, and " + caller + " has " + std::to_string(own) +
                " of them: close some, or raise api.connections_max or the limit of open files"};
    }
    kept.of_connection = std::make_shared<CallerSeat>(CallerSeat{caller, std::move(place)});
    return std::nullopt;
}

std::optional<Error> CallerShares::count_request(const auth::Quota* quota,
                                                 io::HttpKept& kept) const {
    if (quota == nullptr || quota->connections_max == 0 || kept.of_request != nullptr) {
        return std::nullopt;
    }
    ProductCounts::Place place =
        counts->enter_token(quota->owner, quota->connections_max, ProductCounts::Kind::kApiRequest);
    if (!place) {
        counts->hits().add(quota->owner);
        return Error{429, "too_many",
                     "nothing was done: the caller has as many requests under way and Kafka "
                     "connections as its quota allows"};
    }
    kept.of_request = std::make_shared<ProductCounts::Place>(std::move(place));
    return std::nullopt;
}

}  // namespace causeway::api
