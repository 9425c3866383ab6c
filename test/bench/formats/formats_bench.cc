// Writing and reading each sample of test/formats.
#include <benchmark/benchmark.h>

#include "test/formats/samples.h"

namespace {

using causeway::formats::Sample;

const std::vector<Sample>& all() {
    static const std::vector<Sample> made = causeway::formats::samples();
    return made;
}

void write_record(benchmark::State& state) {
    const Sample& sample = all()[state.range(0)];
    state.SetLabel(sample.name);
    std::string bytes;
    while (state.KeepRunning()) {
        bytes.clear();
        sample.write(bytes);
    }
}

void read_record(benchmark::State& state) {
    const Sample& sample = all()[state.range(0)];
    state.SetLabel(sample.name);
    std::string written;
    sample.write(written);
    const auto bytes = causeway::SharedBytes::copy(written);
    while (state.KeepRunning()) {
        benchmark::DoNotOptimize(sample.read(bytes, nullptr));
    }
}

BENCHMARK(write_record)->DenseRange(0, std::ssize(all()) - 1);
BENCHMARK(read_record)->DenseRange(0, std::ssize(all()) - 1);

}  // namespace

BENCHMARK_MAIN();
