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

// "PRODUCT/NAME"; empty: it is no device's.
[[nodiscard]] std::string_view device_of(Connection& connection);

class Roster {
public:
    // Its client id, device and epoch must stay the same from the one call to the other.
    void add(Connection& connection);
    void remove(Connection& connection);

    // Null: it is not connected here. During a takeover, the newer of the two.
    [[nodiscard]] Connection* find(std::string_view client_id) const;
    // The first `limit` whose ids begin with `prefix` and come behind `after`, one for each id.
    // `product`: only its devices, and whoever has an id below "PRODUCT/"; empty: any client.
    [[nodiscard]] std::vector<Connection*> page(std::string_view product, std::string_view prefix,
                                                std::string_view after, std::size_t limit) const;
    // The first `limit` connections of the device with this key, whatever their ids.
    [[nodiscard]] std::vector<Connection*> of_device(std::string_view key, std::size_t limit) const;

private:
    // In front of all connections of this id.
    struct Place {
        std::string_view owner;  // the product or the device, if the order has one
        std::string_view client_id;
    };
    enum class By : std::uint8_t { kId, kProduct, kDevice };
    // By product or device if asked for, by id, and then the newest first.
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
