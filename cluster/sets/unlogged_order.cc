#include "cluster/sets/unlogged_order.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

constexpr std::size_t kClientHashCount = 8'192;
constexpr std::size_t kFrameHeadBytes = sizeof(std::uint32_t);

}  // namespace

UnloggedOrder::Key UnloggedOrder::key_of(std::string_view client_id) { return hash64(client_id); }

void UnloggedOrder::reset() {
    positions_ = std::vector<ClientPosition>(replica_.serving() ? kClientHashCount : 0);
    batches_at_entry_.clear();
    committed_ = replica_.last_entry();
    peer_bytes_ = 0;
}

bool UnloggedOrder::waits_for_last_entry(Key client) const {
    const ClientPosition& last = positions_[client % kClientHashCount];
    return last.batch != 0 && last.entry == replica_.last_entry();
}

std::string& UnloggedOrder::open_entry(Key client, SetMs now) {
    if (waits_for_last_entry(client)) {
        replica_.close_entry();
    }
    std::string& entry = replica_.open_entry(now);
    note_logged(client);
    return entry;
}

void UnloggedOrder::propose_behind_all(std::string_view command, SetMs now) {
    replica_.close_entry();
    append_frame(command, replica_.open_entry(now));
    batches_at_entry_[replica_.last_entry()].first = ~std::uint64_t{0};
    replica_.close_entry();
}

void UnloggedOrder::note_logged(Key client) {
    ClientPosition& last = position_of(client);
    if (last.batch != 0) {
        CW_CHECK(last.entry != replica_.last_entry(), "INV-in-turn: a command would pass QoS 0");
        std::uint64_t& first = batches_at_entry_[replica_.last_entry()].first;
        first = std::max(first, std::exchange(last.batch, 0));
    }
    last.entry = replica_.last_entry();
}

void UnloggedOrder::begin(StreamId stream) { open_ = Batch{stream, ++batches_, {}, 0}; }

void UnloggedOrder::place_publish(const Keys& client, std::string_view command) {
    // Every QoS 0 message comes here, and position_of() would divide by a size that is not
    // constant.
    ClientPosition& by_id = positions_[client[0] % kClientHashCount];
    ClientPosition& by_epoch = positions_[client[1] % kClientHashCount];
    const std::uint64_t entry = std::max(by_id.entry, by_epoch.entry);
    std::uint64_t number = open_.number;
    if (entry > committed_ && !CAUSEWAY_BUG(kUnloggedPassesLog)) {
        Batch& batch = batch_behind(entry);
        const std::string_view frame = remove_from_batch(command);
        batch.frames.append(frame);
        peer_bytes_ += batch.stream == 0 ? frame.size() : 0;
        number = batch.number;
    }
    by_id = ClientPosition{entry, std::max(number, by_id.batch)};
    by_epoch = ClientPosition{entry, std::max(number, by_epoch.batch)};
}

void UnloggedOrder::remove_logged_publish(std::string_view command) {
    const std::size_t bytes = remove_from_batch(command).size();
    batch_behind(replica_.last_entry()).logged_bytes += bytes;
}

std::string_view UnloggedOrder::remove_from_batch(std::string_view command) {
    return removed_frames_.emplace_back(command.data() - kFrameHeadBytes,
                                        command.size() + kFrameHeadBytes);
}

UnloggedOrder::Batch& UnloggedOrder::batch_behind(std::uint64_t entry) {
    std::vector<Batch>& all = batches_at_entry_[entry].behind;
    const auto found = std::ranges::find(all, open_.stream, &Batch::stream);
    return found != all.end() ? *found : all.emplace_back(Batch{open_.stream, ++batches_, {}, 0});
}

void UnloggedOrder::end(std::string& frames) {
    if (removed_frames_.empty()) {
        open_.frames = std::move(frames);
    } else {
        const char* from = frames.data();
        for (const std::string_view gone : removed_frames_) {
            open_.frames.append(from, gone.data());
            from = gone.data() + gone.size();
        }
        open_.frames.append(from, std::as_const(frames).data() + frames.size());
        removed_frames_.clear();
    }
    if (!open_.frames.empty()) {
        give_to_apply(std::move(open_));
    }
}

void UnloggedOrder::give_to_apply(Batch batch) {
    SharedBytes frames = SharedBytes::take(std::move(batch.frames));
    if (batch.stream == 0) {
        apply_(replica::UnloggedFromPeer{std::move(frames), batch.number, replica_.term()});
    } else {
        apply_(replica::ApplyUnlogged{batch.stream, std::move(frames), replica_.term(),
                                      batch.number, batch.logged_bytes});
    }
}

void UnloggedOrder::committed(std::vector<raft::Entry> entries) {
    // Apply sends beats only between two runs, and gateways give up a leader that sends none.
    constexpr std::size_t kRunBytes = 8U << 10;
    replica::ApplyEntries run;
    std::size_t run_bytes = 0;
    const auto end_run = [this, &run, &run_bytes] {
        run_bytes = 0;
        if (!run.entries.empty()) {
            apply_(std::exchange(run, {}));
        }
    };
    for (raft::Entry& entry : entries) {
        const std::uint64_t number = replica_.take_number(entry);
        committed_ = std::max(committed_, number);
        const auto around = batches_at_entry_.extract(number);
        if (around && around.mapped().first != 0) {
            end_run();
            apply_(replica::UnloggedFirst{around.mapped().first});
        }
        if (run_bytes >= kRunBytes) {
            end_run();
        }
        run_bytes += entry.payload.size();
        run.entries.push_back(std::move(entry));
        if (!around) {
            continue;
        }
        for (Batch& batch : around.mapped().behind) {
            end_run();
            peer_bytes_ -= batch.stream == 0 ? batch.frames.size() : 0;
            give_to_apply(std::move(batch));
        }
    }
    end_run();
}

}  // namespace causeway::node
