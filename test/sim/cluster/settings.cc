#include "test/sim/cluster/settings.h"

#include "core/state/table/session.h"
#include "test/sim/cluster/shadow_apps.h"

namespace causeway::sim {
namespace {

void draw_splits(Random& random, bool light, NodeSettings& settings) {
    settings.splits = static_cast<std::uint32_t>(random.between(1, light ? 4 : 2));
    settings.split_patience_ms = random.between(3'000, 12'000);
    // A split needs all of three nodes, and has faults of its own.
    settings.fault_pause_max *= random.between(1, 5);
}

// The judges of queues and streams cannot follow a split without SplitCheck.
void draw_campuses(Random& random, Workload workload, NodeSettings& settings) {
    const bool light = workload == Workload::kLight;
    if ((light || workload == Workload::kFull) && random.chance(1, 3)) {
        draw_splits(random, light, settings);
    } else {
        settings.fault_pause_max *= random.between(1, 5);
    }
}

void draw_covers(Random& random, NodeSettings& settings) {
    settings.covers = true;
    settings.founders = 3;
    settings.sets = static_cast<std::uint32_t>(random.between(3, 4));
    settings.round_ms = 150;
    settings.splits = random.chance(1, 6) ? 1 : 0;
    settings.fault_pause_max *= random.between(1, 5);
    if (random.chance(1, 6)) {
        settings.cover_bytes_max = random.between(2'000, 20'000);
    }
}

// A job crowds a narrow way with one page.
void draw_shadows(Random& random, NodeSettings& settings) {
    settings.first_level = kLevel;
    settings.limits.features_of = [](std::string_view) {
        return shadow::Features{.shadows = true, .commands = true};
    };
    settings.queue_messages_max = OverflowRule::kQueueMessagesMax;
    if (random.chance(1, 2)) {
        settings.narrow.peer_messages_max = random.between(4, 16);
    }
}

// An order for a second campus has a whole entry of the first in it.
std::size_t largest_command_bytes(const RunOptions& options) {
    if (options.workload == Workload::kBroker) {
        return state::kPageBytes + (32U << 10);
    }
    // The records that have waited for a definition are forwarded as one item, and so are the
    // refusals of an owner that spreads a prefix.
    return (options.workload == Workload::kStreams || options.spread ? 32U << 10 : 4096) +
           (options.campus ? 8192 : 0);
}

void draw_streams(Random& random, NodeSettings& settings) {
    if (random.chance(1, 3)) {
        settings.streams_bytes_max = random.between(20'000, 80'000) / settings.sets;
    }
    if (random.chance(1, 2)) {
        settings.narrow.peer_messages_max = random.between(6, 24);
    }
}

// The bytes leave each way room for the largest message.
void draw_ways(Random& random, NodeSettings& settings) {
    if (random.chance(1, 4)) {
        settings.narrow.peer_messages_max = random.between(8, 64);
    } else if (random.chance(1, 3)) {
        settings.narrow.peer_bytes_max =
            random.between(4, 16) * (settings.bounds.payloads.bytes_max() + 512);
    }
}

void draw_floods(Random& random, NodeSettings& settings) {
    settings.sets = static_cast<std::uint32_t>(random.between(2, 4));
    settings.bounds.exchange.brake_backlog_items = random.between(2, 24);
}

// With three sets a publisher, the owner and a receiver can each have a set of their own.
void draw_spreading(Random& random, NodeSettings& settings) {
    settings.spreads = true;
    settings.run_growth_max = 8;
    if (settings.sets == 1 && random.chance(3, 4)) {
        settings.sets = 3;
    }
}

// The members of an audience all catch up after an eighth of an inbox.
void draw_sleepers(Random& random, NodeSettings& settings) {
    settings.sleepers = true;
    settings.sets = static_cast<std::uint32_t>(random.between(1, 3));
    settings.narrow.inbox_messages_max = random.between(256, 320);
}

// Short logs make every absence end with a snapshot.
void draw_small_disks(const RunOptions& options, NodeSettings& settings) {
    if (options.campus || options.covers) {
        return;
    }
    if (Random dice(options.seed * 0x9E37'79B9U + 86); settings.founders > 1 && dice.chance(1, 3)) {
        settings.small_disks = std::make_shared<SmallDisks>(dice.next());
        settings.bounds.kept_entries = std::min(settings.bounds.kept_entries, dice.below(32));
    }
}

void draw_population(Random& random, const RunOptions& options, NodeSettings& settings) {
    if (options.spread) {
        draw_spreading(random, settings);
    }
    if (options.sleepers) {
        draw_sleepers(random, settings);
    }
}

bool begins_at_older_level(const RunOptions& options) {
    return options.seed % (options.splits ? 8 : 4) == 0 && !options.campus && !options.covers;
}

}  // namespace

NodeSettings draw_settings(Random& random, const RunOptions& options) {
    const bool light = options.workload == Workload::kLight;
    NodeSettings settings;
    settings.founders = random.chance(1, 8) ? 1 : 3;
    const bool broker =
        options.workload == Workload::kBroker || options.workload == Workload::kFloods;
    const std::uint64_t sets_max = broker ? 4 : 3;
    settings.sets = static_cast<std::uint32_t>(1 + random.below(light ? 2 : sets_max));
    draw_population(random, options, settings);
    const bool shadows = options.workload == Workload::kShadows;
    settings.bounds =
        draw_bounds(random, light || broker || shadows || options.workload == Workload::kQueues,
                    largest_command_bytes(options));
    settings.sync_max = random.chance(1, 4) ? 30 * kMs : 3 * kMs;
    settings.apply_max = random.chance(1, 4) ? 20 * kMs : 1 * kMs;
    settings.apply_turns_per_stall = random.chance(1, 2) ? 100 : 1000;
    settings.flush_every = random.between(1, 6) * kSecond;
    // QoS 0 passes what waits for a subscriber's window, so the judged rounds need a wide one.
    settings.limits.inflight_max =
        static_cast<std::uint16_t>(random.chance(1, 2) && !broker ? 4 : 1024);
    // Mostly quicker than in the product, so that whole moves fit between the faults.
    settings.round_ms = random.chance(1, 4) ? node::ControlOptions{}.round_ms : 150;
    settings.balance_ms = random.chance(1, 2) ? 0 : 1'000;
    settings.finish_upgrade_ms = random.chance(1, 2) ? 0 : 1'000;
    if (begins_at_older_level(options)) {
        settings.first_level = kLevelServedMin;
    }
    // The rule's queue is often full then, and apply refuses some messages of a run.
    if (options.seed % 4 == 1 && options.workload == Workload::kFull) {
        settings.queue_messages_max = random.between(4, 16);
    }
    settings.unfolded_filters_max = static_cast<std::uint64_t>(options.seed % 3 == 0);
    draw_ways(random, settings);
    if (options.workload == Workload::kRules) {
        settings.run_growth_max = 24;
    }
    if (options.workload == Workload::kFloods) {
        draw_floods(random, settings);
    }
    if (options.workload == Workload::kStreams) {
        draw_streams(random, settings);
    }
    if (shadows) {
        draw_shadows(random, settings);
    }
    if (options.splits) {
        draw_splits(random, light || shadows, settings);
    }
    if (options.campus) {
        draw_campuses(random, options.workload, settings);
    }
    draw_small_disks(options, settings);
    if (options.covers) {
        draw_covers(random, settings);
    }
    return settings;
}

}  // namespace causeway::sim
