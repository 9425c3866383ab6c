#include "rules/engine/memory/state_text.h"

#include <algorithm>
#include <cmath>

#include "core/keyed/key.h"
#include "rules/engine/failure_place.h"
#include "rules/engine/functions.h"
#include "rules/engine/memory/kept_value.h"
#include "rules/engine/rule.h"

namespace causeway::rules {
namespace {

class ObjectText {
public:
    ObjectText& raw(std::string_view name, std::string_view json) {
        text_.append(text_.empty() ? "{\"" : ",\"").append(name).append("\":").append(json);
        return *this;
    }
    ObjectText& value(std::string_view name, const Value& value) {
        std::string json;
        const bool sound = !value.is(Type::kDecimal) || std::isfinite(value.as_decimal());
        append_json(sound ? value : Value::null(), kTextMax, json);
        return raw(name, json);
    }
    ObjectText& number(std::string_view name, std::uint64_t number) {
        return raw(name, std::to_string(number));
    }
    [[nodiscard]] std::string text() const { return text_ + "}"; }

private:
    std::string text_;
};

void describe_window(const keyed::ValueSummary& summary, ObjectText& out) {
    out.number("count", summary.count);
    if (summary.has_numbers) {
        out.value("sum", value_of_number(summary.sum))
            .value("avg",
                   Value::decimal(summary.sum.decimal() / static_cast<double>(summary.count)))
            .value("min", value_of_number(summary.min))
            .value("max", value_of_number(summary.max));
    }
    if (!summary.buckets.empty()) {
        out.value("median", Value::decimal(keyed::percentile(summary, 0.5)));
    }
    if (!summary.last.empty()) {
        out.raw("first", json_of_kept(summary.first)).raw("last", json_of_kept(summary.last));
    }
}

std::string cell_json(const Keeping& keeping, const keyed::KeyState& row,
                      const keyed::FunctionState& cell, bool strings) {
    const auto known = std::find_if(keeping.cells.begin(), keeping.cells.end(),
                                    [&](const KeptCell& one) { return one.id == cell.id; });
    ObjectText out;
    out.value("function", known == keeping.cells.end()
                              ? Value::null()
                              : Value::string(strings ? known->text : masked_sql(known->text)));
    if (!cell.panes.empty()) {
        const SetMs end = keyed::next_window_end(row).value_or(row.last_message_at);
        describe_window(keyed::window_summary(cell, row.window, end), out);
    } else if (cell.condition_or_silence_since) {
        out.number("since_ms", *cell.condition_or_silence_since);
        if (const auto at = keyed::timer_due_at(row, cell)) {
            out.number("fires_at_ms", *at);
        } else if (cell.has_fired) {
            out.raw("fired", "true");
        }
    } else if (cell.kept_value.has_numbers) {
        out.value("value", value_of_number(cell.kept_value.sum));
    } else {
        out.raw("value", json_of_kept(cell.kept_value.last));
    }
    return out.text();
}

}  // namespace

std::string key_json(const RuleSet& set, std::size_t rule, std::string_view key,
                     std::string_view row_bytes, bool strings) {
    ObjectText out;
    out.value("key", Value::bytes(key)).number("bytes", key.size() + row_bytes.size());
    keyed::KeyState row;
    if (!decode(row_bytes, row)) {
        return out.raw("functions", "[]").text();
    }
    if (!row.functions.empty() || !row.recent_ids_for_deduplication.empty() || row.event_time) {
        out.number("last_message_at_ms", row.last_message_at)
            .number("expires_at_ms", row.last_message_at + row.key_expiry_ms);
    }
    if (row.event_time) {
        out.number("own_time_ms", *row.event_time);
    }
    if (row.once_per_period != 0) {
        out.number("held_back_until_ms", row.once_per_passed_at + row.once_per_period);
    }
    if (const auto end = keyed::next_window_end(row)) {
        const SetMs at = keyed::date_of_zone_local_time(row.window, *end);
        out.number("window_end_ms", at)
            .number("window_closes_at_ms", at + row.window.allowed_lateness);
    }
    std::string cells = "[";
    for (const keyed::FunctionState& cell : row.functions) {
        if (row.covers_all_rule_functions && cell.panes.empty()) {
            continue;
        }
        cells.append(cells.size() > 1 ? "," : "")
            .append(cell_json(*set.impl().rules[rule].program.keeping, row, cell, strings));
    }
    return out.raw("functions", cells + "]").text();
}

std::string window_json(const keyed::DeferredRun& recall) {
    std::string functions = "[";
    for (const keyed::FunctionResult& result : recall.results) {
        ObjectText one;
        describe_window(result.summary, one);
        functions.append(functions.size() > 1 ? "," : "").append(one.text());
    }
    return ObjectText()
        .value("key", Value::bytes(recall.key))
        .number("window_end_ms", recall.window_end)
        .raw("functions", functions + "]")
        .text();
}

}  // namespace causeway::rules
