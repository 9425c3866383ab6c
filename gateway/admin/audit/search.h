// Searching an audit log from its newest record backwards, a slice at a time, so that the changes
// that wait for the log's thread do not wait long.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace causeway::audit {

// What a record must match. An empty text matches every record.
struct Filter {
    std::string rule;  // a rule that is, or may be, in one of the record's kRuleLists
    std::string who;   // a substring of the record's "who"
    std::string text;  // a substring of the action or of a detail
    std::uint64_t since_ms = 0;
    std::uint64_t until_ms = ~std::uint64_t{0};
    bool announcements = false;  // also matches announcements
};

// Between two records: the number of a file and an offset in it. 0 is before the oldest record.
using Position = std::uint64_t;
inline constexpr Position kBehindNewest = ~Position{0};

struct Hit {
    std::string line;
    Position behind = 0;
};
struct Slice {
    std::vector<Hit> hits;  // newest first
    Position rest = 0;      // the records before this position were not searched
    bool failed = false;    // a file cannot be read, or there are too many searches
};

// Effect: reads at most 2 MiB of one file. Precondition: max > 0.
[[nodiscard]] Slice search_slice(const std::string& directory, const Filter& filter,
                                 Position before, std::size_t max);

}  // namespace causeway::audit
