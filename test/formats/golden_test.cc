// Every record has the bytes, and every decoder the verdicts, that released programs have.
#include "test/formats/golden.h"
#include "test/checkout.h"

#include <fstream>
#include <map>
#include <sstream>

#include <gtest/gtest.h>

namespace causeway::formats {
namespace {

struct Golden {
    std::uint64_t verdicts = 0;
    std::string hex;
};

std::map<std::string, Golden> read_golden() {
    std::map<std::string, Golden> all;
    std::ifstream file(in_checkout("test/formats/golden.txt"));
    for (std::string line; std::getline(file, line);) {
        std::string name;
        Golden golden;
        if (!line.starts_with('#') &&
            std::istringstream(line) >> name >> golden.verdicts >> golden.hex) {
            all[name] = golden;
        }
    }
    return all;
}

void expect_golden(const Sample& sample, const Golden& golden) {
    SCOPED_TRACE(sample.name);
    std::string bytes;
    sample.write(bytes);
    EXPECT_EQ(hex(bytes), golden.hex);
    std::string again;
    EXPECT_TRUE(sample.read(SharedBytes::copy(bytes), &again));
    EXPECT_EQ(hex(again), golden.hex);
    EXPECT_EQ(verdicts(sample, bytes), golden.verdicts);
}

TEST(Golden, RecordsAreWrittenReadAndRefusedAsReleased) {
    auto golden = read_golden();
    const auto all = samples();
    EXPECT_EQ(golden.size(), all.size());
    for (const Sample& sample : all) {
        expect_golden(sample, golden[sample.name]);
    }
}

}  // namespace
}  // namespace causeway::formats
