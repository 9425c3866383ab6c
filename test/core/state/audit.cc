#include "test/core/state/audit.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/message/spread.h"
#include "core/message/usage.h"
#include "core/state/partition/model.h"
#include "core/state/table/item.h"
#include "core/state/table/rows.h"
#include "core/state/table/session.h"
#include "core/state/table/streams.h"
#include "core/state/table/tables.h"
#include "core/state/table/work.h"
#include "test/core/state/queue/queue_audit.h"

namespace causeway::state {
namespace {

struct Tally {
    std::uint64_t items = 0;
    std::uint64_t due = 0;
    std::uint64_t last = 0;  // the highest number of an item
};

struct Found {
    std::map<std::uint64_t, Tally> by_queue;
    std::set<std::uint64_t> referenced;
    std::set<std::uint64_t> bodies;
    std::set<std::pair<std::uint64_t, std::uint64_t>> due_items;  // queue, n: by their record
    std::set<std::uint64_t> purging;                              // inboxes of ended sessions
    std::uint64_t retained = 0;
    std::set<std::string> expiring;  // topics of those that expire
    std::uint64_t damaged = 0;
    std::map<std::uint64_t, std::uint64_t> lowest_pins;  // by audience
    std::uint64_t owed_by_audiences = 0;

    void pin(std::uint64_t audience, std::uint64_t position) {
        const auto at = lowest_pins.emplace(audience, position).first;
        at->second = std::min(at->second, position);
    }
};

void scan_table(Kv& kv, Table table, Kv::Visitor visitor) {
    const std::string prefix = key_of(table);
    kv.scan(prefix, after_prefix(prefix), visitor);
}

Found read_tables(Kv& kv, const std::set<std::uint64_t>& trash) {
    Found found;
    scan_table(kv, Table::kItem, [&](std::string_view key, std::string_view value) {
        ByteReader reader(key.substr(1));
        const std::uint64_t queue = reader.key_u64();
        if (trash.contains(queue)) {
            return true;
        }
        const std::uint64_t n = reader.key_u64();
        Item item;
        found.damaged += decode(value, item) ? 0 : 1;
        found.by_queue[queue].items += std::max<std::uint64_t>(item.range.count, 1);
        if (item.range.count != 0) {
            found.pin(item.range.audience_id, item.range.first);
        }
        found.by_queue[queue].last = n;
        if (item.body_id != 0) {
            found.referenced.insert(item.body_id);
        }
        if (item.visible_at != 0) {
            found.due_items.emplace(queue, n);
        }
        return true;
    });
    scan_table(kv, Table::kDue, [&](std::string_view key, std::string_view) {
        ByteReader reader(key.substr(1));
        const std::uint64_t queue = reader.key_u64();
        if (trash.contains(queue)) {
            return true;
        }
        reader.key_u64();
        ++found.by_queue[queue].due;
        found.damaged += found.due_items.contains({queue, reader.key_u64()}) ? 0 : 1;
        return true;
    });
    scan_table(kv, Table::kBody, [&](std::string_view key, std::string_view) {
        found.bodies.insert(ByteReader(key.substr(1)).key_u64());
        return true;
    });
    scan_table(kv, Table::kWork, [&](std::string_view, std::string_view value) {
        ByteReader reader(value);
        if (reader.u8() == static_cast<std::uint8_t>(WorkItem::Kind::kPurge)) {
            found.purging.insert(reader.varint());
        }
        return true;
    });
    scan_table(kv, Table::kRetained, [&](std::string_view key, std::string_view value) {
        ++found.retained;
        ByteReader reader(value);
        reader.u8();
        if (reader.varint() != 0) {
            found.expiring.emplace(key.substr(1));
        }
        return true;
    });
    std::set<std::string> devices;
    scan_table(kv, Table::kLastSeen, [&](std::string_view key, std::string_view) {
        devices.emplace(key.substr(1));
        return true;
    });
    for (const std::string& device : devices) {
        std::string record;
        found.damaged += kv.get(key_of(Table::kRecord, device), record) ? 0 : 1;
    }
    // A message that a gap has put off stays listed at the later time, even when it is gone.
    Meta meta;
    std::string stored;
    const bool had_gap = kv.get(key_of(Table::kMeta), stored) && decode(stored, meta) &&
                         meta.calendar.downtime_since(0) != 0;
    std::size_t listed = 0;
    scan_table(kv, Table::kRetainedDue, [&](std::string_view key, std::string_view) {
        if (key.size() > 1) {  // else the time of the next look
            const bool expires = found.expiring.contains(std::string(key.substr(9)));
            listed += expires ? 1 : 0;
            found.damaged += expires || had_gap ? 0 : 1;
        }
        return true;
    });
    found.damaged +=
        listed == found.expiring.size() || (had_gap && listed > found.expiring.size()) ? 0 : 1;
    return found;
}

class Report {
public:
    void equal(std::string_view what, std::uint64_t a, std::uint64_t b) {
        if (a != b) {
            text_ += std::string(what) + ": " + std::to_string(a) + " is not " + std::to_string(b) +
                     "\n";
        }
    }
    void require(bool holds, std::string_view otherwise) {
        if (!holds) {
            text_.append(otherwise).append("\n");
        }
    }
    [[nodiscard]] std::string text() const { return text_; }

private:
    std::string text_;
};

std::uint64_t last_item_of(const Found& found, std::uint64_t queue) {
    const auto tally = found.by_queue.find(queue);
    return tally == found.by_queue.end() ? 0 : tally->second.last;
}

template <typename Value>
bool are_distinct(std::vector<Value> values) {
    std::sort(values.begin(), values.end());
    return std::adjacent_find(values.begin(), values.end()) == values.end();
}

void audit_channels(Kv& kv, Report& report) {
    scan_table(kv, Table::kStream, [&](std::string_view, std::string_view value) {
        Stream stream;
        report.require(decode(value, stream), "the row of a stream is damaged");
        std::uint64_t before = 0;
        for (const Stream::NotOk& result : stream.not_ok) {
            report.require(before < result.seq && result.seq <= stream.applied,
                           "INV-once-in-order: a command has two results, or one out of order");
            before = result.seq;
        }
        report.require(stream.died_at == 0 || stream.not_ok.empty(),
                       "INV-dead-gateway: a dead stream has the result of a command");
        return true;
    });
}

void audit_sessions(Kv& kv, const Found& found, const Statistics& all, Report& report) {
    std::uint64_t attached = 0;
    std::vector<std::string> client_ids;
    std::vector<std::uint64_t> epochs;
    scan_table(kv, Table::kSession, [&](std::string_view key, std::string_view value) {
        Session session;
        report.require(decode(value, session), "the row of a session is damaged");
        client_ids.push_back(session.client_id);
        epochs.push_back(session.epoch);
        attached += session.connection.attached ? 1 : 0;
        report.require(session.connection.attached || session.expiry_s != 0,
                       "INV-session-end: a session without an expiry has outlived its connection");
        const std::vector<std::uint16_t>& held = session.incoming;
        report.require(
            std::adjacent_find(held.begin(), held.end(), std::greater_equal<>()) == held.end(),
            "INV-qos2-once: the packet ids of a session repeat or are out of order");
        if (session.inbox) {
            const Inbox& inbox = *session.inbox;
            const std::uint64_t last = last_item_of(found, ByteReader(key.substr(1)).key_u64());
            report.require(std::max({inbox.cursor, inbox.pushed, last}) <= inbox.tail,
                           "INV-inbox-order: an inbox would give a number again");
        }
        return true;
    });
    report.equal("INV-epoch-fence: epochs that own a session", all.attached, attached);
    if (!epochs.empty()) {
        Meta meta;
        std::string row;
        report.require(kv.get(key_of(Table::kMeta), row) && decode(row, meta) &&
                           *std::max_element(epochs.begin(), epochs.end()) < meta.next_epoch,
                       "INV-one-owner: the set would give an epoch again");
    }
    report.require(are_distinct(std::move(epochs)), "INV-one-owner: two sessions have one epoch");
    report.require(are_distinct(std::move(client_ids)),
                   "INV-one-owner: a client id has two sessions");
}

// Adds the copies that have no row: those in the rows of sessions, and those that audiences owe.
void audit_audiences(Kv& kv, const Machine& machine, Found& found, Report& report) {
    std::set<std::uint64_t> orphans;
    scan_table(kv, Table::kSession, [&](std::string_view key, std::string_view value) {
        const std::uint64_t id = ByteReader(key.substr(1)).key_u64();
        Session session;
        decode(value, session);
        const SetLayout* layout = machine.layout();
        if (machine.split().stage == SplitStage::kHalf &&
            layout->slots.set_of(session.client_id) != layout->self) {
            orphans.insert(id);
        }
        for (const InFlight& sent : session.inbox ? session.inbox->in_flight : std::vector<InFlight>()) {
            report.require(session.connection.attached && sent.n > found.by_queue[id].last,
                           "INV-inbox-order: an item without a row is not among the last");
            ++found.by_queue[id].items;
            found.referenced.insert(sent.body_id);
        }
        return true;
    });
    std::map<std::uint64_t, AudienceRow> audiences;
    scan_table(kv, Table::kAudience, [&](std::string_view key, std::string_view value) {
        return decode(value, audiences[ByteReader(key.substr(1)).key_u64()]);
    });
    scan_table(kv, Table::kAudienceMember, [&](std::string_view key, std::string_view value) {
        AudienceMemberRow member;
        decode(value, member);
        const AudienceRow& audience = audiences[member.audience_id];
        const bool is_orphan = orphans.contains(ByteReader(key.substr(1)).key_u64());
        found.owed_by_audiences +=
            (is_orphan ? audience.end_at_split : audience.end).messages - member.place.messages;
        found.pin(member.audience_id, member.place.messages + 1);
        return true;
    });
    std::map<std::uint64_t, std::uint64_t> rows;
    scan_table(kv, Table::kAudienceLog, [&](std::string_view key, std::string_view value) {
        AudienceLogRow row;
        Item item;
        found.damaged += decode(value, row) && decode(row.item, item) ? 0 : 1;
        ++rows[ByteReader(key.substr(1)).key_u64()];
        if (item.body_id != 0) {
            found.referenced.insert(item.body_id);
        }
        return true;
    });
    for (const auto& [id, audience] : audiences) {
        report.equal("INV-audience: messages of a log", rows[id],
                     audience.end.messages + 1 - audience.first);
        const auto pin = found.lowest_pins.find(id);
        report.require(pin == found.lowest_pins.end() ? audience.is_trimming
                       : audience.is_trimming         ? audience.first <= pin->second
                                                      : audience.first == pin->second,
                       "INV-audience: a log has lost what is needed, or keeps what is not");
    }
    report.equal("INV-audience: logs", rows.size(), audiences.size());
}

void audit_peers(Kv& kv, const Found& found, Report& report) {
    scan_table(kv, Table::kPeer, [&](std::string_view, std::string_view value) {
        Peer peer;
        report.require(decode(value, peer), "the row of another set is damaged");
        report.require(peer.trimmed <= peer.acked,
                       "INV-peer-stream: an item was removed before the other set had applied it");
        report.require(std::max(peer.acked, last_item_of(found, peer.queue)) <= peer.tail,
                       "INV-peer-stream: the number of an item would be given again");
        return true;
    });
}

void audit_partitions(Kv& kv, Report& report) {
    std::vector<Partition> partitions;
    scan_table(kv, Table::kPartition, [&](std::string_view, std::string_view value) {
        report.require(read_row(value, partitions.emplace_back()),
                       "the row of a partition is damaged");
        return true;
    });
    for (const Partition& partition : partitions) {
        report.require(partition.start <= partition.end,
                       "INV-true-end: a partition starts behind its end");
        kv.scan(key_of(Table::kBatchIndex, partition.storage_id, partition.end),
                key_of(Table::kBatchIndex, partition.storage_id + 1),
                [&](std::string_view, std::string_view) {
                    report.require(false,
                                   "INV-one-offset: a batch lies behind its partition's end");
                    return false;
                });
    }
}

// "OWNER BUDGET" -> what it holds.
std::map<std::string, std::uint64_t> holdings_of(const Machine& machine) {
    UsageView view;
    decode(machine.read_records({std::string(kUsageQuery), false, {}, 1}).records.at(0).value, view);
    std::map<std::string, std::uint64_t> all;
    for (const OwnerUsage& one : view.owners) {
        for (const Holding& holding : one.holdings) {
            all[one.owner + " " + std::string(name(holding.budget))] = holding.held;
        }
    }
    return all;
}

// The ledger has the retained rows, and is what a machine makes of the table when it starts.
void audit_ledger(Kv& kv, const Machine& machine, Report& report) {
    auto holdings = holdings_of(machine);
    if (machine.applied().value() % 8 == 0) {
        Machine started(kv);
        report.equal("a start finds the same holdings",
                     started.load() && holdings_of(started) == holdings ? 1 : 0, 1);
    }
    std::map<std::string, std::uint64_t> rows;
    scan_table(kv, Table::kRetained, [&](std::string_view, std::string_view value) {
        RetainedRow row;
        decode(value, row);
        ++rows[std::string(owner_in(row.owner_and_member)) + " retained_messages"];
        return true;
    });
    for (const auto& [whose, count] : rows) {
        report.equal(whose, holdings[whose], count);
    }
}

// Whether the hint matches every topic that the filter matches.
bool stands_for(std::string_view hint, std::string_view filter) {
    const std::size_t hint_end = hint.find('/');
    const std::size_t filter_end = filter.find('/');
    const std::string_view wanted = hint.substr(0, hint_end);
    const std::string_view level = filter.substr(0, filter_end);
    if (wanted == "#" || (wanted != level && (wanted != "+" || level == "#"))) {
        return wanted == "#";
    }
    if (filter_end == std::string_view::npos) {
        return hint_end == std::string_view::npos || hint.substr(hint_end) == "/#";
    }
    return hint_end != std::string_view::npos &&
           stands_for(hint.substr(hint_end + 1), filter.substr(filter_end + 1));
}

// The ghosts in a half of a split need no hints.
std::string audit_hint_rows(Kv& kv, const Machine& machine) {
    const SpreadRow& spread = machine.spread();
    std::set<std::string> filters;
    if (!spread.spread_or_pending_prefixes.empty()) {
        scan_table(kv, Table::kSubscription, [&](std::string_view key, std::string_view) {
            if (spread.spread_or_pending_prefixes.covers(key.substr(9))) {
                filters.emplace(key.substr(9));
            }
            return true;
        });
    }
    std::string faults;
    scan_table(kv, Table::kHinted, [&](std::string_view key, std::string_view hint) {
        const std::string filter(key.substr(1));
        if (filters.erase(filter) == 0) {
            faults += "no subscription has the hinted filter " + filter + "\n";
        } else if (!stands_for(hint, filter)) {
            faults += "the hint " + std::string(hint) + " does not match " + filter + "\n";
        }
        return true;
    });
    for (const std::string& filter : filters) {
        if (spread.spread_prefixes.covers(filter) && machine.split().stage != SplitStage::kHalf) {
            faults += "the filter " + filter + " has no hint\n";
        }
    }
    return faults;
}

std::string hint_text(std::string_view hint, std::uint64_t of_set) {
    return "the hint " + std::string(hint) + " of set " + std::to_string(of_set);
}

}  // namespace

std::string audit_hints(const std::vector<AuditedSet>& sets) {
    std::string faults;
    for (const AuditedSet& set : sets) {
        const std::string name = "set " + std::to_string(set.id.value());
        if (const std::string own = audit_hint_rows(set.kv, set.machine); !own.empty()) {
            faults += "in " + name + " " + own;
        }
        std::set<std::string> wanted;
        for (const AuditedSet& other : sets) {
            scan_table(other.kv, Table::kHinted, [&](std::string_view, std::string_view hint) {
                if (other.id != set.id) {
                    wanted.insert(hint_text(hint, other.id.value()));
                }
                return true;
            });
        }
        scan_table(set.kv, Table::kInterest, [&](std::string_view key, std::string_view) {
            if (is_hint(key.substr(9))) {
                const std::string held =
                    hint_text(key.substr(10), ByteReader(key.substr(1)).key_u64());
                faults += wanted.erase(held) == 0 ? name + " keeps " + held + "\n" : "";
            }
            return true;
        });
        for (const std::string& hint : wanted) {
            faults += name + " lacks " + hint + "\n";
        }
    }
    return faults;
}

std::string audit(Kv& kv, const Machine& machine) {
    const QueueTables blocks = audit_queues(kv);
    Found found = read_tables(kv, blocks.trash);
    const Statistics all = machine.statistics();
    const Counters& c = all.counters;
    Report report;
    audit_audiences(kv, machine, found, report);
    report.equal("records that do not decode or fit together", found.damaged, 0);
    std::uint64_t queued = 0;
    std::uint64_t leased = 0;
    for (const QueueStatus& queue : all.queues) {
        queued += queue.messages;
        leased += queue.leased;
    }
    std::uint64_t owed = 0;
    for (const QueueStatus& outbox : all.outboxes) {
        owed += outbox.messages;
    }
    report.equal("inbox copies made",
                 c.inbox.acknowledged + c.inbox.expired + c.inbox.evicted + c.inbox.session_ended +
                     c.inbox.handed_over + c.inbox.moved + all.inbox_messages,
                 c.inbox.made);
    report.equal("queue copies made",
                 c.queue.acknowledged + c.queue.expired + c.queue.dead_lettered + c.queue.evicted +
                     c.queue.moved + queued,
                 c.queue.made);
    report.equal("sink copies made",
                 c.sink_delivered + c.sink_dead_lettered + c.sink_evicted + owed, c.sink_made);
    std::uint64_t items = 0;
    std::uint64_t due = 0;
    for (const auto& [queue, tally] : found.by_queue) {
        // What is left of an ended session waits for its purge and belongs to nobody.
        items += found.purging.contains(queue) ? 0 : tally.items;
        due += tally.due;
    }
    std::uint64_t for_peers = 0;
    for (const PeerStatus& peer : all.peers) {
        for_peers += peer.messages;
    }
    report.equal("items for other sets", c.peer.acknowledged + c.peer.evicted + for_peers,
                 c.peer.made);
    report.equal("items of other sets", c.peer.done + c.peer.expired + c.peer.invalid,
                 c.peer.accepted);
    report.equal("item records", items + blocks.messages + found.owed_by_audiences,
                 queued + owed + all.inbox_messages + (c.self_made - c.self_done) + for_peers);
    report.equal("due records", due + blocks.hidden, leased);
    report.equal("items that are due", found.due_items.size() + blocks.hidden, leased);
    report.equal("body records", found.bodies.size(), all.bodies);
    report.equal("retained records", found.retained, all.retained_messages);
    if (found.bodies != found.referenced) {
        report.equal("bodies with and without references", found.bodies.size(),
                     found.referenced.size());
        report.equal("bodies are the ones referenced", 0, 1);
    }
    audit_channels(kv, report);
    audit_sessions(kv, found, all, report);
    audit_peers(kv, found, report);
    audit_partitions(kv, report);
    if (machine.limits().level >= kLevelServedMin) {
        audit_ledger(kv, machine, report);
    }
    return blocks.faults + report.text() + audit_hint_rows(kv, machine);
}

}  // namespace causeway::state
