// The connected clients of one loop in the order of their ids. It holds only pointers, and reads
// the ids where the sessions have them. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include <absl/container/btree_set.h>

namespace causeway::net {

class Connection;

// The key "PRODUCT/NAME" of the connection's device; empty: the client is no device.
[[nodiscard]] std::string_view device_of(Connection& connection);

class Roster {
public:
    // A connection's client id, device and epoch must not change between add() and remove().
    void add(Connection& connection);
    void remove(Connection& connection);

    // Null: the client is not connected here. During a takeover, returns the newer connection.
    [[nodiscard]] Connection* find(std::string_view client_id) const;
    // The first `limit` connections whose ids begin with `prefix` and sort after `after`, one for
    // each id. `product`: only its devices, and clients with an id below "PRODUCT/"; empty: any.
    [[nodiscard]] std::vector<Connection*> page(std::string_view product, std::string_view prefix,
                                                std::string_view after, std::size_t limit) const;
    // The first `limit` connections of the device with this key, whatever their ids.
    [[nodiscard]] std::vector<Connection*> of_device(std::string_view key, std::size_t limit) const;

private:
    // A search key that sorts before all connections with this client id.
    struct Place {
        std::string_view owner;  // the product or the device, if the order has one
        std::string_view client_id;
    };
    enum class By : std::uint8_t { kId, kProduct, kDevice };
    // Sorts by product or device if `by` says so, then by client id, and then the newest first.
    struct Order {
        using is_transparent = void;
        By by;

        [[nodiscard]] Place place_of(Connection* connection) const;
        [[nodiscard]] int compare(const Place& a, const Place& b) const;
        bool operator()(Connection* a, Connection* b) const;
        bool operator()(Connection* a, const Place& b) const { return compare(place_of(a), b) < 0; }
        bool operator()(const Place& a, Connection* b) const {
            return compare(a, place_of(b)) <= 0;
        }
    };
    using Index = absl::btree_set<Connection*, Order>;

    static std::vector<Connection*> walk(const Index& index, std::string_view product,
                                         std::string_view prefix, std::string_view after,
                                         std::size_t limit);

    Index all_{Order{By::kId}};
    // The devices whose ids do not begin with "PRODUCT/". The others stand together in all_.
    Index strays_{Order{By::kProduct}};
    // The devices whose ids are not their keys. The others are found in all_.
    Index aliased_{Order{By::kDevice}};
};

}  // namespace causeway::net
