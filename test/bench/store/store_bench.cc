// What the batches of streams cost the store alone, as rows and in segments: the evidence of
// docs/decisions/0050. Each case writes 2 GiB of batches that do not compress into $TMPDIR.
#include <benchmark/benchmark.h>

#include <algorithm>
#include <fstream>
#include <random>
#include <thread>

#include "core/state/table/tables.h"
#include "core/store/store.h"
#include "test/core/store/temp_dir.h"

namespace causeway::store {
namespace {

constexpr std::uint64_t kBatchBytes = 16U << 10;
constexpr std::uint64_t kBatches = 128U << 10;
constexpr std::uint64_t kBatchesInCommit = 64;
constexpr std::uint64_t kBatchesInFlush = 16U << 10;  // 256 MiB, as on a node

double written_bytes() {
    std::ifstream io("/proc/self/io");
    double count = 0;
    for (std::string name; name != "write_bytes:" && io >> name >> count;) {
    }
    return count;
}

void fill(Store& store, std::uint64_t partitions) {
    std::string batch(kBatchBytes, '\0');
    std::ranges::generate(batch, std::mt19937(1));
    const auto kv = store.kv(GroupId(1));
    for (std::uint64_t i = 1; i <= kBatches; ++i) {
        const std::uint64_t last = i / partitions * 16;
        kv->put(key_of(state::Table::kBatch, i % partitions, last), batch);
        kv->put(key_of(state::Table::kBatchIndex, i % partitions, last), batch.substr(0, 24));
        kv->put(key_of(state::Table::kPartition, 1, i % partitions), batch.substr(0, 64));
        if (i % kBatchesInCommit == 0) {
            kv->commit(Index(i));
        }
        if (i % kBatchesInFlush == 0) {
            store.flush_async();
        }
    }
    while (!store.flush() || store.status().compacting) {
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
}

void append_batches(benchmark::State& run) {
    StoreOptions options;
    if (run.range(1) == 0) {
        options.segment_value_bytes_min = SIZE_MAX;
    }
    const TempDir dir;
    const auto store = Store::open(dir.path(), options).value();
    const double before = written_bytes();
    while (run.KeepRunning()) {
        fill(*store, static_cast<std::uint64_t>(run.range(0)));
    }
    run.counters["written_per_byte"] = (written_bytes() - before) / (kBatches * kBatchBytes);
}

BENCHMARK(append_batches)
    ->ArgNames({"partitions", "segments"})
    ->ArgsProduct({{1, 16, 256}, {0, 1}})
    ->Iterations(1)
    ->MeasureProcessCPUTime()
    ->Unit(benchmark::kSecond);

}  // namespace
}  // namespace causeway::store
