// The rows that a set has appended since its last commit (Kv::append), kept as one block for each
// line. Most are messages that are erased again within moments, and a block finds a row by its
// number alone. A line here has all of the table's rows from its first number on. Apply thread
// only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "core/state/table/kv.h"

namespace causeway::store {

class AppendedRows {
public:
    using Value = std::optional<std::string_view>;  // nothing: erased
    // Takes over a row that is not kept here any longer.
    using Spill = absl::FunctionRef<void(std::string_view key, std::string_view value)>;

    // Keys and blocks are kept in `arena`, which must not be released before clear().
    explicit AppendedRows(std::pmr::memory_resource& arena) : arena_(arena), lines_(&arena) {}

    // The bytes of `value` must live until clear(). A line with a gap before the row is spilled.
    void append(std::string_view key, std::string_view value, Spill spill);
    // Null: the row is not kept here, and may be elsewhere.
    [[nodiscard]] const Value* find(std::string_view key);
    // False: the row is not kept here. Its line was spilled if the row lies beyond its end.
    bool change(std::string_view key, Value value, Spill spill);

    // Call before a scan of [from, to). Effect: if the range has more than one line, those that are
    // here are spilled. Returns the key from which scan() has all its rows; empty: it has none.
    [[nodiscard]] std::string prepare_scan(std::string_view from, std::string_view to, Spill spill);
    void scan(std::string_view from, std::string_view to, state::Kv::Visitor visitor);
    // Effect: spills the lines that may have rows in [from, to).
    void spill_range(std::string_view from, std::string_view to, Spill spill);

    void for_each(Spill visit) const;
    void clear();
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    struct Line {
        std::uint64_t first = 0;
        std::pmr::vector<Value> rows;
    };
    using Lines = std::pmr::map<std::string_view, Line>;  // by the key without its number

    // The line of the key, if the key's number is not below its first.
    [[nodiscard]] Lines::iterator line_of(std::string_view key);
    static void visit_line(const Lines::value_type& line, std::uint64_t from,
                           state::Kv::Visitor visitor);
    Lines::iterator spill_line(Lines::iterator line, Spill spill);

    std::pmr::memory_resource& arena_;
    Lines lines_;
    std::size_t size_ = 0;  // of rows that are not erased
};

}  // namespace causeway::store
