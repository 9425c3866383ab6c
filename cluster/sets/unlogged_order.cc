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

Qos0CommandOrder::Key Qos0CommandOrder::key_of(std::string_view client_id) {
    return hash64(client_id);
}

void Qos0CommandOrder::drop_waiting_qos0() {
    position_by_client_hash_ =
        std::vector<ClientPosition>(replica_.serving() ? kClientHashCount : 0);
    batches_by_entry_number_.clear();
    last_committed_entry_ = replica_.last_entry();
    waiting_peer_qos0_bytes_ = 0;
}

bool Qos0CommandOrder::qos0_waits_for_last_entry(Key client) const {
    const ClientPosition& last = position_by_client_hash_[client % kClientHashCount];
    return last.batch != 0 && last.entry == replica_.last_entry();
}

std::string& Qos0CommandOrder::open_entry(Key client, SetMs now) {
    if (qos0_waits_for_last_entry(client)) {
        replica_.close_entry();
    }
    std::string& entry = replica_.open_entry(now);
    note_logged_command(client);
    return entry;
}

void Qos0CommandOrder::propose_after_all_qos0(std::string_view command, SetMs now) {
    replica_.close_entry();
    append_frame(command, replica_.open_entry(now));
    batches_by_entry_number_[replica_.last_entry()].batch_number_before = ~std::uint64_t{0};
    replica_.close_entry();
}

void Qos0CommandOrder::note_logged_command(Key client) {
    ClientPosition& last = position_by_client_hash_[client % kClientHashCount];
    if (last.batch != 0) {
        CW_CHECK(last.entry != replica_.last_entry(), "INV-in-turn: a command would pass QoS 0");
        std::uint64_t& first = batches_by_entry_number_[replica_.last_entry()].batch_number_before;
        first = std::max(first, std::exchange(last.batch, 0));
    }
    last.entry = replica_.last_entry();
}

void Qos0CommandOrder::begin_qos0_batch(StreamId stream) {
    open_batch_ = Qos0Batch{stream, ++last_batch_number_, {}, 0};
}

void Qos0CommandOrder::defer_if_client_uncommitted(const Keys& client, std::string_view command) {
    ClientPosition& by_id = position_by_client_hash_[client[0] % kClientHashCount];
    ClientPosition& by_epoch = position_by_client_hash_[client[1] % kClientHashCount];
    const std::uint64_t entry = std::max(by_id.entry, by_epoch.entry);
    std::uint64_t number = open_batch_.number;
    if (entry > last_committed_entry_ && !CAUSEWAY_BUG(kUnloggedPassesLog)) {
        Qos0Batch& batch = batch_after_entry(entry);
        const std::string_view frame = take_frame_from_batch(command);
        batch.frames.append(frame);
        waiting_peer_qos0_bytes_ += batch.channel == 0 ? frame.size() : 0;
        number = batch.number;
    }
    by_id = ClientPosition{entry, std::max(number, by_id.batch)};
    by_epoch = ClientPosition{entry, std::max(number, by_epoch.batch)};
}

void Qos0CommandOrder::remove_logged_publish(std::string_view command) {
    const std::size_t bytes = take_frame_from_batch(command).size();
    batch_after_entry(replica_.last_entry()).bytes_moved_to_log += bytes;
}

std::string_view Qos0CommandOrder::take_frame_from_batch(std::string_view command) {
    return frames_removed_from_batch_.emplace_back(command.data() - kFrameHeadBytes,
                                                   command.size() + kFrameHeadBytes);
}

Qos0CommandOrder::Qos0Batch& Qos0CommandOrder::batch_after_entry(std::uint64_t entry) {
    std::vector<Qos0Batch>& all = batches_by_entry_number_[entry].batches_after;
    const auto found = std::ranges::find(all, open_batch_.channel, &Qos0Batch::channel);
    return found != all.end()
               ? *found
               : all.emplace_back(Qos0Batch{open_batch_.channel, ++last_batch_number_, {}, 0});
}

void Qos0CommandOrder::end_qos0_batch(std::string& frames) {
    if (frames_removed_from_batch_.empty()) {
        open_batch_.frames = std::move(frames);
    } else {
        const char* from = frames.data();
        for (const std::string_view gone : frames_removed_from_batch_) {
            open_batch_.frames.append(from, gone.data());
            from = gone.data() + gone.size();
        }
        open_batch_.frames.append(from, std::as_const(frames).data() + frames.size());
        frames_removed_from_batch_.clear();
    }
    if (!open_batch_.frames.empty()) {
        give_to_apply(std::move(open_batch_));
    }
}

void Qos0CommandOrder::give_to_apply(Qos0Batch batch) {
    SharedBytes frames = SharedBytes::take(std::move(batch.frames));
    if (batch.channel == 0) {
        submit_to_apply_(
            replica::UnloggedFromPeer{std::move(frames), batch.number, replica_.term()});
    } else {
        submit_to_apply_(replica::ApplyUnlogged{batch.channel, std::move(frames), replica_.term(),
                                                batch.number, batch.bytes_moved_to_log});
    }
}

void Qos0CommandOrder::on_entries_committed(std::vector<raft::Entry> entries) {
    // Entries go to apply in small batches, since it sends heartbeats to gateways only in between.
    constexpr std::size_t kRunBytes = 8U << 10;
    replica::ApplyEntries run;
    std::size_t run_bytes = 0;
    const auto end_run = [this, &run, &run_bytes] {
        run_bytes = 0;
        if (!run.entries.empty()) {
            submit_to_apply_(std::exchange(run, {}));
        }
    };
    for (raft::Entry& entry : entries) {
        const std::uint64_t number = replica_.take_number(entry);
        last_committed_entry_ = std::max(last_committed_entry_, number);
        const auto around = batches_by_entry_number_.extract(number);
        if (around && around.mapped().batch_number_before != 0) {
            end_run();
            submit_to_apply_(replica::UnloggedFirst{around.mapped().batch_number_before});
        }
        if (run_bytes >= kRunBytes) {
            end_run();
        }
        run_bytes += entry.payload.size();
        run.entries.push_back(std::move(entry));
        if (!around) {
            continue;
        }
        for (Qos0Batch& batch : around.mapped().batches_after) {
            end_run();
            waiting_peer_qos0_bytes_ -= batch.channel == 0 ? batch.frames.size() : 0;
            give_to_apply(std::move(batch));
        }
    }
    end_run();
}

}  // namespace causeway::node
