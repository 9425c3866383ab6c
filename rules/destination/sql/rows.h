// The rows that a batch of deliveries makes for one table. Pure. Source: docs/rules/sinks.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "rules/destination/destination.h"
#include "rules/destination/sql/table.h"
#include "rules/destination/sql/values.h"

namespace causeway::rules {

struct SqlCell {
    enum class State : std::uint8_t { kMissing, kNull, kValue };
    State state = State::kMissing;  // kMissing: the column's default applies
    std::uint32_t offset = 0;
    std::uint32_t size = 0;
};

class SqlRows {
public:
    // `table` must outlive the rows, and must not be unfit().
    SqlRows(const SqlTable& table, SqlDialect dialect, const TableUse& use);
    ~SqlRows();
    SqlRows(const SqlRows&) = delete;
    SqlRows& operator=(const SqlRows&) = delete;

    // Effect: makes a row of the record's id and the fields of its body. With a fault there is no
    // new row. A field without a column is no fault of the row, as only a rule can name a field.
    [[nodiscard]] std::optional<SqlFault> add(const Record& record);
    // The fault that add() would have with a record that has all these fields.
    [[nodiscard]] std::optional<SqlFault> check_fields(std::span<const std::string> fields);
    // Effect: takes the name of the field for which the last fault found no column; else nothing.
    [[nodiscard]] std::optional<std::string> take_unplaced() {
        return std::exchange(unplaced_, {});
    }

    [[nodiscard]] std::size_t size() const { return starts_.size() - 1; }
    // The columns that some record has named. The first key_size() are those of the unique index,
    // which for kOnce begins with the id. For kUpsert the time column follows them, and then the id
    // column if the table has one.
    [[nodiscard]] std::span<const SqlColumn* const> columns() const { return columns_; }
    [[nodiscard]] std::size_t key_size() const { return key_size_; }
    [[nodiscard]] TableUse::Mode mode() const { return mode_; }
    [[nodiscard]] bool has_id() const { return id_at_.has_value(); }
    [[nodiscard]] SqlCell cell(std::size_t row, std::size_t column) const {
        return starts_[row] + column < starts_[row + 1] ? cells_[starts_[row] + column] : SqlCell{};
    }
    [[nodiscard]] std::string_view value(SqlCell cell) const {
        return {values_.data() + cell.offset, cell.size};
    }

private:
    struct Parser;

    SqlFault no_column_for(std::string_view field);
    std::optional<SqlFault> read_fields(std::string_view body);
    std::optional<std::size_t> column_for(std::string_view field);
    std::optional<SqlFault> put(std::size_t column, SqlValue value);
    std::optional<SqlFault> complete_key(const Record& record);

    const SqlTable& table_;
    SqlDialect dialect_;
    std::vector<const SqlColumn*> columns_;
    TableUse::Mode mode_;
    TimeUnit time_unit_;
    std::size_t key_size_ = 0;
    std::optional<std::size_t> id_at_;
    bool rules_send_time_ = false;  // if so, numbers in the upsert's time column may have any unit
    std::vector<std::pair<std::string, std::size_t>> fields_;  // with their columns
    std::size_t last_field_ = 0;
    std::vector<SqlCell> row_;  // the row that is being made
    std::vector<SqlCell> cells_;
    std::vector<std::size_t> starts_{0};  // of each row's cells, and the end of the last
    std::string values_;
    std::optional<std::string> unplaced_;
    std::unique_ptr<Parser> parser_;
};

}  // namespace causeway::rules
