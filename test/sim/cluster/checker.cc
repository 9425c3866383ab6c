#include "test/sim/cluster/checker.h"

#include <algorithm>
#include <charconv>

#include "cluster/control/model.h"
#include "core/base/hash.h"
#include "core/message/body.h"
#include "core/message/run.h"
#include "core/raft/configuration.h"
#include "core/replica/replica.h"

namespace causeway::sim {
namespace {

constexpr std::size_t kIdDigits = 10;
constexpr std::size_t kReadBytes = 1U << 20;
// The first refusal after a loss tells a leader of it. Those that were under way do not count
// twice.
constexpr std::uint32_t kRefusalsMax = 4;

}  // namespace

std::string payload_of(std::uint64_t id) {
    std::string digits = std::to_string(id);
    digits.insert(0, kIdDigits - digits.size(), '0');
    return std::string(kIdMark) + digits;
}

std::uint64_t id_of(std::string_view payload) {
    if (!payload.starts_with(kIdMark) || payload.size() < kIdMark.size() + kIdDigits) {
        return 0;
    }
    std::uint64_t id = 0;
    const char* digits = payload.data() + kIdMark.size();
    std::from_chars(digits, digits + kIdDigits, id);
    return id;
}

ClusterChecker::ClusterChecker(World& world, std::size_t founders, std::uint32_t sets,
                               const raft::Options& limits)
    : world_(world), limits_(limits), last_founding_set_(sets) {
    for (std::uint64_t id = 1; id <= founders; ++id) {
        founders_.voters.push_back(NodeId(id));
    }
}

const ClusterChecker::Configurations& ClusterChecker::configurations(GroupId group) {
    Configurations& all = configurations_[group];
    if (all.empty()) {
        all[Index{}] = group <= last_founding_set_ ? founders_ : raft::Configuration{};
    }
    return all;
}

void ClusterChecker::founded(NodeId node, GroupId child, Index index) {
    configurations_[child][Index{}].voters = {node};
    applied_[child].assign(index.value(), Fact{Term(1)});
    applied_under_[child].assign(index.value(), Term(1));
}

void ClusterChecker::fail(const char* rule, NodeId node, GroupId group, const std::string& what) {
    world_.fail(std::string(rule) + ": node " + std::to_string(node.value()) + " set " +
                std::to_string(group.value()) + ": " + what);
}

void ClusterChecker::note_ids(GroupId group, std::uint64_t index, Term term,
                              std::string_view payload) {
    for (std::size_t at = payload.find(kIdMark); at != std::string_view::npos;
         at = payload.find(kIdMark, at + 1)) {
        if (const std::uint64_t id = id_of(payload.substr(at)); id != 0) {
            places_[id].push_back(Place{group, index, term});
        }
    }
    ByteReader frames(payload.substr(std::min(payload.size(), kEntryHeaderBytes)));
    for (std::string_view command; group && next_frame(frames, command);) {
        ByteReader in(command);
        CommandHeader header;
        if (!decode_header(in, header)) {
            continue;
        }
        if (Publish one;
            header.kind == CommandKind::kPublish && decode(in, one) && one.cover != 0) {
            given_to_partner.insert(id_of(parse_body(one.body).payload));
        } else if (PublishRun run;
                   header.kind == CommandKind::kRun && decode(in, run) && run.cover != 0) {
            for (RunReader reader(header, run); reader.next();) {
                given_to_partner.insert(id_of(parse_body(reader.publish().body).payload));
            }
        }
    }
}

ClusterChecker::Fact ClusterChecker::fact_of(Term term, std::string_view payload,
                                             std::uint8_t kind) {
    return Fact{term, hash64(payload, kind), payload.size()};
}

void ClusterChecker::cut_durable(Shadow& shadow, std::size_t size) {
    for (; shadow.durable.size() > size; shadow.durable.pop_back()) {
        shadow.cut_off.emplace(shadow.durable.size(), shadow.durable.back().term);
    }
}

void ClusterChecker::replace_durable(Shadow& shadow, std::vector<Fact> log) {
    const auto common = std::ranges::mismatch(shadow.durable, log).in2 - log.begin();
    cut_durable(shadow, static_cast<std::size_t>(common));
    shadow.durable = std::move(log);
}

void ClusterChecker::erase_durable(Shadow& shadow) {
    shadow.formers.push_back(Former{std::exchange(shadow.durable, {}), shadow.term});
    shadow.erasing = false;
    shadow.lost = {};
}

void ClusterChecker::lost(NodeId node, GroupId group, Index last) {
    Shadow& shadow = this->shadow(node, group);
    shadow.formers.push_back(Former{shadow.durable, shadow.term});
    shadow.lost = {shadow.durable.back().term, Index(shadow.durable.size())};
    shadow.refusals = 0;
    shadow.durable.resize(last.value());
}

replica::LogEnd ClusterChecker::lacks(NodeId node, GroupId group) {
    const Shadow& own = shadow(node, group);
    const replica::LogEnd end{own.durable.empty() ? Term{} : own.durable.back().term,
                              Index(own.durable.size())};
    return end < own.lost ? own.lost : replica::LogEnd{};
}

bool ClusterChecker::lacks_anything(NodeId node) {
    return std::any_of(applied_.begin(), applied_.end(), [&](const auto& group) {
        return lacks(node, group.first) != replica::LogEnd{};
    });
}

bool ClusterChecker::holds(NodeId node, GroupId group, replica::LogEnd entry) {
    const auto& durable = shadow(node, group).durable;
    return entry.index.value() <= durable.size() &&
           durable[entry.index.value() - 1].term == entry.term;
}

bool ClusterChecker::ends_at(NodeId node, GroupId group, replica::LogEnd entry) {
    return shadow(node, group).durable.size() == entry.index.value() && holds(node, group, entry);
}

// The disk holds the entry, or did until it was erased or damaged in term `since` or later.
bool ClusterChecker::confirmed(NodeId node, const Place& place, Term since) {
    const auto& formers = shadow(node, place.group).formers;
    return holds(node, place.group, {place.term, Index(place.index)}) ||
           std::any_of(formers.begin(), formers.end(), [&](const Former& former) {
               return former.term >= since && place.index <= former.log.size() &&
                      former.log[place.index - 1].term == place.term;
           });
}

void ClusterChecker::appending(NodeId node, const wal::Batch& batch) {
    Shadow& shadow = this->shadow(node, batch.group);
    if (batch.remove) {
        shadow.erasing = true;
        shadow.log.clear();
        return;
    }
    if (batch.truncate_from) {
        const std::uint64_t from = batch.truncate_from->value();
        const auto& applied = applied_[batch.group];
        shadow.cuts.push_back(from);
        if (from <= shadow.log.size()) {
            ++totals.truncations;
            if (from <= applied.size() && shadow.log[from - 1] == applied[from - 1]) {
                fail("INV-safe-truncation", node, batch.group,
                     "truncates committed entry " + std::to_string(from));
            }
            shadow.log.resize(from - 1);
        }
    }
    if (batch.replaces_log) {
        replacing(node, batch);
    }
    for (const wal::Entry& entry : batch.entries) {
        const std::uint64_t index = entry.index.value();
        if (index != shadow.log.size() + 1) {
            fail("INV-no-gaps", node, batch.group,
                 "appends " + std::to_string(index) + " behind " +
                     std::to_string(shadow.log.size()));
            return;
        }
        const Fact fact = fact_of(entry.term, entry.payload.view(), entry.flags);
        const Term before = shadow.log.empty() ? Term{} : shadow.log.back().term;
        const auto [known, first] =
            entries_.try_emplace({batch.group, {index, entry.term}}, std::pair(fact.hash, before));
        if (first) {
            ++totals.entries;
            note_ids(batch.group, index, entry.term, entry.payload.view());
        } else if (known->second != std::pair(fact.hash, before)) {
            fail("INV-log-matching", node, batch.group,
                 "another entry at " + std::to_string(index) + " of term " +
                     std::to_string(entry.term.value()));
        }
        shadow.log.push_back(fact);
    }
}

// A snapshot takes the place of the log: what it stands for is committed, and what the log held
// instead is not.
void ClusterChecker::replacing(NodeId node, const wal::Batch& batch) {
    Shadow& shadow = this->shadow(node, batch.group);
    const auto& applied = applied_[batch.group];
    const std::uint64_t index = batch.compaction->index.value();
    if (index > applied.size() || applied[index - 1].term != batch.compaction->term) {
        fail("INV-whole-snapshot", node, batch.group,
             "installs a snapshot at " + std::to_string(index) + ", which nobody has applied");
        return;
    }
    totals.control_snapshots += batch.group == control::kControlGroup ? 1 : 0;
    std::uint64_t common = 0;
    while (common < std::min<std::uint64_t>(shadow.log.size(), index) &&
           shadow.log[common] == applied[common]) {
        ++common;
    }
    if (common == index && shadow.durable.size() >= index) {
        fail("INV-safe-truncation", node, batch.group,
             "replaces a log that holds the snapshot at " + std::to_string(index));
    }
    shadow.cuts.push_back(common + 1);
    shadow.log.assign(applied.begin(), applied.begin() + static_cast<std::ptrdiff_t>(index));
}

void ClusterChecker::durable(NodeId node, const wal::Batch& batch) {
    Shadow& shadow = this->shadow(node, batch.group);
    if (batch.remove) {
        erase_durable(shadow);
        return;
    }
    if (batch.truncate_from) {
        cut_durable(shadow, batch.truncate_from->value() - 1);
    }
    if (batch.replaces_log) {
        const auto& applied = applied_[batch.group];
        const auto index = static_cast<std::ptrdiff_t>(batch.compaction->index.value());
        replace_durable(shadow, {applied.begin(), applied.begin() + index});
    }
    for (int cut = (batch.truncate_from ? 1 : 0) + (batch.replaces_log ? 1 : 0); cut > 0; --cut) {
        shadow.cuts.pop_front();
    }
    for (const wal::Entry& entry : batch.entries) {
        shadow.durable.push_back(fact_of(entry.term, entry.payload.view(), entry.flags));
    }
    raft::HardState state;
    if (batch.hard_state && replica::decode_hard_state(batch.hard_state->view(), state)) {
        if (state.term < shadow.term ||
            (state.term == shadow.term && shadow.vote && state.vote != shadow.vote)) {
            fail("INV-vote-kept", node, batch.group, "its term fell or its vote changed");
        }
        shadow.term = state.term;
        shadow.vote = state.vote;
    }
}

// What was confirmed is there; what was handed over and not confirmed may be.
void ClusterChecker::recovered(NodeId node, GroupId group, const wal::Log& log) {
    Shadow& shadow = this->shadow(node, group);
    const auto summaries = log.groups();
    const bool gone = std::none_of(summaries.begin(), summaries.end(),
                                   [group](const auto& one) { return one.group == group; });
    if (gone && shadow.erasing) {
        erase_durable(shadow);
    } else if (gone && !shadow.durable.empty()) {
        fail("INV-whole-recovery", node, group, "lost all of its entries");
    }
    shadow.erasing = false;
    for (const wal::GroupSummary& summary : summaries) {
        if (summary.group != group) {
            continue;
        }
        // What is compacted was applied, here or where the snapshot came from.
        const auto& applied = applied_[group];
        const std::uint64_t compacted = summary.compaction.index.value();
        if (compacted > applied.size()) {
            fail("INV-index-order", node, group, "has compacted what nobody has applied");
            return;
        }
        std::vector<Fact> found(applied.begin(),
                                applied.begin() + static_cast<std::ptrdiff_t>(compacted));
        for (Index at = summary.compaction.index.next(); at <= summary.last;) {
            const auto read = log.read(group, at, kReadBytes);
            if (!read || read->empty()) {
                fail("INV-whole-recovery", node, group, "cannot read its own log");
                return;
            }
            for (const wal::Entry& entry : *read) {
                found.push_back(fact_of(entry.term, entry.payload.view(), entry.flags));
            }
            at = read->back().index.next();
        }
        const auto cut = std::min_element(shadow.cuts.begin(), shadow.cuts.end());
        for (std::size_t i = 0; i < shadow.durable.size(); ++i) {
            const bool kept = i < found.size() && found[i] == shadow.durable[i];
            if (!kept && (cut == shadow.cuts.end() || i + 1 < *cut)) {
                fail("INV-whole-recovery", node, group,
                     "lost entry " + std::to_string(i + 1) + " of " +
                         std::to_string(shadow.durable.size()));
                return;
            }
        }
        raft::HardState state;
        if (!summary.hard_state.empty() && replica::decode_hard_state(summary.hard_state, state)) {
            if (state.term < shadow.term ||
                (state.term == shadow.term && shadow.vote && state.vote != shadow.vote)) {
                fail("INV-vote-kept", node, group, "forgot its term or vote");
            }
            shadow.term = state.term;
            shadow.vote = state.vote;
        }
        replace_durable(shadow, found);
        shadow.log = std::move(found);
        shadow.cuts.clear();
    }
}

void ClusterChecker::leads(NodeId node, GroupId group, Term term) {
    const auto [known, first] = leaders_.try_emplace({group, term}, node);
    if (!first) {
        if (known->second != node) {
            fail("INV-one-leader", node, group,
                 "a second leader of term " + std::to_string(term.value()));
        }
        return;
    }
    ++(group == control::kControlGroup ? totals.control_leaders : totals.leaders);
    const Shadow& shadow = this->shadow(node, group);
    const auto& applied = applied_[group];
    const auto& under = applied_under_[group];
    for (std::size_t i = 0; i < applied.size(); ++i) {
        // Frozen as soon as it was elected and seen only now: what was committed in a later term,
        // this one need not have.
        if (under[i] > term) {
            return;
        }
        if (i >= shadow.log.size() || shadow.log[i] != applied[i]) {
            fail("INV-leader-complete", node, group,
                 "leads term " + std::to_string(term.value()) + " without committed entry " +
                     std::to_string(i + 1));
            return;
        }
    }
}

void ClusterChecker::serves(NodeId node, GroupId group, Term term, Index applied) {
    const auto& log = shadow(node, group).log;
    const std::uint64_t index = applied.value();
    if (index == 0 || index > log.size() || log[index - 1].term != term) {
        fail("own term", node, group,
             "takes commands with no entry of term " + std::to_string(term.value()) + " applied");
    }
}

void ClusterChecker::status(NodeId node, GroupId group, const raft::Status& status) {
    if (status.applied > status.commit || status.applied > status.durable) {
        fail("INV-index-order", node, group, "applied beyond commit or its own disk");
    }
    const Shadow& own = shadow(node, group);
    for (const raft::PeerStatus& peer : status.peers) {
        const std::uint64_t match = peer.match.value();
        check_window(node, group, peer);
        if (match == 0) {
            continue;
        }
        const Term term = match <= own.log.size() ? own.log[match - 1].term : Term{};
        // A leader of a later term may have replaced what this one has not committed.
        const Shadow& theirs = shadow(peer.id, group);
        const bool replaced = theirs.term > status.term && peer.match > status.commit &&
                              theirs.cut_off.contains({match, term});
        if (!replaced && !confirmed(peer.id, {group, match, term}, status.term)) {
            fail("INV-true-match", node, group,
                 "believes node " + std::to_string(peer.id.value()) + " has " +
                     std::to_string(match));
        }
    }
}

void ClusterChecker::check_window(NodeId node, GroupId group, const raft::PeerStatus& peer) {
    const auto& log = shadow(node, group).log;
    const std::uint64_t sent = std::min<std::uint64_t>(peer.next.value() - 1, log.size());
    if (peer.state != raft::ProgressState::kReplicate || sent <= peer.match.value() + 1) {
        return;
    }
    std::size_t bytes = 0;
    for (std::uint64_t i = peer.match.value(); i < sent; ++i) {
        bytes += log[i].bytes + raft::kEntryOverhead;
    }
    if (bytes > limits_.window.bytes_max || peer.window_count > limits_.window.count_max) {
        fail("INV-send-window", node, group,
             std::to_string(bytes) + " bytes are under way to node " +
                 std::to_string(peer.id.value()));
    }
}

void ClusterChecker::check_append(NodeId node, GroupId group, const raft::AppendRequest& request) {
    std::size_t bytes = 0;
    for (const raft::Entry& entry : request.entries) {
        bytes += bytes_of(entry);
    }
    if (request.entries.size() > 1 &&
        bytes > std::min(limits_.message_bytes_max, limits_.window.bytes_max)) {
        fail("INV-send-window", node, group,
             "sends an append of " + std::to_string(bytes) + " bytes");
    }
}

// A leader cannot know that a follower has lost entries, until that one refuses what follows them.
void ClusterChecker::receiving(const raft::Raft& raft, GroupId group,
                               const raft::Message& message) {
    const auto* response = std::get_if<raft::AppendResponse>(&message.body);
    if (response == nullptr || !response->rejected || message.term != raft.term() ||
        lacks(message.from, group) == replica::LogEnd{}) {
        return;
    }
    Shadow& theirs = shadow(message.from, group);
    for (const raft::PeerStatus& peer : raft.status().peers) {
        if (peer.id != message.from || peer.match.value() <= theirs.durable.size()) {
            continue;
        }
        ++totals.refusals_after_loss;
        if (++theirs.refusals > kRefusalsMax) {
            fail("INV-true-match", raft.id(), group,
                 "still believes node " + std::to_string(peer.id.value()) + " has " +
                     std::to_string(peer.match.value()) + ", whatever it refuses");
        }
    }
}

Term ClusterChecker::newest_term(GroupId group) const {
    Term newest;
    for (auto at = shadows_.lower_bound({group, NodeId{}});
         at != shadows_.end() && at->first.first == group; ++at) {
        newest = std::max(newest, at->second.term);
    }
    return newest;
}

void ClusterChecker::applying(NodeId node, GroupId group, const raft::Entry& entry) {
    auto& applied = applied_[group];
    const std::size_t place = entry.index.value() - 1;
    const Fact fact =
        fact_of(entry.term, entry.payload.view(), static_cast<std::uint8_t>(entry.kind));
    const Shadow& own = shadow(node, group);
    if (place >= own.durable.size() || own.durable[place] != fact) {
        fail("INV-index-order", node, group,
             "applies " + std::to_string(place + 1) + " before its disk has it");
    }
    if (place < applied.size()) {
        if (applied[place] != fact) {
            fail("INV-same-state", node, group,
                 "applies another entry at " + std::to_string(place + 1));
        }
        return;
    }
    if (place > applied.size()) {
        fail("INV-same-state", node, group,
             "leaves out entries before " + std::to_string(place + 1));
        return;
    }
    if (!on_majority(Place{group, place + 1, entry.term})) {
        fail("INV-durable-ack", node, group,
             "applies " + std::to_string(place + 1) + ", which is not on a majority of disks");
    }
    ++totals.applied;
    applied.push_back(fact);
    applied_under_[group].push_back(newest_term(group));
    if (entry.kind == raft::EntryKind::kConfiguration) {
        const raft::Configuration next = raft::decode_configuration(entry.payload.view()).value();
        on_configuration(group, next);
        configurations_[group].emplace(entry.index, next);
    }
}

void ClusterChecker::table(NodeId node, GroupId group, Index applied, std::uint64_t hash) {
    const auto [known, first] = tables_.try_emplace({group, applied}, hash);
    if (!first && known->second != hash) {
        fail("INV-same-state", node, group,
             "has another table at " + std::to_string(applied.value()) + " than was seen there");
    }
}

void ClusterChecker::snapshot_installed(NodeId node, GroupId group, Index applied,
                                        std::uint64_t hash) {
    ++totals.snapshots;
    const auto known = tables_.find({group, applied});
    if (known == tables_.end() || known->second != hash) {
        fail("INV-whole-snapshot", node, group,
             "has another table than the sender had at " + std::to_string(applied.value()));
    }
}

void ClusterChecker::sending(NodeId node, GroupId group, const raft::Message& message) {
    const Shadow& own = shadow(node, group);
    if (const auto* request = std::get_if<raft::AppendRequest>(&message.body)) {
        check_append(node, group, *request);
    } else if (const auto* vote = std::get_if<raft::VoteResponse>(&message.body)) {
        const bool kept =
            own.term > message.term || (own.term == message.term && own.vote == message.to);
        if (vote->granted && !vote->pre && !kept) {
            fail("INV-sync-first", node, group, "sends a vote before its disk has it");
        }
    } else if (const auto* response = std::get_if<raft::AppendResponse>(&message.body)) {
        // One sync may have made it durable, and cut it off again for the leader of a later term.
        const std::uint64_t index = response->index.value();
        const auto cut = own.cut_off.lower_bound({index, Term{}});
        const bool replaced =
            own.term > message.term && cut != own.cut_off.end() && cut->first == index;
        if (!response->rejected && !replaced && index > own.durable.size()) {
            fail("INV-sync-first", node, group, "acknowledges what its disk does not have");
        }
    }
}

// A configuration acts once it is committed, so the one before it may have committed entries behind
// it too. A later one cannot have.
bool ClusterChecker::on_majority(const Place& place) {
    const Configurations& all = configurations(place.group);
    const auto own = std::prev(all.upper_bound(Index(place.index)));
    return std::any_of(
        own == all.begin() ? own : std::prev(own), std::next(own), [&](const auto& one) {
            const auto& voters = one.second.voters;
            const auto holders = std::count_if(voters.begin(), voters.end(), [&](NodeId node) {
                return confirmed(node, place, place.term);
            });
            return holders * 2 > std::ssize(voters);
        });
}

void ClusterChecker::acknowledged(std::uint64_t id) {
    ++totals.acknowledged;
    const auto has = [id](ClusterChecker* logs) {
        return logs != nullptr &&
               std::ranges::any_of(logs->places_[id],
                                   [logs](const Place& place) { return logs->on_majority(place); });
    };
    if (has(this) || has(other_campus)) {
        return;
    }
    world_.fail("INV-durable-ack: message " + std::to_string(id) +
                " was acknowledged and is not on a majority of disks");
}

}  // namespace causeway::sim
