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
    Reconciler(const std::vector<Machine*>& machines, const SlotMap* grown)
        : slots_(grown != nullptr
                     ? *grown
                     : SlotMap::even(GroupId(1), static_cast<std::uint32_t>(machines.size()))),
          grown_(grown != nullptr) {
        const std::vector<GroupId> ids = slots_.sets();
        std::map<GroupId, Machine*> held;
        for (std::size_t i = 0; grown_ && i < ids.size(); ++i) {
            if (machines[i]->applied()) {
                held.emplace(ids[i], machines[i]);
            }
        }
        for (const auto& [channel, count] : end_broken_split(held, slots_)) {
            missed_.push_back({channel.first, channel.second, count});
        }
        for (Machine* machine : machines) {
            sets_.emplace_back(ids[sets_.size()], *machine);
        }
    }

    std::vector<MissedItems> run(std::uint64_t skipped, SetMs now) {
        for (Set& set : sets_) {
            begin_entry(set);
        }
        // A lost set is empty and has no format level, so any set's level decides.
        const bool leaps = std::ranges::any_of(
            sets_, [](const Set& set) { return !set.parts.context.below_level_21(); });
        skip_numbers(skipped, leaps ? std::optional(now) : std::nullopt);
        for (Set& from : sets_) {
            for (Set& to : sets_) {
                if (from.id != to.id) {
                    align_peer_channel(from, to);
                }
            }
        }
        agree_on_spread();
        for (Set& from : sets_) {
            copy_interests(from);
        }
        agree_on_queues();
        agree_on_outboxes();
        agree_on_streams();
        for (Set& set : sets_) {
            if (leaps) {
                set.parts.stream_service.plan_leaps_for_replaced(now);
            }
            finish_entry(set);
        }
        return std::move(missed_);
    }

