#include "core/state/reconcile.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/state/broken_split.h"
#include "core/state/machine_parts.h"
#include "core/state/partition/leaps.h"
#include "core/state/queue/parts.h"
#include "core/state/table/tables.h"

namespace causeway::state {

class Reconciler {
public:
    Reconciler(const std::vector<Machine*>& machines, const SlotMap* split_layout)
        : slot_map_(split_layout != nullptr
                        ? *split_layout
                        : SlotMap::even(GroupId(1), static_cast<std::uint32_t>(machines.size()))),
          has_split_(split_layout != nullptr) {
        const std::vector<GroupId> ids = slot_map_.sets();
        std::map<GroupId, Machine*> held;
        for (std::size_t i = 0; has_split_ && i < ids.size(); ++i) {
            if (machines[i]->applied()) {
                held.emplace(ids[i], machines[i]);
            }
        }
        for (const auto& [channel, count] : finish_interrupted_split(held, slot_map_)) {
            missed_items_.push_back({channel.first, channel.second, count});
        }
        for (Machine* machine : machines) {
            sets_.emplace_back(ids[sets_.size()], *machine);
        }
    }

    std::vector<LostPeerItems> run(std::uint64_t skip_count, SetMs now) {
        for (Set& set : sets_) {
            begin_entry(set);
        }
        // A lost set is empty and has no format level, so any set's level decides.
        const bool leaps = std::ranges::any_of(
            sets_, [](const Set& set) { return !set.parts.context.below_level_21(); });
        skip_numbers(skip_count, leaps ? std::optional(now) : std::nullopt);
        for (Set& from : sets_) {
            for (Set& to : sets_) {
                if (from.id != to.id) {
                    align_peer_channel(from, to);
                }
            }
        }
        reconcile_spread_prefixes();
        for (Set& from : sets_) {
            copy_interests(from);
        }
        reconcile_queues();
        reconcile_outboxes();
        reconcile_streams();
        for (Set& set : sets_) {
            if (leaps) {
                set.parts.stream_service.plan_offset_leaps_after_recovery(now);
            }
            finish_entry(set);
        }
        return std::move(missed_items_);
    }

private:
    struct Set {
        Set(GroupId number, Machine& of)
            : id(number),
              machine(of),
              parts(*of.parts_),
              original_meta(parts.context.meta),
              original_queues(parts.context) {
            CW_CHECK(original_queues.load(), "the machine has loaded the same rows");
        }
        GroupId id;
        Machine& machine;
        Machine::Parts& parts;
        Meta original_meta;
        QueueParts original_queues;
        Outputs outputs;  // A recovery sends no outputs.
    };

    // A set whose log ends before its first layout would take every queue for its own.
    void begin_entry(Set& set) {
        set.parts.context.begin_entry(empty_entry_, set.outputs);
        if (sets_.size() > 1) {
            set.parts.peer_item_receiver.set_layout(SetLayout{set.id, slot_map_});
        }
        // A set that knows of no split would take the founding layout from its next leader.
        if (SplitRow& split = set.parts.context.split; has_split_ && !split.child) {
            split.reset_for_split(SplitStage::kSettled, sets_.front().id, sets_.back().id, true);
        }
    }

    static void finish_entry(Set& set) {
        Machine::Parts& parts = set.parts;
        // A packet id that stayed held would swallow the client's next message with that id.
        for (const auto& [id, session] : parts.sessions.table.all()) {
            parts.sessions.incoming_qos2_ids.release_all(*session);
        }
        parts.sessions.shared_subscriber_counts.resend_all();  // Other sets may have lost them.
        // The control group numbers the alarms, and it may be behind this set.
        parts.context.kv.erase(key_of(Table::kAnnounced));
        parts.shortages.reset_after_recovery();
        parts.queue_service.end_entry();
        parts.stream_service.resync_sets_after_recovery();
        parts.stream_service.end_entry();
        parts.context.out = nullptr;
        parts.context.entry = nullptr;
        parts.context.logged = false;
        set.machine.commit();
    }

