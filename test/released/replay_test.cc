// Replays the random log that each release wrote, and compares the state with the one that the
// release made of it. scripts/released/random_log.py writes the files and describes their format.
#include <cstdint>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/hash.h"
#include "core/message/command_parts.h"
#include "core/state/machine.h"
#include "core/state/table/tables.h"
#include "test/checkout.h"
#include "test/sim/kv/memory_kv.h"

namespace causeway::state {
namespace {

using DigestByTable = std::map<char, std::uint64_t>;

struct RecordedSet {
    std::vector<std::string> entries;
    DigestByTable digests;
};

std::vector<RecordedSet> sets_recorded_at(std::uint32_t level) {
    const std::string path = "test/released/level-" + std::to_string(level) + "/random-log.bin";
    std::ifstream file(in_checkout(path), std::ios::binary);
    const std::string bytes((std::istreambuf_iterator<char>(file)), {});
    ByteReader in(bytes);
    std::vector<RecordedSet> sets;
    while (!in.at_end() && !in.failed()) {
        RecordedSet& set = sets.emplace_back();
        for (std::uint32_t left = in.u32(); left != 0 && !in.failed(); --left) {
            set.entries.emplace_back(in.raw(in.u32()));
        }
        for (std::uint32_t left = in.u32(); left != 0 && !in.failed(); --left) {
            const auto table = static_cast<char>(in.u8());
            set.digests[table] = in.u64();
        }
    }
    EXPECT_FALSE(in.failed()) << path;
    EXPECT_EQ(sets.size(), 2U) << path;
    return sets;
}

DigestByTable digests_after(const std::vector<std::string>& entries) {
    sim::MemoryKv kv;
    Machine machine(kv);
    EXPECT_TRUE(machine.load().has_value());
    Index index;
    for (const std::string& entry : entries) {
        Outputs outputs;
        index = index.next();
        machine.apply(index, SharedBytes::copy(entry), outputs);
        machine.commit();
    }
    DigestByTable digests;
    for (const auto& [key, value] : kv.committed()) {
        // The real store keeps batches of records in other files, so only their keys are recorded.
        const bool is_batch = key.front() == static_cast<char>(Table::kBatch);
        std::uint64_t& digest = digests[key.front()];
        digest = hash64(is_batch ? std::string_view() : value, hash64(key, digest));
    }
    return digests;
}

// Returns the entry with `level` in the limits that it sets, if it sets any.
std::string with_level(std::string_view entry, std::uint32_t level) {
    ByteReader frames(entry);
    EntryHead head;
    std::string changed;
    if (!decode(frames, head)) {
        return changed;
    }
    begin_entry(head.time, changed);
    for (std::string_view command; next_frame(frames, command);) {
        ByteReader in(command);
        CommandHeader header;
        StateLimits limits;
        std::string replacement;
        if (decode_header(in, header) && header.kind == CommandKind::kSetLimits &&
            decode(in, limits)) {
            limits.level = level;
            encode(header, limits, replacement);
            command = replacement;
        }
        append_frame(command, changed);
    }
    return changed;
}

// Leaves out the table that holds the level itself, because that differs whatever apply does.
DigestByTable digests_at_level(std::vector<std::string> entries, std::uint32_t level) {
    for (std::string& entry : entries) {
        entry = with_level(entry, level);
    }
    DigestByTable digests = digests_after(entries);
    digests.erase(static_cast<char>(Table::kMeta));
    return digests;
}

struct ReleasedLevel {
    std::uint32_t level;
    std::uint32_t next_level;
};

class ReleasedLog : public testing::TestWithParam<ReleasedLevel> {};

TEST_P(ReleasedLog, GivesTheStateThatTheReleaseMadeOfIt) {
    for (const RecordedSet& set : sets_recorded_at(GetParam().level)) {
        EXPECT_GE(set.entries.size(), 1000U);
        EXPECT_EQ(digests_after(set.entries), set.digests);
    }
}

TEST_P(ReleasedLog, GivesAnotherStateAtTheLevelOfTheNextRelease) {
    for (RecordedSet& set : sets_recorded_at(GetParam().level)) {
        set.digests.erase(static_cast<char>(Table::kMeta));
        EXPECT_NE(digests_at_level(set.entries, GetParam().next_level), set.digests);
    }
}

INSTANTIATE_TEST_SUITE_P(Level, ReleasedLog,
                         testing::Values(ReleasedLevel{0, 5}, ReleasedLevel{5, 12},
                                         ReleasedLevel{12, 21}, ReleasedLevel{21, 22}),
                         [](const auto& one) { return std::to_string(one.param.level); });

}  // namespace
}  // namespace causeway::state
