// Indexes the wills among the peer items that other sets have not applied yet. The next connection
// of their client waits for them. Apply thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include <absl/container/btree_map.h>
#include <absl/container/inlined_vector.h>

#include "core/state/table/item.h"

namespace causeway::state {

struct Peer;

struct PeerItemRef {
    GroupId set;
    std::uint64_t item_number = 0;
};
using PeerItemRefs = absl::InlinedVector<PeerItemRef, 2>;

class InFlightWills {
public:
    explicit InFlightWills(Context& context) : context_(context) {}

    // Finds the wills in the channel to `peer`, and sets Peer::loaded. It reads only those items
    // that are older than the rows of Table::kPeerWill.
    void load(Peer& peer, const Items& items);
    void add_will(const Peer& peer, std::uint64_t item_number, std::string_view client_id);
    void forget_wills_in_item_range(GroupId set, std::uint64_t first, std::uint64_t last);
    [[nodiscard]] PeerItemRefs wills_of_client(std::string_view client_id) const;

private:
    void add_to_indexes(GroupId set, std::uint64_t item_number, std::string_view client_id);

    Context& context_;
    absl::btree_map<std::pair<GroupId, std::uint64_t>, std::string> client_id_by_item_;
    absl::btree_map<std::string, PeerItemRefs, std::less<>> wills_by_client_;
};

}  // namespace causeway::state
