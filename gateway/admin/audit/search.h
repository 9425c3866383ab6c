// Searching an audit log from its newest record backwards, a slice at a time, so that the changes
// that wait for the log's thread do not wait long.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::audit {

// Returns the text in lower case, for the letters of the Latin, Greek and Cyrillic alphabets.
[[nodiscard]] std::string case_folded(std::string_view text);

// A text that is searched for in any letter case. The empty one matches every record.
struct Wanted {
    std::string folded;  // by case_folded()
    // The callers whose names have the text. Their records match, though they hold only an id.
    std::set<std::string, std::less<>> callers;
};

// What a record must match.
struct Filter {
    std::string rule;  // a rule that is, or may be, in one of the record's kRuleLists; empty: any
    Wanted who;        // in the record's "who"
    Wanted text;       // there, in a detail, or in the action with or without its percent-encoding
    std::uint64_t since_ms = 0;
    std::uint64_t until_ms = ~std::uint64_t{0};
    bool announcements = false;  // also matches announcements
    std::string scope{};         // the record's "scope"; empty: any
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
