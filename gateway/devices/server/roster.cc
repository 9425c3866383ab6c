#include "gateway/devices/server/roster.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "gateway/devices/server/connection.h"

namespace causeway::net {
namespace {

std::string_view id_of(Connection* connection) { return connection->session().client_id(); }

std::string_view product_of(Connection* connection) {
    const std::string_view device = device_of(*connection);
    return device.substr(0, device.find('/'));
}

bool is_stray(Connection& connection) {
    const std::string_view device = device_of(connection);
    return !device.empty() &&
           !id_of(&connection).starts_with(device.substr(0, device.find('/') + 1));
}

bool is_aliased(Connection& connection) {
    const std::string_view device = device_of(connection);
    return !device.empty() && id_of(&connection) != device;
}

}  // namespace

std::string_view device_of(Connection& connection) {
    const auth::Access* access = connection.session().permissions();
    if (access == nullptr || connection.channel().membership() == nullptr) {
        return {};
    }
    return access->device_key();
}

Roster::Place Roster::Order::place_of(Connection* connection) const {
    if (by == By::kId) {
        return {{}, id_of(connection)};
    }
    return {by == By::kProduct ? product_of(connection) : device_of(*connection),
            id_of(connection)};
}

int Roster::Order::compare(const Place& a, const Place& b) const {
    const int owners = by == By::kId ? 0 : a.owner.compare(b.owner);
    return owners != 0 ? owners : a.client_id.compare(b.client_id);
}

bool Roster::Order::operator()(Connection* a, Connection* b) const {
    if (const int places = compare(place_of(a), place_of(b)); places != 0) {
        return places < 0;
    }
    return std::pair(a->session().epoch(), a->nonce()) >
           std::pair(b->session().epoch(), b->nonce());
}

void Roster::add(Connection& connection) {
    all_.insert(&connection);
    if (is_stray(connection)) {
        strays_.insert(&connection);
    }
    if (is_aliased(connection)) {
        aliased_.insert(&connection);
    }
}

void Roster::remove(Connection& connection) {
    CW_CHECK(all_.erase(&connection) == 1, "a connection keeps its place");
    if (is_stray(connection)) {
        CW_CHECK(strays_.erase(&connection) == 1, "a connection keeps its place");
    }
    if (is_aliased(connection)) {
        CW_CHECK(aliased_.erase(&connection) == 1, "a connection keeps its place");
    }
}

Connection* Roster::find(std::string_view client_id) const {
    const auto at = all_.lower_bound(Place{{}, client_id});
    return at != all_.end() && id_of(*at) == client_id ? *at : nullptr;
}

std::vector<Connection*> Roster::of_device(std::string_view key, std::size_t limit) const {
    std::vector<Connection*> found;
    if (Connection* own = find(key); own != nullptr && limit > 0 && device_of(*own) == key) {
        found.push_back(own);
    }
    for (auto at = aliased_.lower_bound(Place{key, {}});
         at != aliased_.end() && found.size() < limit && device_of(**at) == key; ++at) {
        found.push_back(*at);
    }
    return found;
}

std::vector<Connection*> Roster::walk(const Index& index, std::string_view product,
                                      std::string_view prefix, std::string_view after,
                                      std::size_t limit) {
    std::vector<Connection*> found;
    for (auto at = index.lower_bound(Place{product, std::max(prefix, after)});
         at != index.end() && found.size() < limit && id_of(*at).starts_with(prefix); ++at) {
        if (!product.empty() && product_of(*at) != product) {
            break;
        }
        if (id_of(*at) != after) {
            found.push_back(*at);
            after = id_of(*at);
        }
    }
    return found;
}

std::vector<Connection*> Roster::page(std::string_view product, std::string_view prefix,
                                      std::string_view after, std::size_t limit) const {
    if (product.empty()) {
        return walk(all_, {}, prefix, after, limit);
    }
    std::vector<Connection*> found = walk(strays_, product, prefix, after, limit);
    const std::string own = std::string(product) + "/";
    if (own.starts_with(prefix) || prefix.starts_with(own)) {
        const auto more = walk(all_, {}, std::max<std::string_view>(own, prefix), after, limit);
        found.insert(found.end(), more.begin(), more.end());
        std::sort(found.begin(), found.end(), all_.key_comp());
        found.resize(std::min(found.size(), limit));
    }
    return found;
}

}  // namespace causeway::net