private:
    struct Set {
        Set(GroupId number, Machine& of)
            : id(number),
              machine(of),
              parts(*of.parts_),
              found_meta(parts.context.meta),
              found_queues(parts.context) {
            CW_CHECK(found_queues.load(), "the machine has loaded the same rows");
        }
        GroupId id;
        Machine& machine;
        Machine::Parts& parts;
        // These two members keep the set's state from before the reconciliation.
        Meta found_meta;
        QueueParts found_queues;
        Outputs outputs;  // Nobody is there to take them.
    };

    // A set whose log ends before its first layout would take every queue for its own.
    void begin_entry(Set& set) {
        set.parts.context.begin_entry(no_entry_, set.outputs);
        if (sets_.size() > 1) {
            set.parts.exchange.set_layout(SetLayout{set.id, slots_});
        }
        // A set that knows of no split would take the founding layout from its next leader.
        if (SplitRow& split = set.parts.context.split; grown_ && !split.child) {
            split.begin(SplitStage::kSettled, sets_.front().id, sets_.back().id, true);
        }
    }

    static void finish_entry(Set& set) {
        Machine::Parts& parts = set.parts;
        // A packet id that stayed held would swallow the client's next message with that id.
        for (const auto& [id, session] : parts.sessions.table.all()) {
            parts.sessions.incoming.release_all(*session);
        }
        parts.sessions.presences.resend_all();  // another set may have lost who is present here
        // The control group numbers the alarms, and it may be behind this set.
        parts.context.kv.erase(key_of(Table::kAnnounced));
        parts.shortages.reset_after_recovery();
        parts.queue_service.end_entry();
        parts.stream_service.repeat_lost_requests();
        parts.stream_service.end_entry();
        parts.context.out = nullptr;
        parts.context.entry = nullptr;
        parts.context.logged = false;
        set.machine.commit();
    }

    // The lost part of a set may have begun an outbox that another set shows. An empty set has
    // also forgotten the leaps of earlier recoveries, which are in the ids of the others.
    void skip_numbers(std::uint64_t skipped, std::optional<SetMs> leaps_until) {
        std::set<std::string> sinks;
        std::uint64_t next_id = 0;
        for (const Set& set : sets_) {
            next_id = std::max(next_id, set.found_meta.next_id);
            for (const QueueStatus& outbox : set.parts.queues.status(QueueKind::kOutbox)) {
                sinks.insert(outbox.name);
            }
        }
        for (Set& set : sets_) {
            const std::uint64_t count = skipped + (set.machine.applied() ? 0 : next_id);
            for (const std::string& sink : sinks) {
                set.parts.queues.open(QueueKind::kOutbox, sink);
            }
            set.parts.applied = set.machine.applied().next();
            set.parts.skip_numbers(count);
            if (leaps_until) {
                set.parts.stream_service.plan_leaps(
                    {set.found_meta.time, *leaps_until - set.found_meta.calendar.offset()});
            } else {
                set.parts.stream_service.skip_offsets(count);
            }
            set.parts.context.meta.next_epoch += count;
            set.parts.records.skip_revisions(count);
        }
    }

    // INV-peer-stream needs acked <= accepted <= tail. Below that range the receiver would wait for
    // ever for deleted items, and above it the receiver would drop new items as repeats.
    void align_peer_channel(Set& from, Set& to) {
        const Peer* sender = from.parts.peers.find(to.id);
        const Peer* receiver = to.parts.peers.find(from.id);
        const std::uint64_t accepted = receiver == nullptr ? 0 : receiver->accepted;
        if (sender != nullptr && accepted < sender->acked) {
            missed_.push_back({from.id, to.id, sender->acked - accepted});
            Peer& behind = *to.parts.peers.open(from.id);
            behind.accepted = sender->acked;
            to.parts.peers.mark(behind);
        } else if (accepted > (sender == nullptr ? 0 : sender->tail)) {
            from.parts.peers.open(to.id)->tail = accepted;
            std::string answer;
            from.parts.exchange.acknowledged(PeerAcked{to.id, accepted}, answer);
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
                to.parts.sessions.index.drop_interest(from.id, filter);
            }
            // An interest that is held at QoS 0 may have missed the item that raised its QoS.
            for (const std::string& filter : wanted) {
                to.parts.sessions.index.add_interest(from.id, filter);
            }
        }
    }

    // All sets list prefixes in one order, so the longest list has all the others.
    void agree_on_spread() {
        std::vector<std::string> listed;
        std::uint64_t done = 0;
        for (const Set& set : sets_) {
            const SpreadRow& row = set.parts.context.spread;
            listed = row.prefixes.size() > listed.size() ? row.prefixes : listed;
            done = std::max(done, row.done);
        }
        for (Set& set : sets_) {
            if (!listed.empty()) {
                set.parts.spreading.catch_up(listed, done);
            }
        }
    }

    // The first set merges the stream definitions of all sets, and then all copy from it.
    void agree_on_streams() {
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

    void agree_on_outboxes() {
        for (Set& parent : sets_) {
            for (Set& child : sets_) {
                child.parts.queues.catch_up(parent.id, parent.parts.queues);
            }
        }
    }

    static std::uint64_t revision_of(const Part* part) {
        return part == nullptr ? 0 : part->definition.revision.number;
    }

    void agree_on_queues() {
        std::map<std::string_view, const Part*> newest;
        for (Set& set : sets_) {
            for (const auto& [name, part] : set.found_queues.all()) {
                const Part*& known = newest[name];
                known = known == nullptr || revision_of(&part) > revision_of(known) ? &part : known;
            }
        }
        for (const auto& [name, part] : newest) {
            agree_on_queue(*part);
        }
    }

    // A queue's revision is an id that its home set assigned. A revision that the home has not
    // reached is from its lost log. One that it has passed but lacks was replaced or deleted.
    void agree_on_queue(const Part& newest) {
        const std::string& name = newest.name;
        Set& home = *std::ranges::find(sets_, slots_.set_of(name), &Set::id);
        const Part* decided = home.found_queues.find(name);
        const bool crowded = decided != nullptr && decided->home_is_full;
        if (revision_of(&newest) >= home.found_meta.next_id) {
            decided = &newest;
            home.parts.queue_service.receive_from_peer(bytes_of({name, newest.definition}));
        }
        for (Set& set : sets_) {
            const Part* part = set.found_queues.find(name);
            if (set.id == home.id) {
                continue;
            }
            if (revision_of(decided) == 0 && revision_of(part) != 0) {
                if (has_missed(home, set)) {  // Otherwise the deletion is still in the stream.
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

    [[nodiscard]] bool has_missed(const Set& from, const Set& to) const {
        return std::any_of(missed_.begin(), missed_.end(), [&](const MissedItems& missed) {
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
        home.parts.peers.append(to.id, item);
    }

    SlotMap slots_;
    bool grown_;
    SharedBytes no_entry_;
    std::deque<Set> sets_;
    std::vector<MissedItems> missed_;
};

std::vector<MissedItems> reconcile(const std::vector<Machine*>& sets, std::uint64_t skipped,
                                   const SlotMap* grown, SetMs now) {
    return Reconciler(sets, grown).run(skipped, now);
}

}  // namespace causeway::state
