#include "rules/destination/sql/rows.h"

#include <algorithm>

#include <simdjson.h>

namespace causeway::rules {
namespace {

constexpr std::size_t kShownBytesMax = 40;

SqlFault fault_of_row(const std::string& what, std::string remedy) {
    return {"row: " + what, std::move(remedy), true};
}

// Numbers keep their digits, however many they are.
std::optional<SqlValue> field_value(simdjson::ondemand::value value) {
    const std::string_view token = value.raw_json_token();
    SqlValue field{token.substr(0, token.find_last_not_of(" \t\r\n") + 1), {}};
    if (token.starts_with('"')) {
        return value.get_string().get(field.text) == simdjson::SUCCESS ? std::optional(field)
                                                                       : std::nullopt;
    }
    if ((token.starts_with('{') || token.starts_with('[')) &&
        simdjson::to_json_string(value).get(field.json) != simdjson::SUCCESS) {
        return std::nullopt;
    }
    field.text = field.json;
    return field;
}

}  // namespace

struct SqlRows::Parser {
    simdjson::ondemand::parser json;
    std::string padded;
};

SqlRows::SqlRows(const SqlTable& table, SqlDialect dialect, const TableUse& use)
    : table_(table),
      dialect_(dialect),
      mode_(use.mode),
      time_unit_(use.time_unit),
      parser_(std::make_unique<Parser>()) {
    if (mode_ == TableUse::Mode::kOnce) {
        columns_ = table.key(use.id_column);
        key_size_ = columns_.size();
        id_at_ = 0;
    } else if (mode_ == TableUse::Mode::kUpsert) {
        for (const std::string& name : use.key) {
            columns_.push_back(table.find(name));
        }
        key_size_ = columns_.size();
        columns_.push_back(table.find(use.time_column));
        if (const SqlColumn* id = table.find(use.id_column)) {
            id_at_ = columns_.size();
            columns_.push_back(id);
        }
        // So what a row replaces does not depend on the others of its batch.
        for (const std::string& field : use.fields) {
            column_for(field);
            rules_send_time_ = rules_send_time_ || table.find(field) == columns_[key_size_];
        }
    }
}

SqlRows::~SqlRows() = default;

std::optional<SqlFault> SqlRows::add(const Record& record) {
    const std::size_t before = values_.size();
    row_.assign(columns_.size(), SqlCell{});
    std::optional<SqlFault> fault = read_fields(record.body);
    if (!fault) {
        fault = complete_key(record);
    }
    if (fault) {
        values_.resize(before);
        return fault;
    }
    cells_.insert(cells_.end(), row_.begin(), row_.end());
    starts_.push_back(cells_.size());
    return std::nullopt;
}

SqlFault SqlRows::no_column_for(std::string_view field) {
    unplaced_ = field;
    return {"table: it has no column for the field " + quoted_name(dialect_, field),
            "add the column; `causeway sink schema` shows a type for it"};
}

std::optional<SqlFault> SqlRows::check_fields(std::span<const std::string> fields) {
    const auto lacking =
        std::ranges::find_if(fields, [this](const auto& field) { return !column_for(field); });
    return lacking == fields.end() ? std::nullopt : std::optional(no_column_for(*lacking));
}

std::optional<SqlFault> SqlRows::read_fields(std::string_view body) {
    const auto no_object = [] {
        return fault_of_row("the body is no JSON object", "its fields must be the columns");
    };
    std::string& padded = parser_->padded;
    padded.assign(body).append(simdjson::SIMDJSON_PADDING, ' ');
    simdjson::ondemand::document document;
    simdjson::ondemand::object object;
    if (parser_->json.iterate(padded.data(), body.size(), padded.size()).get(document) !=
            simdjson::SUCCESS ||
        document.get_object().get(object) != simdjson::SUCCESS) {
        return no_object();
    }
    for (auto member : object) {
        std::string_view name;
        simdjson::ondemand::value json;
        if (member.unescaped_key().get(name) != simdjson::SUCCESS ||
            member.value().get(json) != simdjson::SUCCESS) {
            return no_object();
        }
        const auto column = column_for(name);
        if (!column || row_[*column].state != SqlCell::State::kMissing) {
            return no_column_for(name);
        }
        const auto value = field_value(json);
        if (auto fault =
                value ? put(*column, {value->json, value->text, time_unit_}) : no_object()) {
            return fault;
        }
    }
    return std::nullopt;
}

// Rows mostly have the same fields in the same order, so the search begins behind the last find.
std::optional<std::size_t> SqlRows::column_for(std::string_view field) {
    for (std::size_t tried = 0; tried < fields_.size(); ++tried) {
        last_field_ = last_field_ + 1 < fields_.size() ? last_field_ + 1 : 0;
        if (fields_[last_field_].first == field) {
            return fields_[last_field_].second;
        }
    }
    const SqlColumn* column = table_.find(field);
    if (column == nullptr) {
        return std::nullopt;
    }
    const auto at =
        static_cast<std::size_t>(std::ranges::find(columns_, column) - columns_.begin());
    if (at == columns_.size()) {
        columns_.push_back(column);
        row_.emplace_back();
    }
    fields_.emplace_back(field, at);
    return at;
}

std::optional<SqlFault> SqlRows::put(std::size_t column, SqlValue value) {
    if (value.json == "null") {
        row_[column].state = SqlCell::State::kNull;
        return std::nullopt;
    }
    const SqlColumn& to = *columns_[column];
    const std::size_t offset = values_.size();
    if (const auto wrong = append_sql_value(to, dialect_, value, values_); !wrong.empty()) {
        const std::string limit = to.limit ? " (" + std::to_string(*to.limit) + ")" : "";
        const std::string what = "the value for " + quoted_name(dialect_, to.name) + " " +
                                 std::string(wrong) + ": " +
                                 std::string(value.json.substr(0, kShownBytesMax));
        if (wrong == kNeedsTimeUnit) {
            return SqlFault{"row: " + what, "set it to s, ms, us, ns or auto, and redrive", true,
                            false, true};
        }
        return fault_of_row(what, "convert it in the rule, or change the column's type, which is " +
                                      to.type + limit);
    }
    row_[column] = {SqlCell::State::kValue, static_cast<std::uint32_t>(offset),
                    static_cast<std::uint32_t>(values_.size() - offset)};
    return std::nullopt;
}

// A second attempt is only found out if all of the key is as it was in the first. A default such as
// now() is not, and NULL equals nothing.
std::optional<SqlFault> SqlRows::complete_key(const Record& record) {
    if (row_.empty()) {
        return fault_of_row("it has no field", "let the rule select one");
    }
    const auto id = id_at_;
    if (id && row_[*id].state != SqlCell::State::kMissing) {
        return fault_of_row("the field " + quoted_name(dialect_, columns_[*id]->name) +
                                " has the name of the sink's id_column",
                            "rename one of them");
    }
    std::optional<SqlFault> fault = id ? put(*id, {record.id, record.id}) : std::nullopt;
    const bool upsert = mode_ == TableUse::Mode::kUpsert;
    for (std::size_t i = 0; i < key_size_ + (upsert ? 1 : 0) && !fault; ++i) {
        const SqlColumn& column = *columns_[i];
        if (row_[i].state == SqlCell::State::kMissing &&
            (column.kind == ColumnKind::kTime || (i == key_size_ && !rules_send_time_))) {
            const std::uint64_t below =
                column.limit.value_or(3) < 3 ? record.made_at_ms % 1'000 : 0;
            const std::string ms = std::to_string(record.made_at_ms - below);
            fault = put(i, {ms, ms, TimeUnit::kMilliseconds});
        } else if (row_[i].state != SqlCell::State::kValue) {
            fault = fault_of_row("it has no value for " + quoted_name(dialect_, column.name) +
                                     (upsert ? ", which the upsert goes by"
                                             : ", which is in the unique index with the id"),
                                 "give it one in the rule");
        }
    }
    return fault;
}

}  // namespace causeway::rules
