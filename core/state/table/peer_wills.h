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

// PeerItemRef names item `n` of the peer channel to `set`.
struct PeerItemRef {
    GroupId set;
    std::uint64_t n = 0;
};
using PeerItemRefs = absl::InlinedVector<PeerItemRef, 2>;

class PeerWills {
public:
    explicit PeerWills(Context& context) : context_(context) {}

    // Finds the wills in the channel to `peer`, and sets Peer::loaded. It reads only those items
    // that are older than the rows of Table::kPeerWill.
    void load(Peer& peer, const Items& items);
    void add(const Peer& peer, std::uint64_t n, std::string_view client_id);
    void forget(GroupId set, std::uint64_t first, std::uint64_t last);
    [[nodiscard]] PeerItemRefs of(std::string_view client_id) const;

private:
    void remember(GroupId set, std::uint64_t n, std::string_view client_id);

    Context& context_;
    absl::btree_map<std::pair<GroupId, std::uint64_t>, std::string> wills_;
    absl::btree_map<std::string, PeerItemRefs, std::less<>> wills_by_client_;
};

}  // namespace causeway::state