    // A set's lost entries may have created an outbox that another set has. An empty set has also
    // forgotten how far earlier recoveries advanced the ids, which the other sets' ids show.
    void skip_numbers(std::uint64_t skip_count, std::optional<SetMs> leaps_until) {
        std::set<std::string> sinks;
        std::uint64_t next_id = 0;
        for (const Set& set : sets_) {
            next_id = std::max(next_id, set.original_meta.next_id);
            for (const QueueStatus& outbox : set.parts.queues.status(QueueKind::kOutbox)) {
                sinks.insert(outbox.name);
            }
        }
        for (Set& set : sets_) {
            const std::uint64_t count = skip_count + (set.machine.applied() ? 0 : next_id);
            for (const std::string& sink : sinks) {
                set.parts.queues.open(QueueKind::kOutbox, sink);
            }
            set.parts.applied_index = set.machine.applied().next();
            set.parts.skip_ids_after_restore(count);
            if (leaps_until) {
                set.parts.stream_service.plan_offset_leaps(
                    {set.original_meta.time, *leaps_until - set.original_meta.calendar.offset()});
            } else {
                set.parts.stream_service.advance_all_end_offsets(count);
            }
            set.parts.context.meta.next_epoch += count;
            set.parts.device_records.skip_revisions(count);
        }
    }

    // INV-peer-stream needs acked <= accepted <= tail. Below that range the receiver would wait for
    // ever for deleted items, and above it the receiver would drop new items as repeats.
    void align_peer_channel(Set& from, Set& to) {
        const Peer* sender = from.parts.peer_channels.find(to.id);
        const Peer* receiver = to.parts.peer_channels.find(from.id);
        const std::uint64_t accepted = receiver == nullptr ? 0 : receiver->accepted;
        if (sender != nullptr && accepted < sender->acked) {
            missed_items_.push_back({from.id, to.id, sender->acked - accepted});
            Peer& behind = *to.parts.peer_channels.open(from.id);
            behind.accepted = sender->acked;
            to.parts.peer_channels.mark(behind);
        } else if (accepted > (sender == nullptr ? 0 : sender->tail)) {
            from.parts.peer_channels.open(to.id)->tail = accepted;
            std::string answer;
            from.parts.peer_item_receiver.acknowledged(PeerAcked{to.id, accepted}, answer);
        }
    }

    // Rebuilds the other sets' interests from what the sessions of `from` ask. Interest items that
    // are still in a peer channel do no harm, as the last one for a filter says the same.
    void copy_interests(Set& from) {
        std::map<GroupId, std::set<std::string>> asked;
        const std::string prefix = key_of(Table::kAsked);
        from.parts.context.kv.scan(
            prefix, after_prefix(prefix), [&](std::string_view key, std::string_view row) {
                PeerItemRefs told;
                CW_CHECK(decode(row, told), "the machine has loaded the same rows");
                for (const PeerItemRef& one : told) {
                    asked[one.set].emplace(key.substr(prefix.size()));
                }
                return true;
            });
        const std::string held = key_of(Table::kInterest, from.id.value());
        for (Set& to : sets_) {
            const std::set<std::string>& wanted = asked[to.id];
            std::vector<std::string> surplus;
            to.parts.context.kv.scan(held, after_prefix(held),
                                     [&](std::string_view key, std::string_view) {
                                         std::string filter(key.substr(held.size()));
                                         if (!wanted.contains(filter)) {
                                             surplus.push_back(std::move(filter));
                                         }
                                         return true;
                                     });
            for (const std::string& filter : surplus) {
                to.parts.sessions.subscription_index.drop_interest(from.id, filter);
            }
            // An interest that is held at QoS 0 may have missed the item that raised its QoS.
            for (const std::string& filter : wanted) {
                to.parts.sessions.subscription_index.add_interest(from.id, filter);
            }
        }
    }

    // All sets list prefixes in one order, so the longest list has all the others.
    void reconcile_spread_prefixes() {
        std::vector<std::string> listed;
        std::uint64_t done = 0;
        for (const Set& set : sets_) {
            const SpreadRow& row = set.parts.context.spread;
            listed = row.prefixes.size() > listed.size() ? row.prefixes : listed;
            done = std::max(done, row.spread_prefix_count);
        }
        for (Set& set : sets_) {
            if (!listed.empty()) {
                set.parts.spreading.catch_up_after_recovery(listed, done);
            }
        }
    }

