// Logs that an older version performed, with a hash of its table after each entry. A replica that
// runs beside that version, or that replays its log, must come to the same table each time.
//
// level_0.bin: of the last version that knew of no levels (docs/formats/commands.md), random
// entries as of workload.h. Format: logs, each varint count, { string entry, u64 hash }.
#include <fstream>
#include <iterator>
#include <string>

#include <gtest/gtest.h>

#include "core/base/hash.h"
#include "core/state/machine.h"
#include "test/checkout.h"
#include "test/sim/kv/memory_kv.h"

namespace causeway::state {
namespace {

std::uint64_t hash_of(const sim::MemoryKv& kv) {
    std::uint64_t hash = 0;
    for (const auto& [key, value] : kv.committed()) {
        hash = hash64(value, hash64(key, hash));
    }
    return hash;
}

TEST(OlderLog, GivesTheSameTableAfterEachEntry) {
    std::ifstream file(in_checkout("test/core/state/level_0.bin"), std::ios::binary);
    const std::string bytes((std::istreambuf_iterator<char>(file)), {});
    ByteReader in(bytes);
    std::uint64_t entries = 0;
    for (int log = 0; !in.at_end(); ++log) {
        sim::MemoryKv kv;
        Machine machine(kv);
        ASSERT_TRUE(machine.load().has_value());
        Index index;
        for (std::uint64_t left = in.varint(); left != 0; --left, ++entries) {
            const SharedBytes entry = SharedBytes::copy(in.string());
            const std::uint64_t expected = in.u64();
            ASSERT_FALSE(in.failed());
            Outputs outputs;
            index = index.next();
            machine.apply(index, entry, outputs);
            machine.commit();
            ASSERT_EQ(hash_of(kv), expected) << "log " << log << ", entry " << index.value();
        }
    }
    EXPECT_GE(entries, 1000U);
}

}  // namespace
}  // namespace causeway::state
