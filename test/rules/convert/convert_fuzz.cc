// Fuzzes `causeway rules convert`. The first byte chooses the dialect. Checks: nothing crashes or
// hangs, and what is written is a rule file whose tests pass.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/check.h"
#include "rules/convert/convert.h"
#include "rules/engine/run_tests.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    namespace rules = causeway::rules;
    if (size == 0) {
        return 0;
    }
    const std::string_view input(reinterpret_cast<const char*>(data) + 1, size - 1);
    if (const auto made = rules::convert(static_cast<rules::Dialect>(data[0] % 4), input, "r")) {
        const rules::SourceFile file{"f", made->file};
        const auto set = rules::RuleSet::compile({&file, 1});
        CW_CHECK(set.has_value() && rules::run_tests(**set).failed == 0, made->file);
    }
    return 0;
}
