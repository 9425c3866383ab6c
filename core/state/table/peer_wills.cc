#include "core/state/table/peer_wills.h"

#include <algorithm>

#include "core/state/table/peers.h"
#include "core/state/table/tables.h"

namespace causeway::state {

void InFlightWills::load(Peer& peer, const Items& items) {
    items.scan(peer.queue, peer.acked + 1,
               peer.indexed_from == 0 ? peer.tail : peer.indexed_from - 1,
               [&](std::uint64_t item_number, std::string_view record) {
                   Item stored;
                   PeerItem item;
                   peer.loaded = item_number;
                   if (decode(record, stored) && decode(stored.message.body, item) && item.will) {
                       add_to_indexes(peer.set, item_number, item.client_id);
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
                         add_to_indexes(peer.set, ByteReader(key.substr(prefix.size())).key_u64(),
                                        client_id);
                         return true;
                     });
}

void InFlightWills::add_will(const Peer& peer, std::uint64_t item_number,
                             std::string_view client_id) {
    add_to_indexes(peer.set, item_number, client_id);
    if (peer.indexed_from != 0) {
        context_.kv.put(key_of(Table::kPeerWill, peer.set.value(), item_number), client_id);
    }
}

void InFlightWills::add_to_indexes(GroupId set, std::uint64_t item_number,
                                   std::string_view client_id) {
    client_id_by_item_.emplace(std::pair(set, item_number), client_id);
    PeerItemRefs& of_client = wills_by_client_[std::string(client_id)];
    // The list is sorted as load() would build it, because waiting replies store it in the table.
    const auto at =
        std::upper_bound(of_client.begin(), of_client.end(), std::pair(set, item_number),
                         [](const std::pair<GroupId, std::uint64_t>& a, const PeerItemRef& b) {
                             return a < std::pair(b.set, b.item_number);
                         });
    of_client.insert(at, PeerItemRef{set, item_number});
}

PeerItemRefs InFlightWills::wills_of_client(std::string_view client_id) const {
    const auto found = wills_by_client_.find(client_id);
    return found == wills_by_client_.end() ? PeerItemRefs{} : found->second;
}

void InFlightWills::forget_wills_in_item_range(GroupId set, std::uint64_t first,
                                               std::uint64_t last) {
    auto at = client_id_by_item_.lower_bound(std::pair(set, first));
    while (at != client_id_by_item_.end() && at->first.first == set && at->first.second <= last) {
        const auto by_client = wills_by_client_.find(at->second);
        PeerItemRefs& left = by_client->second;
        left.erase(std::remove_if(left.begin(), left.end(),
                                  [&](const PeerItemRef& one) {
                                      return one.set == set && one.item_number == at->first.second;
                                  }),
                   left.end());
        if (left.empty()) {
            wills_by_client_.erase(by_client);
        }
        if (!context_.below_level_21()) {
            context_.kv.erase(key_of(Table::kPeerWill, set.value(), at->first.second));
        }
        at = client_id_by_item_.erase(at);
    }
}

}  // namespace causeway::state
