#include "cluster/campus/source.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <absl/strings/str_cat.h>

#include "cluster/campus/cut_taker.h"
#include "cluster/campus/tail.h"
#include "cluster/members/problems.h"

namespace causeway::campus {

// Reads a table in chunks. It can repeat the last chunk, because an answer may be lost.
struct CopyReader {
    std::unique_ptr<state::SnapshotReader> table;
    state::SnapshotPosition last;

    Piece read(std::uint64_t number, std::size_t bytes_max) {
        if (number == last.number) {
            table->seek(last);
        }
        Piece piece{.gone = number != table->position().number};
        if (!piece.gone) {
            last = table->position();
            piece.last = !table->next(piece.bytes, bytes_max);
        }
        return piece;
    }
};

namespace {

constexpr MonoMs kCopyIdleMs = 120'000;
constexpr MonoMs kCopyEndMs = 10'000;

ReplicaReport replica_report_of(const node::SetReplica& held) {
    const replica::Replica& replica = held.replica();
    const auto& voters = replica.raft().configuration().voters;
    return {.set = held.id(),
            .leader = replica.leader(),
            .term = replica.term(),
            .voters = {voters.begin(), voters.end()},
            .layout = held.split().sets,
            .level = held.level(),
            .entry_bytes = held.campus().mean_entry_bytes(),
            .status = held.campus().status()};
}

// Returns the committed entries after `after`, or none if they are compacted. Errors are temporary.
Result<std::vector<raft::Entry>> log_entries(node::Lane& lane, const Request& request,
                                             std::size_t bytes_max) {
    const node::SetReplica* held = lane.find_set(request.set);
    std::vector<raft::Entry> entries;
    if (held != nullptr && held->replica().raft().log().commit() >= request.upto) {
        const raft::Log& log = held->replica().raft().log();
        if (request.after < log.compacted()) {
            return entries;
        }
        log.read(request.after.next(), bytes_max, true, entries);
    }
    std::erase_if(entries, [&](const raft::Entry& entry) { return entry.index > request.upto; });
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

void Source::handle_request(const Request& request, Answered answered) {
    if (request.is_allowed_from_other_campus() && !has_log_of_era(request.era)) {
        return answered(fail("its role has changed"));
    }
    switch (request.step) {
        case Step::kEntries:
            return read_entries(request, std::move(answered));
        case Step::kOpenCopy:
            return open_copy(request, std::move(answered));
        case Step::kChunk:
            return read_chunk(request, std::move(answered));
        case Step::kHold:
        case Step::kRelease:
            return hold_or_release(request, std::move(answered));
        case Step::kOrder:
            return propose_order(request, std::move(answered));
        case Step::kFound:
            site_.control.found_newcomer(request.set);
            return answered(std::string());
        case Step::kHoldsData:
            return site_.ports.read_set_state(
                request.set,
                [](replica::SetState& state) -> Result<std::string> {
                    return std::string(state.machine().holds_data() ? "yes" : "");
                },
                std::move(answered));
        case Step::kTail:
            return read_tail(request, std::move(answered));
        default:
            return answered(fail("its program is too old for this request: upgrade it"));
    }
}

bool Source::has_log_of_era(std::uint64_t era) const {
    const control::Campus& own = site_.campus();
    return (own.role == Role::kFirst || own.role == Role::kSealed) &&
           (era == own.era || (era == own.origin.era && own.origin.campus == site_.options.name));
}

// --- for the other campus ------------------------------------------------------------------------

void Source::read_entries(const Request& request, Answered answered) {
    const auto read = [request, bytes_max = site_.options.piece_bytes](node::Lane& lane) {
        return log_entries(lane, request, bytes_max).map([](const std::vector<raft::Entry>& all) {
            Piece piece{.gone = all.empty(), .number = all.size()};
            for (const raft::Entry& entry : all) {
                ByteWriter(piece.bytes).string(entry.payload.view());
            }
            return encode(piece);
        });
    };
    site_.core.ask_lane(request.set, read, std::move(answered));
}

void Source::open_copy(const Request& request, Answered answered) {
    const GroupId set = request.set;
    const auto reader = std::make_shared<CopyReader>();
    const auto open = [&ports = site_.ports, set, reader]() -> Result<std::string> {
        reader->table = ports.open_table(set);
        return encode(Piece{.number = reader->table->applied().value()});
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
        if (const Result<Piece> piece = decoded<Piece>(opened)) {
            close_copy(set);
            copies_[set] = {Index(piece->number), site_.now() + kCopyIdleMs, reader};
        }
        answered(std::move(opened));
    };
    site_.ports.read_set_state(
        set, store, [this, open, then = std::move(keep)](Result<std::string> stored) mutable {
            stored ? site_.ports.run_on_reader(open, std::move(then)) : then(std::move(stored));
        });
}

void Source::read_chunk(const Request& request, Answered answered) {
    const auto copy = copies_.find(request.set);
    if (copy == copies_.end() || copy->second.index != request.after) {
        return answered(encode(Piece{.gone = true}));
    }
    copy->second.ends_at = site_.now() + kCopyIdleMs;
    const auto last = std::make_shared<bool>(false);
    site_.ports.run_on_reader(
        [reader = copy->second.reader, number = request.number, last,
         bytes_max = site_.options.piece_bytes]() -> Result<std::string> {
            const Piece piece = reader->read(number, bytes_max);
            *last = piece.last;
            return encode(piece);
        },
        [this, request, last, answered = std::move(answered)](Result<std::string> piece) mutable {
            if (const auto ended = copies_.find(request.set);
                *last && ended != copies_.end() && ended->second.index == request.after) {
                ended->second.ends_at = site_.now() + kCopyEndMs;
            }
            answered(std::move(piece));
        });
}

void Source::close_copy(GroupId set) {
    if (auto copy = copies_.extract(set)) {
        site_.ports.run_on_reader(
            [reader = std::move(copy.mapped().reader)]() -> Result<std::string> {
                reader->table.reset();
                return std::string();
            },
            [](const Result<std::string>&) {});
    }
}

void Source::tick() {
    const auto idle = std::ranges::find_if(
        copies_, [this](const auto& copy) { return copy.second.ends_at <= site_.now(); });
    if (idle != copies_.end()) {
        close_copy(idle->first);
    }
}

// --- for this campus's coordinator
// -------------------------------------------------------------------

void Source::hold_or_release(const Request& request, Answered answered) {
    const bool holds = request.step == Step::kHold;
    const auto of_lane = [holds, cut = request.number,
                          hold_ms =
                              std::clamp(request.hold_ms, kHoldMs, kHoldMsMax)](node::Lane& lane) {
        std::vector<ReplicaReport> reports;
        for (const auto& [set, held] : lane.sets()) {
            ReplicaReport report = replica_report_of(*held);
            if (!holds) {
                report.done = held->campus().release(cut);
            } else if (held->serving()) {
                const auto index = held->campus().hold(cut, lane.view().clock.mono_ms() + hold_ms);
                report.done = index.has_value();
                report.index = index.value_or(Index{});
            }
            if (!holds || report.done) {
                reports.push_back(std::move(report));
            }
        }
        return reports;
    };
    Replicas own;
    if (const replica::Replica* control = site_.control.group().replica();
        control != nullptr && !holds) {
        own.all.push_back({.term = control->term()});
    }
    site_.core.ask_lanes(of_lane,
                         [own, answered = std::move(answered)](
                             const std::vector<std::vector<ReplicaReport>>& lanes) mutable {
                             for (const std::vector<ReplicaReport>& reports : lanes) {
                                 own.all.insert(own.all.end(), reports.begin(), reports.end());
                             }
                             answered(encode(own));
                         });
}

void Source::propose_order(const Request& request, Answered answered) {
    using Action = CampusOrder::Action;
    ByteReader in(request.bytes);
    CommandHeader header;
    CampusOrder order;
    if (!decode_header(in, header) || !decode(in, order)) {
        return answered(fail("a malformed order"));
    }
    if (request.bytes.size() > site_.options.order_bytes_max) {
        return answered(
            fail("an entry is too large for its log: give wal.segment_bytes the value "
                 "that the other campus has"));
    }
    if (!order.bytes.empty() && site_.core.disk_low()) {
        return answered(fail("its disk is nearly full: free some space"));
    }
    // Only a promotion carries a time stamp, so other orders do not advance the set's time.
    const bool stamped = order.action >= Action::kPromote;
    site_.core.tell_lane(
        request.set, [request, stamped, answered = std::move(answered)](node::Lane& lane) mutable {
            node::SetReplica* held = lane.find_set(request.set);
            ReplicaReport report = held == nullptr ? ReplicaReport{} : replica_report_of(*held);
            node::CampusSide::Applied reply = [&lane, report, answered = std::move(answered)](
                                                  const CampusStatus* status) mutable {
                report.done = status != nullptr;
                report.status = report.done ? *status : report.status;
                lane.to_core([bytes = encode(Replicas{{report}}), to = std::move(answered)](
                                 node::Core&) mutable { to(std::move(bytes)); });
            };
            if (held == nullptr || !held->replica().serving() ||
                !held->campus().propose(request.bytes, stamped ? held->now() : 0, reply)) {
                reply(nullptr);
            }
        });
}

void Source::read_tail(const Request& asked, Answered answered) {
    const auto read = [asked,
                       bytes_max = site_.options.piece_bytes](node::Lane& lane) -> Result<Tail> {
        Request request = asked;
        const node::SetReplica* held = lane.find_set(request.set);
        if (held == nullptr || !held->campus().status().standby) {
            return fail(node::group_text(request.set) + " cannot be read now: try again");
        }
        Tail page = begin_tail(*held, request.confirmed, request.after);
        if (request.after >= request.upto) {
            return page;
        }
        return log_entries(lane, request, bytes_max).map([&](const std::vector<raft::Entry>& all) {
            fill_tail(held->campus().status(), all, request.upto, page);
            return page;
        });
    };
    site_.core.ask_lane(
        asked.set, read, [this, answered = std::move(answered)](Result<Tail> page) mutable {
            if (!page) {
                return answered(tl::unexpected(page.error()));
            }
            const GroupId set = page->set;
            site_.ports.read_set_state(
                set,
                [tail = std::move(*page)](replica::SetState& state) mutable -> Result<std::string> {
                    annotate_tail(state.machine(), tail);
                    return encode(tail);
                },
                std::move(answered));
        });
}

}  // namespace causeway::campus