    // The first set merges the stream definitions of all sets, and then all copy from it.
    void reconcile_streams() {
        StreamService& first = sets_.front().parts.stream_service;
        for (const Set& set : sets_) {
            first.copy_newer_definitions(set.parts.stream_service);
        }
        for (Set& set : sets_) {
            set.parts.stream_service.copy_newer_definitions(first);
            for (const Set& other : sets_) {
                if (other.id != set.id) {
                    set.parts.stream_service.copy_unread_offsets(other.id,
                                                                 other.parts.stream_service);
                }
            }
        }
    }

    void reconcile_outboxes() {
        for (Set& parent : sets_) {
            for (Set& child : sets_) {
                child.parts.queues.catch_up(parent.id, parent.parts.queues);
            }
        }
    }

    static std::uint64_t revision_of(const QueuePart* part) {
        return part == nullptr ? 0 : part->definition.revision.number;
    }

    void reconcile_queues() {
        std::map<std::string_view, const QueuePart*> newest;
        for (Set& set : sets_) {
            for (const auto& [name, part] : set.original_queues.by_name()) {
                const QueuePart*& known = newest[name];
                known = known == nullptr || revision_of(&part) > revision_of(known) ? &part : known;
            }
        }
        for (const auto& [name, part] : newest) {
            reconcile_queue(*part);
        }
    }

    // A queue's revision is an id that its home set assigned. A revision that the home has not
    // reached is from its lost log. One that it has passed but lacks was replaced or deleted.
    void reconcile_queue(const QueuePart& newest) {
        const std::string& name = newest.name;
        Set& home = *std::ranges::find(sets_, slot_map_.set_of(name), &Set::id);
        const QueuePart* decided = home.original_queues.find_part(name);
        const bool crowded = decided != nullptr && decided->home_is_full;
        if (revision_of(&newest) >= home.original_meta.next_id) {
            decided = &newest;
            home.parts.queue_service.receive_from_peer(bytes_of({name, newest.definition}));
        }
        for (Set& set : sets_) {
            const QueuePart* part = set.original_queues.find_part(name);
            if (set.id == home.id) {
                continue;
            }
            if (revision_of(decided) == 0 && revision_of(part) != 0) {
                // Otherwise the deletion is in the peer channel.
                if (has_missed_items(home, set)) {
                    set.parts.queue_service.receive_from_peer(bytes_of({name, mq::Delete{}}));
                }
                continue;
            }
            if (revision_of(part) != revision_of(decided)) {
                send_queue_command(home, set, {name, decided->definition});
            }
            if ((part != nullptr && part->home_is_full) != crowded) {
                send_queue_command(home, set, {name, mq::Crowded{crowded}});
            }
        }
    }

    [[nodiscard]] bool has_missed_items(const Set& from, const Set& to) const {
        return std::any_of(missed_items_.begin(), missed_items_.end(),
                           [&](const LostPeerItems& missed) {
                               return missed.from == from.id && missed.to == to.id;
                           });
    }

    static std::string bytes_of(const mq::Command& command) {
        std::string bytes;
        mq::encode(command, bytes);
        return bytes;
    }

    // The command goes by the peer channel, so that it follows the older definitions in there.
    static void send_queue_command(Set& home, const Set& to, const mq::Command& command) {
        const std::string bytes = bytes_of(command);
        PeerItem item;
        item.kind = PeerItemKind::kQueue;
        item.body = bytes;
        home.parts.peer_channels.append(to.id, item);
    }

    SlotMap slot_map_;
    bool has_split_;
    SharedBytes empty_entry_;
    std::deque<Set> sets_;
    std::vector<LostPeerItems> missed_items_;
};

std::vector<LostPeerItems> reconcile_recovered_sets(const std::vector<Machine*>& sets,
                                                    std::uint64_t skip_count,
                                                    const SlotMap* split_layout, SetMs now) {
    return Reconciler(sets, split_layout).run(skip_count, now);
}

}  // namespace causeway::state
