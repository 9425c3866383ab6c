#include "cluster/campus/source.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/campus/cut_taker.h"
#include "cluster/campus/tail.h"
#include "cluster/members/problems.h"

namespace causeway::campus {

// Reads a table in chunks. It can repeat the last chunk, because an answer may be lost.
struct TableCopyReader {
    std::unique_ptr<state::SnapshotReader> table;
    state::SnapshotPosition last;

    LogOrTablePiece read(std::uint64_t number, std::size_t bytes_max) {
        if (number == last.number) {
            table->seek(last);
        }
        LogOrTablePiece piece{.is_compacted_or_abandoned = number != table->position().number};
        if (!piece.is_compacted_or_abandoned) {
            last = table->position();
            piece.is_last_chunk = !table->next(piece.bytes, bytes_max);
        }
        return piece;
    }
};

namespace {

constexpr MonoMs kCopyIdleTimeoutMs = 120'000;
constexpr MonoMs kCopyEndMs = 10'000;

ReplicaProgress replica_report_of(const node::SetReplica& held) {
    const replica::Replica& replica = held.replica();
    const auto& voters = replica.raft().configuration().voters;
    return {.set = held.id(),
            .leader = replica.leader(),
            .term = replica.term(),
            .voters = {voters.begin(), voters.end()},
            .set_count = held.split().sets,
            .format_level = held.level(),
            .mean_entry_bytes = held.campus().mean_recent_entry_bytes(),
            .status = held.campus().status()};
}

// Returns the requested committed entries, or none if they are compacted. Errors are temporary.
Result<std::vector<raft::Entry>> log_entries(node::Lane& lane, const Request& request,
                                             std::size_t bytes_max) {
    const node::SetReplica* held = lane.find_set(request.set);
    std::vector<raft::Entry> entries;
    if (held != nullptr && held->replica().raft().log().commit() >= request.last_index) {
        const raft::Log& log = held->replica().raft().log();
        if (request.after_index < log.compacted()) {
            return entries;
        }
        log.read(request.after_index.next(), bytes_max, true, entries);
    }
    std::erase_if(entries,
                  [&](const raft::Entry& entry) { return entry.index > request.last_index; });
    for (raft::Entry& entry : entries) {
        entry.payload = entry.kind == raft::EntryKind::kCommand ? entry.payload : SharedBytes{};
    }
    if (entries.empty()) {
        return fail("the entries of " + node::group_text(request.set) +
                    " cannot be read there now");
    }
    return entries;
}

}  // namespace

void LocalReplicaServer::handle_request(const Request& request, AnswerCallback answered) {
    if (request.is_allowed_from_other_campus() && !has_log_of_era(request.era)) {
        return answered(fail("its role has changed"));
    }
    switch (request.kind) {
        case RequestKind::kEntries:
            return read_entries(request, std::move(answered));
        case RequestKind::kOpenCopy:
            return open_table_copy(request, std::move(answered));
        case RequestKind::kChunk:
            return read_table_chunk(request, std::move(answered));
        case RequestKind::kHold:
        case RequestKind::kRelease:
            return hold_or_release_apply(request, std::move(answered));
        case RequestKind::kOrder:
            return propose_coordinator_order(request, std::move(answered));
        case RequestKind::kFound:
            context_.control.found_newcomer(request.set);
            return answered(std::string());
        case RequestKind::kHoldsData:
            return context_.ports.read_set_state(
                request.set,
                [](replica::SetState& state) -> Result<std::string> {
                    return std::string(state.machine().holds_data() ? "yes" : "");
                },
                std::move(answered));
        case RequestKind::kTail:
            return read_tail_page(request, std::move(answered));
        default:
            return answered(fail("its program is too old for this request: upgrade it"));
    }
}

bool LocalReplicaServer::has_log_of_era(std::uint64_t era) const {
    const control::Campus& own = context_.campus();
    return (own.role == Role::kFirst || own.role == Role::kSealed) &&
           (era == own.era ||
            (era == own.origin.era && own.origin.campus == context_.options.name));
}

void LocalReplicaServer::read_entries(const Request& request, AnswerCallback answered) {
    const auto read = [request, bytes_max = context_.options.piece_bytes](node::Lane& lane) {
        return log_entries(lane, request, bytes_max).map([](const std::vector<raft::Entry>& all) {
            LogOrTablePiece piece{.is_compacted_or_abandoned = all.empty(),
                                  .entry_count_or_table_index = all.size()};
            for (const raft::Entry& entry : all) {
                ByteWriter(piece.bytes).string(entry.payload.view());
            }
            return encode(piece);
        });
    };
    context_.core.ask_lane(request.set, read, std::move(answered));
}

void LocalReplicaServer::open_table_copy(const Request& request, AnswerCallback answered) {
    const GroupId set = request.set;
    const auto reader = std::make_shared<TableCopyReader>();
    const auto open = [&ports = context_.ports, set, reader]() -> Result<std::string> {
        reader->table = ports.open_table_snapshot(set);
        return encode(
            LogOrTablePiece{.entry_count_or_table_index = reader->table->applied().value()});
    };
    const auto store = [](replica::SetState& state) -> Result<std::string> {
        state.store();
        const state::Machine& machine = state.machine();
        if (machine.campus().standby || machine.split().stage == SplitStage::kMirror) {
            return fail("the set does not serve");
        }
        return std::string();
    };
    auto keep = [this, set, reader,
                 answered = std::move(answered)](Result<std::string> opened) mutable {
        if (const Result<LogOrTablePiece> piece = decode_answer<LogOrTablePiece>(opened)) {
            close_table_copy(set);
            outgoing_table_copies_[set] = {Index(piece->entry_count_or_table_index),
                                           context_.now() + kCopyIdleTimeoutMs, reader};
        }
        answered(std::move(opened));
    };
    context_.ports.read_set_state(
        set, store, [this, open, then = std::move(keep)](Result<std::string> stored) mutable {
            stored ? context_.ports.run_on_reader_thread(open, std::move(then))
                   : then(std::move(stored));
        });
}

void LocalReplicaServer::read_table_chunk(const Request& request, AnswerCallback answered) {
    const auto copy = outgoing_table_copies_.find(request.set);
    if (copy == outgoing_table_copies_.end() || copy->second.index != request.after_index) {
        return answered(encode(LogOrTablePiece{.is_compacted_or_abandoned = true}));
    }
    copy->second.expires_at = context_.now() + kCopyIdleTimeoutMs;
    const auto last = std::make_shared<bool>(false);
    context_.ports.run_on_reader_thread(
        [reader = copy->second.reader, number = request.chunk_or_cut_number, last,
         bytes_max = context_.options.piece_bytes]() -> Result<std::string> {
            const LogOrTablePiece piece = reader->read(number, bytes_max);
            *last = piece.is_last_chunk;
            return encode(piece);
        },
        [this, request, last, answered = std::move(answered)](Result<std::string> piece) mutable {
            if (const auto ended = outgoing_table_copies_.find(request.set);
                *last && ended != outgoing_table_copies_.end() &&
                ended->second.index == request.after_index) {
                ended->second.expires_at = context_.now() + kCopyEndMs;
            }
            answered(std::move(piece));
        });
}

void LocalReplicaServer::close_table_copy(GroupId set) {
    if (auto copy = outgoing_table_copies_.extract(set)) {
        context_.ports.run_on_reader_thread(
            [reader = std::move(copy.mapped().reader)]() -> Result<std::string> {
                reader->table.reset();
                return std::string();
            },
            [](const Result<std::string>&) {});
    }
}

void LocalReplicaServer::tick() {
    const auto idle = std::ranges::find_if(outgoing_table_copies_, [this](const auto& copy) {
        return copy.second.expires_at <= context_.now();
    });
    if (idle != outgoing_table_copies_.end()) {
        close_table_copy(idle->first);
    }
}

void LocalReplicaServer::hold_or_release_apply(const Request& request, AnswerCallback answered) {
    const bool holds = request.kind == RequestKind::kHold;
    const auto of_lane = [holds, cut = request.chunk_or_cut_number,
                          apply_hold_ms_max = std::clamp(request.apply_hold_ms_max, kApplyHoldMsMin,
                                                         kApplyHoldMsMax)](node::Lane& lane) {
        std::vector<ReplicaProgress> reports;
        for (const auto& [set, held] : lane.sets()) {
            ReplicaProgress report = replica_report_of(*held);
            if (!holds) {
                report.is_held_or_applied_order = held->campus().release_held_entries(cut);
            } else if (held->serving()) {
                const auto index = held->campus().hold_entries_for_cut(
                    cut, lane.view().clock.mono_ms() + apply_hold_ms_max);
                report.is_held_or_applied_order = index.has_value();
                report.last_index_in_cut = index.value_or(Index{});
            }
            if (!holds || report.is_held_or_applied_order) {
                reports.push_back(std::move(report));
            }
        }
        return reports;
    };
    ReplicaProgressList own;
    if (const replica::Replica* control = context_.control.group().replica();
        control != nullptr && !holds) {
        own.progress_by_replica.push_back({.term = control->term()});
    }
    context_.core.ask_lanes(of_lane,
                            [own, answered = std::move(answered)](
                                const std::vector<std::vector<ReplicaProgress>>& lanes) mutable {
                                for (const std::vector<ReplicaProgress>& reports : lanes) {
                                    own.progress_by_replica.insert(own.progress_by_replica.end(),
                                                                   reports.begin(), reports.end());
                                }
                                answered(encode(own));
                            });
}

void LocalReplicaServer::propose_coordinator_order(const Request& request,
                                                   AnswerCallback answered) {
    using Action = CampusOrder::Action;
    ByteReader in(request.encoded_heartbeat_or_order);
    CommandHeader header;
    CampusOrder order;
    if (!decode_header(in, header) || !decode(in, order)) {
        return answered(fail("a malformed order"));
    }
    if (request.encoded_heartbeat_or_order.size() > context_.options.order_bytes_max) {
        return answered(
            fail("an entry is too large for its log: give wal.segment_bytes the value "
                 "that the other campus has"));
    }
    if (!order.bytes.empty() && context_.core.disk_low()) {
        return answered(fail("its disk is nearly full: free some space"));
    }
    // Only a promotion carries a time stamp, so other orders do not advance the set's time.
    const bool stamped = order.action >= Action::kPromote;
    context_.core.tell_lane(request.set, [request, stamped, answered = std::move(answered)](
                                             node::Lane& lane) mutable {
        node::SetReplica* held = lane.find_set(request.set);
        ReplicaProgress report = held == nullptr ? ReplicaProgress{} : replica_report_of(*held);
        node::ReplicaCampusControl::StatusCallback reply = [&lane, report,
                                                            answered = std::move(answered)](
                                                               const CampusStatus* status) mutable {
            report.is_held_or_applied_order = status != nullptr;
            report.status = report.is_held_or_applied_order ? *status : report.status;
            lane.to_core([bytes = encode(ReplicaProgressList{{report}}),
                          to = std::move(answered)](node::Core&) mutable { to(std::move(bytes)); });
        };
        if (held == nullptr || !held->replica().serving() ||
            !held->campus().propose_campus_command(request.encoded_heartbeat_or_order,
                                                   stamped ? held->now() : 0, reply)) {
            reply(nullptr);
        }
    });
}

void LocalReplicaServer::read_tail_page(const Request& asked, AnswerCallback answered) {
    const auto read =
        [asked, bytes_max = context_.options.piece_bytes](node::Lane& lane) -> Result<TailPage> {
        Request request = asked;
        const node::SetReplica* held = lane.find_set(request.set);
        if (held == nullptr || !held->campus().status().standby) {
            return fail(node::group_text(request.set) + " cannot be read now: try again");
        }
        TailPage page =
            begin_tail_page(*held, request.may_discard_or_is_first_page, request.after_index);
        if (request.after_index >= request.last_index) {
            return page;
        }
        return log_entries(lane, request, bytes_max).map([&](const std::vector<raft::Entry>& all) {
            fill_tail_page(held->campus().status(), all, request.last_index, page);
            return page;
        });
    };
    context_.core.ask_lane(
        asked.set, read, [this, answered = std::move(answered)](Result<TailPage> page) mutable {
            if (!page) {
                return answered(tl::unexpected(page.error()));
            }
            const GroupId set = page->set;
            context_.ports.read_set_state(
                set,
                [tail = std::move(*page)](replica::SetState& state) mutable -> Result<std::string> {
                    add_set_state_to_tail_page(state.machine(), tail);
                    return encode(tail);
                },
                std::move(answered));
        });
}

}  // namespace causeway::campus
