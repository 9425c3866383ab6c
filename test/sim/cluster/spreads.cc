#include "test/sim/cluster/spreads.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <absl/strings/str_cat.h>

#include "core/message/run.h"
#include "core/state/table/rows.h"
#include "core/state/table/tables.h"
#include "test/core/state/audit.h"

namespace causeway::sim {

Spreads::Spreads(SimCluster& cluster, Fleet& fleet, SplitFaults& split_faults, SpreadTotals& totals)
    : cluster_(cluster),
      world_(cluster.around.world),
      fleet_(fleet),
      split_faults_(split_faults),
      totals_(totals) {
    totals_.runs = 1;
    cluster.split_check.on_entry = [this](GroupId set, const state::Machine& machine,
                                          std::string_view entry) {
        read(set, machine, entry);
        world_.after(0, [this, set, &machine] { look(set, machine); });
    };
    act();
}

// --- the operator --------------------------------------------------------------------------------

void Spreads::list(std::string prefix, TimeUs delay) {
    orders_.push_back({std::move(prefix), world_.now() + delay});
}

void Spreads::hurry() {
    for (Order& order : orders_) {
        order.due = std::min(order.due, world_.now());
    }
    for (const auto& [set, progress] : progress_) {
        totals_.spread_amid_faults = std::max(totals_.spread_amid_faults, progress.done);
    }
}

void Spreads::act() {
    world_.after(world_.delay(10 * kMs, 200 * kMs), [this] { act(); });
    for (Order& order : orders_) {
        // A promotion by force may go back to before the listing.
        const bool forgotten = fleet_.went_back && order.generation != fleet_.generation();
        if ((!order.answered || forgotten) && order.due <= world_.now()) {
            order.due = world_.now() + 300 * kMs;
            ask(order);
        }
    }
}

void Spreads::ask(Order& order) {
    const Fleet::Gateway to = fleet_.pick_gateway();
    if (to.gateway == nullptr) {
        return;
    }
    to.host->soon(world_.delay(100, 3 * kMs), [&order, gateway = to.gateway,
                                               generation = fleet_.generation()] {
        std::string command;
        encode(CommandHeader{}, SpreadOrder{SpreadOrder::Action::kList, order.prefix}, command);
        gateway->ask(gateway->streams().owner(kSpreadListSlot), command,
                     [&order, generation](ResultCode code, std::string_view) {
                         if (code == ResultCode::kOk) {
                             order.answered = true;
                             order.generation = generation;
                         }
                     });
    });
}

// --- the entries ---------------------------------------------------------------------------------

void Spreads::read(GroupId set, const state::Machine& machine, std::string_view entry) {
    if (progress_[set].listed == 0) {
        return;
    }
    ByteReader frames(entry.substr(std::min(entry.size(), kEntryHeaderBytes)));
    for (std::string_view bytes; next_frame(frames, bytes);) {
        ByteReader in(bytes);
        CommandHeader header;
        if (!decode_header(in, header)) {
            continue;
        }
        if (Publish one; header.kind == CommandKind::kPublish && decode(in, one)) {
            read(machine, header, one);
        } else if (PublishRun run; header.kind == CommandKind::kRun && decode(in, run)) {
            for (RunReader reader(header, run); reader.next();) {
                read(machine, reader.header(), reader.publish());
            }
        } else if (PeerItems items; header.kind == CommandKind::kPeerItems && decode(in, items)) {
            read(machine, items);
        }
    }
}

void Spreads::read(const state::Machine& machine, const CommandHeader& header,
                   const Publish& publish) {
    const auto position = machine.stream_position(header.stream);
    if (!position || publish.epoch == 0 || publish.cover != 0) {
        return;
    }
    const bool is_new = header.seq > *position;
    if (publish.at_home) {
        totals_.at_home += is_new ? 1 : 0;
    } else if (publish.qos == 1 && machine.spread().spread_prefixes.covers(publish.topic)) {
        ++totals_.rerouted;
        if (is_new) {
            world_.fail(absl::StrCat("INV-spread-switch: the owner takes a direct publish to ",
                                     std::string(publish.topic), " behind the switch"));
        }
    }
}

void Spreads::read(const state::Machine& machine, const PeerItems& items) {
    const std::uint64_t accepted = machine.peer(items.from).accepted;
    ByteReader in(items.items);
    std::uint64_t n = 0;
    for (std::string_view bytes; next_peer_item(in, n, bytes);) {
        PeerItem item;
        totals_.forwarded += n > accepted && decode(bytes, item) && item.served.groups ? 1 : 0;
    }
}

// --- faults --------------------------------------------------------------------------------------

void Spreads::look(GroupId set, const state::Machine& machine) {
    constexpr std::array kWords{"tells its hints", "awaits their confirmation", "is ready",
                                "closes"};
    const state::SpreadRow& row = machine.spread();
    const Progress now{row.prefixes.size(), row.spread_prefix_count, row.phase, row.leader_action};
    const Progress before = std::exchange(progress_[set], now);
    if (now == before || machine.split().stage == SplitStage::kMirror) {
        return;
    }
    totals_.reopened += before.turn == SpreadTurn::kClosing && now.done == before.done &&
                                now.phase == state::SpreadPhase::kReady
                            ? 1
                            : 0;
    world_.note(
        absl::StrCat("spread: set ", set.value(), " has ", row.spread_prefix_count, " of ",
                     row.prefixes.size(), " prefixes",
                     row.has_prefix_being_spread()
                         ? absl::StrCat(", and for ", row.prefixes[row.spread_prefix_count], " it ",
                                        kWords.at(static_cast<std::size_t>(row.phase)))
                         : "",
                     row.leader_action == SpreadTurn::kDue ? ", as are all others" : ""));
    if (!fleet_.finishing) {
        hinder(set, machine);
    }
}

void Spreads::hinder(GroupId set, const state::Machine& machine) {
    Random& random = world_.random;
    const state::SpreadRow& row = machine.spread();
    // An owner that waits for the others still takes direct publishes, which then fill its ways.
    const bool owner_waits =
        row.phase == state::SpreadPhase::kReady && row.leader_action == SpreadTurn::kNone &&
        cluster_.truth().slots.set_of(row.prefixes[row.spread_prefix_count]) == set;
    for (const GroupId to : cluster_.around.sets()) {
        if (to != set && random.chance(owner_waits ? 3 : 1, 5)) {
            const TimeUs held = world_.delay(20 * kMs, 1'500 * kMs);
            world_.note(absl::StrCat("the way from set ", set.value(), " to set ", to.value(),
                                     " is held for ", held / kMs, " ms"));
            cluster_.network.hold(set, to, held);
        }
    }
    if (row.leader_action == SpreadTurn::kDue && random.chance(1, 3)) {
        split_faults_.doze();
    }
    if (random.chance(1, row.leader_action == SpreadTurn::kNone ? 24 : 8)) {
        world_.after(random.chance(1, 2) ? 0 : world_.delay(0, 200 * kMs), [this, set] {
            if (SimNode* leader = cluster_.faults.leader(set)) {
                cluster_.faults.strike(*leader);
            }
        });
    }
}

// --- at rest -------------------------------------------------------------------------------------

std::string Spreads::unfinished(const SimCluster& serving) const {
    std::string text;
    for (const GroupId set : serving.around.sets()) {
        SimNode* leader = serving.faults.leader(set);
        if (leader == nullptr) {
            return absl::StrCat("set ", set.value(), " has no leader");
        }
        const state::Machine& machine = leader->machine(set);
        const auto lacking = std::ranges::find_if(orders_, [&](const Order& order) {
            return !machine.spread().spread_prefixes.covers(order.prefix);
        });
        if (lacking == orders_.end()) {
            continue;
        }
        absl::StrAppend(&text, text.empty() ? "" : "; ", "set ", set.value(), " does not spread ",
                        lacking->prefix);
        if (SpreadView view; machine.spread().has_prefix_being_spread()) {
            const RecordsFound found =
                machine.read_records({std::string(kSpreadQuery), false, {}, 1});
            if (!found.records.empty() && decode(found.records.front().value, view)) {
                absl::StrAppend(&text, " (it waits for: ", view.waits_for, ")");
            }
        }
    }
    return text;
}

std::string Spreads::judge(const SimCluster& serving, bool sinks_called) {
    std::deque<HashedKv> tables;
    std::vector<state::AuditedSet> sets;
    for (const GroupId set : serving.around.sets()) {
        SimNode& node = *serving.faults.find(serving.around.checker.members(set).voters.front());
        HashedKv& kv = tables.emplace_back(node.kv(set).committed(), Index());
        sets.push_back({set, kv, node.machine(set)});
        totals_.spread = node.machine(set).spread().spread_prefix_count;
        for (const auto& [key, value] : kv.rows()) {
            state::Queue outbox;
            if (sinks_called && key.starts_with(key_of(state::Table::kQueue)) &&
                decode(value, outbox) && outbox.awaits) {
                return absl::StrCat("INV-spread-switch: a sink of set ", set.value(),
                                    " still waits for set ", outbox.awaits.value());
            }
        }
    }
    const std::string wrong = state::audit_hints(sets);
    return wrong.empty() ? "" : "INV-hint-covers: " + wrong;
}

}  // namespace causeway::sim
