// The files of an audit log: audit-NNNNNNNN.jsonl, numbered from 1. Internal to
// gateway/admin/audit.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "core/base/result.h"

namespace causeway::audit {

struct LogFile {
    std::uint64_t number = 0;
    std::string path;
};
[[nodiscard]] std::string path_of(const std::string& directory, std::uint64_t number);
// Ascending by number.
[[nodiscard]] std::vector<LogFile> list_files(const std::string& directory);

struct LinesRead {
    std::uint64_t bytes = 0;  // of the whole lines that were visited
    // Why what is behind them is no line that a crash cut off: it cannot be read, or it is longer
    // than any line. Empty: there is at most the beginning of one, or `visit` has ended the
    // reading.
    std::string fault;
};
// Calls `visit` with each whole line until it returns false.
LinesRead for_each_line(const std::string& path,
                        absl::FunctionRef<bool(std::string_view line)> visit);

}  // namespace causeway::audit
