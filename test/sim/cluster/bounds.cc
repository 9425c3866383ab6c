#include "test/sim/cluster/bounds.h"

#include <algorithm>
#include <bit>

#include <absl/strings/str_cat.h>

#include "test/sim/cluster/checker.h"

namespace causeway::sim {
namespace {

// A payload is up to so much shorter or longer than its limit, since headers count against that
// too.
constexpr std::size_t kShorterMax = 160;
constexpr std::size_t kLongerMax = 32;

// From `low` to below `high`, both powers of two. Each doubling is as likely as any other.
std::size_t draw_size(Random& random, std::size_t low, std::size_t high) {
    const std::size_t from = low << random.below(std::bit_width(high / low) - 1U);
    return from + random.below(from);
}

// Effect: in one of four runs `limit` stays the product's.
template <typename Number>
void shrink(Random& random, Number& limit, std::size_t low, std::size_t high) {
    if (!random.chance(1, 4)) {
        limit = static_cast<Number>(draw_size(random, low, high));
    }
}

// What decides how much a follower is sent in one round trip.
void narrow(Random& random, std::size_t high, replica::ReplicaOptions& options) {
    shrink(random, options.raft.window.bytes_max, 256, 2 * high);
    shrink(random, options.raft.window.count_max, 1, 16);
    shrink(random, options.raft.message_bytes_max, 128, 2 * high);
    shrink(random, options.raft.unapplied_bytes_max, 256, 8 * high);
    shrink(random, options.raft.committed_bytes_max, 128, 2 * high);
    options.snapshots.piece_bytes_max = draw_size(random, 128, high);
    shrink(random, options.snapshots.window_chunks, 1, 16);
    shrink(random, options.snapshots.window_bytes, 512, 4 * high);
}

PayloadSizes draw_payloads(Random& random, std::size_t high, const Bounds& bounds) {
    const replica::ReplicaOptions& replica = bounds.replica;
    PayloadSizes sizes;
    sizes.limits = {replica.raft.cache_bytes_max,
                    replica.raft.window.bytes_max,
                    replica.raft.message_bytes_max,
                    replica.raft.unapplied_bytes_max,
                    replica.raft.committed_bytes_max,
                    replica.entry_bytes_max,
                    replica.snapshots.piece_bytes_max,
                    replica.snapshots.window_bytes,
                    bounds.log.block_bytes,
                    bounds.ring.bytes_max,
                    bounds.streams.window_bytes,
                    bounds.streams.frame_bytes,
                    bounds.exchange.batch_bytes,
                    bounds.exchange.peer_qos0_bytes_max};
    std::erase_if(sizes.limits, [high](std::size_t limit) { return limit > high; });
    sizes.long_one_in = random.chance(1, 4) ? 0 : draw_size(random, 2, 64);
    sizes.seed = random.next();
    return sizes;
}

// Half a segment must have room for the largest entry, as the product's configuration sees to. It
// is one that was nearly full before its last command. That is a batch of another set, a publish
// with the copies that rules make of it, or another command of up to `command_bytes`.
void draw_log(Random& random, std::size_t command_bytes, Bounds& bounds) {
    const std::size_t entry_bytes =
        bounds.replica.entry_bytes_max +
        std::max<std::size_t>({bounds.exchange.batch_bytes + 512,
                               2 * bounds.payloads.bytes_max() + 512, command_bytes});
    wal::LogOptions& log = bounds.log;
    const std::uint64_t blocks_min = 2 * entry_bytes / log.block_bytes + 8;
    log.segment_bytes = random.between(blocks_min, 4 * blocks_min) * log.block_bytes;
    log.rewrite_bytes = log.segment_bytes / 4;
    log.fill_slice_bytes = 64U << 10;
    if (random.chance(1, 3)) {
        log.bytes_max = random.between(2, 9) * log.segment_bytes;
    }
}

}  // namespace

std::string PayloadSizes::payload(std::uint64_t id) const {
    std::string payload = payload_of(id);
    Random random(seed + id);
    if (long_one_in != 0 && random.chance(1, long_one_in)) {
        const std::size_t limit = limits[random.below(limits.size())];
        const std::size_t longest = limit / random.between(1, 4) + kLongerMax;
        const std::size_t size =
            longest - random.below(std::min(longest, kShorterMax + kLongerMax));
        payload.resize(std::max(size, payload.size()), static_cast<char>('a' + id % 26));
    }
    return payload;
}

std::size_t PayloadSizes::bytes_max() const {
    return (long_one_in == 0 ? 0 : *std::max_element(limits.begin(), limits.end())) + kLongerMax;
}

void NarrowLimits::put_into(StateLimits& limits) const {
    limits.peer.messages_max = peer_messages_max;
    limits.peer.bytes_max = peer_bytes_max;
    limits.inbox.messages_max = inbox_messages_max;
    limits.retained.messages_max = retained_max;
    limits.outbox.messages_max = outbox_messages_max;
}

std::string Bounds::text() const {
    const raft::Options& raft = replica.raft;
    return absl::StrCat(
        "cache ", raft.cache_bytes_max, ", send window ", raft.window.count_max, " or ",
        raft.window.bytes_max, ", message ", raft.message_bytes_max, ", entry ",
        replica.entry_bytes_max, ", unapplied ", raft.unapplied_bytes_max, ", segment ",
        log.segment_bytes, ", log ", log.bytes_max, ", kept ", kept_entries, ", piece ",
        replica.snapshots.piece_bytes_max, ", snapshot window ", replica.snapshots.window_chunks,
        " or ", replica.snapshots.window_bytes, ", ring ", ring.bytes_max, ", stream ",
        streams.window_commands, " or ", streams.window_bytes, ", paced ", streams.pacer.window_max,
        ", beat ", streams.batcher.beat_ms, ", frame ", streams.frame_bytes, ", exchange ",
        exchange.batch_bytes, ", its window ", exchange.window_frames, " or ",
        exchange.window_bytes, ", mark ", exchange.brake_backlog_items, " or ",
        exchange.brake_backlog_bytes, ", unapplied cost ", exchange.unapplied_cost_max,
        ", payloads up to ", payloads.bytes_max(), " in one of ", payloads.long_one_in);
}

Bounds draw_bounds(Random& random, bool light, std::size_t command_bytes) {
    const std::size_t high = light ? 1024 : 4096;
    Bounds bounds;
    bounds.narrow = random.chance(3, 4);
    bounds.replica.snapshots.piece_bytes_max = high;
    if (bounds.narrow) {
        narrow(random, high, bounds.replica);
    }
    shrink(random, bounds.replica.raft.cache_bytes_max, 64, 4 * high);
    bounds.replica.entry_bytes_max = draw_size(random, 64, 2 * high);
    bounds.replica.appends_max = static_cast<std::uint32_t>(random.between(1, 4));
    bounds.log.block_bytes = !light && random.chance(1, 8) ? 4096 : 512;
    bounds.kept_entries = random.chance(1, 3) ? 0 : draw_size(random, 1, light ? 256 : 8192);
    if (random.chance(1, 2)) {
        bounds.ring.bytes_max = draw_size(random, 1024, 16 * high);
    }
    if (random.chance(1, 2)) {
        shrink(random, bounds.streams.window_commands, 2, 32);
        shrink(random, bounds.streams.window_bytes, 256, 4 * high);
    }
    shrink(random, bounds.streams.frame_bytes, 32, high);
    bounds.exchange.batch_bytes = draw_size(random, 64, 2 * high);
    shrink(random, bounds.exchange.peer_qos0_bytes_max, 32, high);
    shrink(random, bounds.exchange.window_frames, 1, 16);
    shrink(random, bounds.exchange.window_bytes, 256, 8 * high);
    shrink(random, bounds.exchange.brake_backlog_items, 2, 64);
    shrink(random, bounds.exchange.brake_backlog_bytes, 256, 8 * high);
    shrink(random, bounds.exchange.receiver_silence_ms, 512, 2048);
    shrink(random, bounds.exchange.unapplied_cost_max, 2, 64);
    bounds.payloads = draw_payloads(random, high, bounds);
    draw_log(random, command_bytes, bounds);
    if (random.chance(2, 3)) {
        bounds.streams.pacer.window_min = 1;
        bounds.streams.pacer.window_max = static_cast<std::uint32_t>(draw_size(random, 1, 8));
        bounds.streams.pacer.slow_answer_extra_ms = random.below(50);
        shrink(random, bounds.streams.pacer.held_bytes_max, 32, 1024);
    }
    if (random.chance(2, 3)) {
        node::BatcherOptions& batcher = bounds.streams.batcher;
        batcher.beat_ms = random.between(1, 11);
        batcher.frequent_publisher_gap_ms = random.chance(1, 2) ? 0 : random.below(50);
        batcher.publishes_to_begin_batching = static_cast<std::uint32_t>(draw_size(random, 1, 16));
        shrink(random, batcher.commands_max, 2, 32);
    }
    return bounds;
}

}  // namespace causeway::sim
