#include "core/state/table/peer_wills.h"

#include <algorithm>

#include "core/state/table/peers.h"
#include "core/state/table/tables.h"

namespace causeway::state {

void PeerWills::load(Peer& peer, const Items& items) {
    items.scan(peer.queue, peer.acked + 1,
               peer.indexed_from == 0 ? peer.tail : peer.indexed_from - 1,
               [&](std::uint64_t n, std::string_view record) {
                   Item stored;
                   PeerItem item;
                   peer.loaded = n;
                   if (decode(record, stored) && decode(stored.message.body, item) && item.will) {
                       remember(peer.set, n, item.client_id);
                   }
                   return true;
               });
    if (peer.indexed_from == 0) {
        return;
    }
    peer.loaded = peer.tail;
    const std::string prefix = key_of(Table::kPeerWill, peer.set.value());
    context_.kv.scan(key_of(Table::kPeerWill, peer.set.value(), peer.acked + 1),
                     after_prefix(prefix), [&](std::string_view key, std::string_view client_id) {
                         remember(peer.set, ByteReader(key.substr(prefix.size())).key_u64(),
                                  client_id);
                         return true;
                     });
}

void PeerWills::add(const Peer& peer, std::uint64_t n, std::string_view client_id) {
    remember(peer.set, n, client_id);
    if (peer.indexed_from != 0) {
        context_.kv.put(key_of(Table::kPeerWill, peer.set.value(), n), client_id);
    }
}

void PeerWills::remember(GroupId set, std::uint64_t n, std::string_view client_id) {
    wills_.emplace(std::pair(set, n), client_id);
    PeerItemRefs& of_client = wills_by_client_[std::string(client_id)];
    // The list is sorted as load() would build it, because waiting replies store it in the table.
    const auto at =
        std::upper_bound(of_client.begin(), of_client.end(), std::pair(set, n),
                         [](const std::pair<GroupId, std::uint64_t>& a, const PeerItemRef& b) {
                             return a < std::pair(b.set, b.n);
                         });
    of_client.insert(at, PeerItemRef{set, n});
}

PeerItemRefs PeerWills::of(std::string_view client_id) const {
    const auto found = wills_by_client_.find(client_id);
    return found == wills_by_client_.end() ? PeerItemRefs{} : found->second;
}

void PeerWills::forget(GroupId set, std::uint64_t first, std::uint64_t last) {
    auto at = wills_.lower_bound(std::pair(set, first));
    while (at != wills_.end() && at->first.first == set && at->first.second <= last) {
        const auto by_client = wills_by_client_.find(at->second);
        PeerItemRefs& left = by_client->second;  // of this will, and perhaps of the next one here
        left.erase(std::remove_if(left.begin(), left.end(),
                                  [&](const PeerItemRef& one) {
                                      return one.set == set && one.n == at->first.second;
                                  }),
                   left.end());
        if (left.empty()) {
            wills_by_client_.erase(by_client);
        }
        if (!context_.below_level_21()) {
            context_.kv.erase(key_of(Table::kPeerWill, set.value(), at->first.second));
        }
        at = wills_.erase(at);
    }
}

}  // namespace causeway::state
